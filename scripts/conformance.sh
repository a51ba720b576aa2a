#!/usr/bin/env bash
# Redis's own tests, from Debian's source package, with skein-server in place of redis-server. Nothing of them is kept here.
#
#   scripts/conformance.sh                    all files of tests/conformance/files.txt
#   scripts/conformance.sh unit/type/list ... these files alone
#   scripts/conformance.sh --tls ...          the same over TLS; unit/tls always is
#
# What cannot pass, with its reason, stands in tests/conformance/exclusions.txt. How many tests pass in a file must not
# become fewer (tests/conformance/passed.txt; SKEIN_WRITE_PASSED=1 writes it anew), and none may fail but those of
# tests/conformance/failing.txt. SKEIN_SERVER may be another server.
# Needs apt's sources.
# shellcheck disable=SC2317  # functions that the inner shells call
set -euo pipefail
cd "$(dirname "$0")/.."
root=$PWD
folder=$root/build/conformance
limit=${SKEIN_CONFORMANCE_SECONDS:-300}  # for each file; SKEIN_CONFORMANCE_JOBS of them run at a time

# One list at a time: apt refuses two that name one archive with different keys, and others have no sources.
fetch() {
  local list own
  mkdir -p "$folder/apt/lists/partial" "$folder/apt/none"
  : >"$folder/fetch.log"
  for list in /etc/apt/sources.list.d/debian.sources /etc/apt/sources.list /etc/apt/sources.list.d/*.{sources,list}; do
    [ -f "$list" ] || continue
    own=$folder/apt/own.${list##*.}
    sed '/^deb-src /d; s/^deb /deb-src /; s/^Types:.*/Types: deb-src/' "$list" >"$own"
    local -a options=(-qq -o "Dir::Etc::sourcelist=$own" -o "Dir::Etc::sourceparts=$folder/apt/none"
                      -o "Dir::State::lists=$folder/apt/lists")
    (cd "$folder" && apt-get "${options[@]}" update && apt-get "${options[@]}" source redis) >>"$folder/fetch.log" 2>&1 &&
      return
  done
  tail -n 20 "$folder/fetch.log" >&2
  return 1
}

scripts/install-deps.sh >/dev/null
mkdir -p "$folder"  # a search in a folder that is not there fails
suite=$(find "$folder" -maxdepth 1 -type d -name 'redis-7*' | head -n 1)
if [ -z "$suite" ]; then
  fetch
  suite=$(find "$folder" -maxdepth 1 -type d -name 'redis-7*' | head -n 1)
fi
if [ -z "${SKEIN_SERVER:-}" ]; then
  [ -f build/release/build.ninja ] || cmake --preset release >/dev/null
  cmake --build --preset release --target skein-server >/dev/null
fi
for name in redis-server redis-sentinel; do
  ln -sf "${SKEIN_SERVER:-$root/build/release/bin/skein-server}" "$suite/src/$name"
done
for tool in redis-cli redis-benchmark redis-check-rdb redis-check-aof; do
  ln -sf "$(command -v "$tool")" "$suite/src/$tool"
done

over_tls=
if [ "${1:-}" = --tls ]; then
  over_tls=yes
  shift
fi
# The suite's certificates are valid for a year. Its script would search for a prime, which takes minutes.
if ! openssl x509 -in "$suite/tests/tls/redis.crt" -noout -checkend 86400 >/dev/null 2>&1; then
  mkdir -p "$suite/tests/tls"
  openssl genpkey -genparam -algorithm DH -pkeyopt group:ffdhe2048 -out "$suite/tests/tls/redis.dh"
  (cd "$suite" && bash utils/gen-test-certs.sh) >"$folder/certificates.log" 2>&1
fi

files=("$@")
[ ${#files[@]} -gt 0 ] || mapfile -t files < <(sed 's/#.*//; /^[[:space:]]*$/d' "$root/tests/conformance/files.txt")
# Its runner takes names alone.
sed '/^#/d; /^$/d' "$root/tests/conformance/exclusions.txt" >"$folder/exclusions"

passed_file=$root/tests/conformance/passed.txt
passed_now=$folder/passed.txt
: >"$passed_now"
: >"$folder/failing.txt"
rm -f "$folder/fewer"

# In a network of its own, where that is allowed: the suite wants certain ports, above all port + 10000, and any outgoing
# connection may have one of them.
in_own_network() {
  if unshare --net true 2>/dev/null; then
    # shellcheck disable=SC2016  # expanded by the inner shell
    exec unshare --net sh -c '
      ip link set lo up
      echo 52000 60999 >/proc/sys/net/ipv4/ip_local_port_range || true
      exec "$@"' - "$@"
  fi
  exec "$@"
}

# One file, in the copy of the suite and on the ports of its slot: each run empties the suite's folder for servers.
run_file() {
  local file=$1 own=$folder/slot-$slot log=$folder/${1//\//_}.log code=0 begun=$SECONDS
  local -a words=(tests/test_helper.tcl --single "$file" --clients 1 --durable --baseport $((21111 + 2000 * slot))
                  --skipfile "$folder/exclusions")
  case $file in cluster/* | sentinel/*) words=("tests/${file%/*}/run.tcl" --single "${file#*/}") ;; esac
  if [ -n "$over_tls" ] || [ "$file" = unit/tls ]; then words+=(--tls); fi
  (cd "$own" && in_own_network setsid timeout -k 5 "$limit" tclsh "${words[@]}") >"$log" 2>&1 </dev/null &
  local session=$!
  wait "$session" || code=$?
  pkill -s "$session" || true  # servers that it left behind
  local plain passed failed skipped before mark=
  plain=$(sed 's/\x1b\[[0-9;]*m//g' "$log")
  passed=$(grep -cE '^\[ok\]|: OK$' <<<"$plain" || true)
  # By their names: a new failure beside a new success would leave the numbers as they were.
  sed -nE 's/^\[err\]: (.*)$/\1/p; s/^[0-9:]+> (.*): FAILED.*$/\1/p' <<<"$plain" | sed -E 's/ in tests.*//; s/"sock[0-9a-f]+"/"sock"/' | cut -c1-70 |
    sort -u >"$own/failed"
  failed=$(wc -l <"$own/failed")
  skipped=$(grep -c '^\[skip\]' <<<"$plain" || true)
  # The suite itself has other tests over TLS in some files, which then have a number of their own.
  echo "$file${over_tls:+/tls} $passed" >>"$folder/passed.txt"
  before=$(sed -n "s|^$file${over_tls:+/tls} ||p" "$passed_file" 2>/dev/null || true)
  before=${before:-$(sed -n "s|^$file ||p" "$passed_file" 2>/dev/null || true)}
  if [ "$passed" -lt "${before:-0}" ]; then mark=" FEWER THAN $before"; touch "$folder/fewer"; fi
  sed "s|^|$file: |" "$own/failed" >>"$folder/failing.txt"
  if sed "s|^|$file: |" "$own/failed" | grep -qvxFf "$root/tests/conformance/failing.txt"; then
    mark="$mark NEW FAILURES"
    touch "$folder/fewer"
  fi
  if [ "$code" = 124 ]; then mark="$mark (time limit)"; fi
  if grep -q '^\[exception\]' <<<"$plain"; then mark="$mark (ended by an exception)"; fi
  printf '%-34s %4d s  passed %4d  failed %3d  excluded %3d%s\n' "$file" "$((SECONDS - begun))" "$passed" "$failed" "$skipped" "$mark"
  sed 's/^/    /' "$own/failed"
}
export -f run_file in_own_network
export folder limit over_tls passed_file root

# The last one is the cluster's and the Sentinels' tests'.
slots=${SKEIN_CONFORMANCE_JOBS:-$(nproc)}
for ((slot = 0; slot <= slots; ++slot)); do
  own=$folder/slot-$slot
  rm -rf "$own"
  mkdir "$own"
  cp -a "$suite"/{tests,utils,redis.conf,sentinel.conf} "$own/"
  ln -s "$suite/src" "$own/src"
  # Manifests are compared as a whole, comments included, and ours have some.
  # shellcheck disable=SC2016
  sed -i 's/lappend lines \$line/if {![string match "#*" $line]} {lappend lines $line}/' "$own/tests/support/aofmanifest.tcl"
  # And lines of ours between the commands.
  # shellcheck disable=SC2016
  sed -i 's/^    if {\[gets $fp count\] == -1} return ""/    while {[gets $fp count] != -1 \&\& [string match "#SKEIN*" $count]} {}\n    if {$count eq ""} {return ""}/' \
    "$own/tests/support/util.tcl"
  # The Sentinels' tests stop a primary by TERM to have it fail, which a handover would forestall.
  sed -i 's/^\( *\)"enable-debug-command yes"/&\n\1"shutdown-timeout 0"/' "$own/tests/sentinel/run.tcl"
  # A rewrite begins when the sync under way has ended: whoever wants its child waits for it.
  sed -i 's/^ *# disable AOF and wait for the child to be killed/get_child_pid 0\n&/' "$own/tests/unit/aofrw.tcl"
  cat >>"$own/tests/support/util.tcl" <<'END'
rename get_child_pid child_pid_now
proc get_child_pid {idx} {
    for {set tries 0} {[set pid [child_pid_now $idx]] eq "" && $tries < 100} {incr tries} {after 10}
    return $pid
}
END
done
# Each has ten or twenty nodes, which mostly wait.
printf '%s\n' "${files[@]}" | sed -nE '/^(cluster|sentinel)\//p' | slot=$slots xargs -r -I{} bash -c 'run_file {}' &
printf '%s\n' "${files[@]}" | sed -E '/^(cluster|sentinel)\//d' | xargs -r -P "$slots" --process-slot-var=slot -I{} bash -c 'run_file {}'
wait
status=0
[ ! -e "$folder/fewer" ] || status=1
if [ -n "${SKEIN_WRITE_PASSED:-}" ]; then
  # Files that did not run keep their numbers.
  awk '{ if (!($1 in passed)) order[++n] = $1; passed[$1] = $2 } END { for (i = 1; i <= n; ++i) print order[i], passed[order[i]] }' \
    "$passed_file" "$passed_now" >"$folder/merged.txt"
  mv "$folder/merged.txt" "$passed_file"
fi
exit $status
