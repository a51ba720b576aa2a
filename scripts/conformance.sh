#!/usr/bin/env bash
# Runs the Tcl test suite of Redis 7.0.15 against skein-server. The first run downloads the suite from the configured Debian
# mirror into build/conformance, where the logs are written too.
#
#   scripts/conformance.sh             every file in tests/conformance/files.txt
#   scripts/conformance.sh FILE...     only these files, for example unit/type/list
#   scripts/conformance.sh --short     the files marked "short" and any FILE; fails if fewer than 2,000 tests pass
#   scripts/conformance.sh --tls ...   any of the above over TLS (unit/tls always uses TLS)
#
#   SKEIN_SERVER                the server to test; without it the script installs the dependencies and builds the server
#   SKEIN_CONFORMANCE_SECONDS   the time limit for each file (default 1800)
#   SKEIN_CONFORMANCE_JOBS      how many files run at a time (default: one more than the number of cores, at most 4);
#                               over TLS, the cluster files always run one at a time
#
# tests/conformance/results.py decides whether a file has passed.
# shellcheck disable=SC2317  # Some functions are only called through xargs.
set -euo pipefail
server=${SKEIN_SERVER:+$(realpath -ms "$SKEIN_SERVER")}
cd "$(dirname "$0")/.."
lists=$PWD/tests/conformance
folder=$PWD/build/conformance
suite=$folder/redis-7.0.15
limit=${SKEIN_CONFORMANCE_SECONDS:-1800}
jobs=${SKEIN_CONFORMANCE_JOBS:-$(($(nproc) < 4 ? $(nproc) + 1 : 4))}

die() {
  echo "conformance.sh: $*" >&2
  exit 2
}

# Prints apt source lines for Debian 12 (bookworm), which has Redis 7.0.15, on the mirrors that this system uses for its own release.
bookworm_sources() {
  local releases
  releases="$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)|bookworm|trixie|sid|oldstable|stable|testing|unstable"
  # shellcheck disable=SC2016  # apt expands the fields.
  apt-get indextargets --no-release-info --format '$(REPO_URI) $(RELEASE)' 'Component: main' |
    sed -nE "s#^(\S+) ($releases)(-security)?\$#deb-src [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] \1 bookworm\3 main#p" |
    sort -u
}

# Uses a private apt state, so it needs neither root nor deb-src lines in the system's configuration.
fetch_suite() {
  local apt=$work/apt advice="Unpack Debian 12's redis source package, with its patches, as $suite and run this script again."
  { command -v apt-get && command -v dpkg-source; } >/dev/null ||
    die "downloading Redis's test suite needs apt-get and dpkg-source (package dpkg-dev). $advice"
  mkdir -p "$apt/lists/partial" "$apt/empty"
  bookworm_sources >"$apt/sources.list"
  [ -s "$apt/sources.list" ] || die "apt has no Debian mirror to download Redis's test suite from. $advice"
  local -a options=(-qq -o "Dir::Etc::sourcelist=$apt/sources.list" -o "Dir::Etc::sourceparts=$apt/empty"
                    -o "Dir::State::lists=$apt/lists" -o "Dir::Cache=$apt" -o APT::Default-Release=)
  # Third-party repositories use Debian's release names too, and their update fails. Only the download has to succeed.
  apt-get "${options[@]}" update >"$folder/fetch.log" 2>&1 || true
  if ! (cd "$apt" && apt-get "${options[@]}" source redis && mv -T "${suite##*/}" "$suite") >>"$folder/fetch.log" 2>&1; then
    tail -n 20 "$folder/fetch.log" >&2
    die "could not download the source of Redis 7.0.15 from apt's mirrors. $advice"
  fi
}

# The certificates expire after a year. The suite's script would spend minutes generating DH parameters, so it gets a standard group.
renew_certificates() {
  openssl x509 -in "$suite/tests/tls/redis.crt" -noout -checkend 86400 >/dev/null 2>&1 && return
  mkdir -p "$suite/tests/tls"
  openssl genpkey -genparam -algorithm DH -pkeyopt group:ffdhe2048 -out "$suite/tests/tls/redis.dh"
  (cd "$suite" && bash utils/gen-test-certs.sh) >"$folder/certificates.log" 2>&1
}

# Copies the suite to directory $1 and adapts the copy to Skein.
# shellcheck disable=SC2016  # The dollar signs are Tcl's.
adapt_suite() {
  local copy=$1 name
  mkdir -p "$copy/src"
  cp -r "$suite"/{tests,utils,redis.conf,sentinel.conf} "$copy/"
  for name in redis-server redis-sentinel; do ln -s "$server" "$copy/src/$name"; done
  for name in "${redis_tools[@]}"; do ln -s "$(command -v "$name")" "$copy/src/$name"; done

  # The cluster and Sentinel runner has no --skipfile option.
  sed -i '/^proc test {descr code} {/a\    if {[search_pattern_list $descr $::excluded]} {puts "\\[skip\\]: $descr"; return}' \
    "$copy/tests/instances.tcl"
  printf '%s\n' 'set ::excluded [split [exec cat ../../../exclusions] "\n"]' >>"$copy/tests/instances.tcl"
  # The tests compare AOF manifests line by line, and Skein's manifests contain comments.
  sed -i 's/lappend lines \$line/if {![string match "#*" $line]} {lappend lines $line}/' "$copy/tests/support/aofmanifest.tcl"
  # Skein's AOF has checksum records between the commands.
  sed -i 's/^    if {\[gets $fp count\] == -1} return ""/    while {[gets $fp count] != -1 \&\& [string match "#SKEIN*" $count]} {}\n    if {$count eq ""} {return ""}/' \
    "$copy/tests/support/util.tcl"
  # Skein starts an AOF rewrite only after the current fsync has finished, and logs its cancellation in other words.
  sed -i -e 's/^ *# disable AOF and wait for the child.*/wait_for_condition 100 100 {[s current_save_keys_total] > 0} else {fail "No rewrite"}/' \
    -e 's/\*Killing\*AOF\*child\*/*Cancelling the background AOF rewrite*/' "$copy/tests/unit/aofrw.tcl"
  # Snapshots have no child process. Where a test kills it to cause a failure, the snapshot's file is obstructed instead.
  # Where a test kills it to end a slow save, the save is cancelled.
  sed -i -E -e '/^ *r bg(save|rewriteaof)$/{N;s/r (bg[a-z]+)\n.*get_child_pid.*/fail_snapshot \1/}' -e '/\$pid[123]/d' \
    -e 's/exec kill -9 \[get_child_pid 0\]/r bgsave cancel/' "$copy"/tests/{unit/aofrw,integration/aof-multi-part,integration/rdb}.tcl
  sed -i -e '/get_child_pid/d' -e 's/temp-${child_pid}/temp-snapshot-[s process_id]-1/' "$copy/tests/unit/shutdown.tcl"
  # The replica reports its link as up until it has noticed that the primary closed it.
  sed -i '/^# Diskless load swapdb when async_loading/,/^}/s/^ *# Let replica finish sync with master/wait_for_condition 100 100 {[s sync_full] == 2} else {fail "No second sync"}\n&/' \
    "$copy/tests/integration/replication.tcl"
  cat >>"$copy/tests/support/util.tcl" <<'END'
proc fail_snapshot {command} {
    set folder [lindex [r config get dir] 1]
    if {$command eq "bgrewriteaof"} {append folder /appendonlydir}
    set pid [s process_id]
    for {set n 1} {$n <= 100} {incr n} {lappend obstacles $folder/temp-snapshot-$pid-$n.rdb}
    file mkdir {*}$obstacles
    r $command
    waitForBgsave r
    waitForBgrewriteaof r
    file delete {*}$obstacles
}
END
}

# Prints the options with which unshare can give this user a network namespace, or nothing if the system does not allow it.
find_unshare_options() {
  local options
  for options in -n -rn; do
    if unshare "$options" ip link set lo up 2>/dev/null; then
      printf %s "$options"
      return
    fi
  done
}

# Executes a command in a new network namespace, if possible. The suite needs particular ports, such as port + 10000 for the
# cluster bus, which another program or an outgoing connection could otherwise take.
exec_isolated() {
  [ -n "$unshare_options" ] || exec "$@"
  # shellcheck disable=SC2016  # The inner shell expands it.
  exec unshare "$unshare_options" sh -c '
    ip link set lo up
    echo 52000 60999 >/proc/sys/net/ipv4/ip_local_port_range || true
    exec "$@"' - "$@"
}

# Runs one file in a fresh copy of the suite and records the result. $slot is unique among the files that are running.
run_file() {
  local file=$1 copy=$work/${slot:?} output=$folder/${1//\//_}${tls:+.tls} status=0
  local -a command=(tests/test_helper.tcl --single "$file" --clients 1 --durable --skipfile exclusions)
  case $file in
    # These tests simulate a failure with SIGTERM. By default Skein would hand over to a replica first, and nothing would fail.
    cluster/* | sentinel/*) command=("tests/${file%/*}/run.tcl" --single "${file#*/}" --config shutdown-timeout 0) ;;
    *) [ -n "$unshare_options" ] || command+=(--baseport $((21111 + 2000 * slot))) ;;
  esac
  # These files kill a primary and expect it to have its role a moment later. By default, its replica has been promoted by then.
  case $file in cluster/27-endpoints | cluster/28-cluster-shards) command+=(--config sync-replication no) ;; esac
  if [ -n "$tls" ] || [ "$file" = unit/tls ]; then command+=(--tls); fi
  rm -rf "$copy" "$output.failed"
  cp -a "$work/suite" "$copy"
  sed -n "s|^$file: ||p" "$lists/exclusions.txt" ${SKEIN_TEST_IO_THREADS:+"$lists/exclusions-with-threads.txt"} >"$copy/exclusions"

  (cd "$copy" && exec_isolated setsid timeout -k 5 "$limit" tclsh "${command[@]}" --dont-clean) >"$output.log" 2>&1 </dev/null &
  local session=$!
  trap 'pkill -KILL -s "$session"; exit 255' INT TERM HUP
  wait "$session" || status=$?
  pkill -KILL -s "$session" || true  # The runner may have left servers behind.
  # The suite does not recognize Skein's crash reports, and would miss a crash that breaks no test.
  grep -raF --include={stdout,stderr,log.txt,err.txt} '=== SKEIN BUG REPORT' "$copy/tests" >>"$output.log" || true
  python3 "$lists/results.py" check "$file" "$output.log" --status "$status" --seconds "$SECONDS" --record "$work/record" ||
    mv "$copy" "$output.failed"
}

# Runs the files named on standard input, $1 at a time. A file that cannot be run has no result, and so fails in the summary.
run_files() {
  # shellcheck disable=SC2016  # The inner shell expands it.
  xargs -r -n 1 -P "$1" --process-slot-var=slot bash -euc 'run_file "$1"' - || true
}

tls=
for argument in "$@"; do
  case $argument in
    --tls) tls=yes ;;
    --short) ;;
    -*) die "usage: scripts/conformance.sh [--short] [--tls] [FILE...]" ;;
  esac
done

if [ -z "$server" ]; then
  scripts/install-deps.sh >/dev/null
  [ -f build/release/build.ninja ] || cmake --preset release >/dev/null
  cmake --build --preset release --target skein-server >/dev/null
  server=$PWD/build/release/bin/skein-server
fi
[ -x "$server" ] || die "$server is not an executable file"
redis_tools=(redis-cli redis-benchmark redis-check-rdb redis-check-aof)
missing=
for program in tclsh python3 openssl pkill setsid "${redis_tools[@]}"; do
  command -v "$program" >/dev/null || missing+=" $program"
done
[ -z "$missing" ] || die "missing programs:$missing. On Debian, scripts/install-deps.sh installs them."
files=$(python3 "$lists/results.py" select "$@")

mkdir -p "$folder"
work=$(mktemp -d "$folder/XXXX")  # The name is short because the paths of Unix sockets below it are limited to 107 bytes.
trap 'rm -rf "$work"' EXIT
[ -d "$suite" ] || fetch_suite
renew_certificates
adapt_suite "$work/suite"
: >"$work/record"

unshare_options=$(find_unshare_options)
export -f run_file exec_isolated
export folder limit lists tls unshare_options work
if [ -z "$unshare_options" ]; then
  one_at_a_time='^(cluster|sentinel)/'  # They all use the same ports.
elif [ -n "$tls" ]; then
  one_at_a_time='^cluster/'  # On two cores, several 20-node clusters cannot finish their TLS handshakes within the node timeout.
else
  one_at_a_time='^$'
fi
awk -v pattern="$one_at_a_time" '$0 !~ pattern' <<<"$files" | run_files "$jobs"
awk -v pattern="$one_at_a_time" '$0 ~ pattern' <<<"$files" | run_files 1
python3 "$lists/results.py" summary --record "$work/record" "$@"
