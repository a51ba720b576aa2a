#!/usr/bin/env bash
# What is too long for every change: all tests under ASan and TSan, libFuzzer, long runs of
# the simulator and of the comparison with redis-server, redis's own tests, other versions of Redis and Valkey,
# and the README's two commands on a fresh Debian 12. Takes hours on two cores; each part can be asked for alone.
#
#   scripts/test-deep.sh [tidy] [sim] [fuzz] [differential] [trials] [conformance] [asan] [tsan] [hostile] [scripts] [families] [encryption] [packages] [fresh]
#
# Servers and their clients mostly wait: their parts go one after the other, and beside them, with the processor time that they
# leave, what only computes. Each part writes to build/deep/. What has passed on the committed sources as they are, documents
# aside, is not run again, so that a run may be broken off and gone on with; parts that are asked for by name always run.
#
# SKEIN_FUZZ_SECONDS (60) for each fuzz target, SKEIN_DEEP_SEEDS (1000) for the simulator.
set -euo pipefail
export SKEIN_SLOWNESS=${SKEIN_SLOWNESS:-4}  # what serves and what computes share the machine
root=$(cd "$(dirname "$0")/.." && pwd)
cd "$root"

# One at a time in a folder: parts that go on side by side may want the same.
build() {
  mkdir -p build
  (
    flock 9
    [ -f "build/$1/build.ninja" ] || cmake --preset "$1" >/dev/null
    cmake --build --preset "$@"
  ) 9>"build/$1.lock"
}

deep_tidy() { scripts/tidy.sh; }

# One more than there are cores: those that may run beside others mostly wait.
deep_asan() {
  build asan
  # Members with mistakes in them show that the simulator finds mistakes, which the release build does ten times as fast.
  ctest --test-dir build/asan -j "$(($(nproc) + 1))" -E '^sim_(planted|sentinel)_bugs$' --output-on-failure --timeout 1800
}

deep_tsan() {
  # What is below them has one thread, its tests and the simulator too. Of the tutorials one: they move slots by the
  # thousand, each of which looks at all slots, and that takes this build fifty times as long.
  build tsan --target skein-server unit_net unit_disk unit_server
  ctest --test-dir build/tsan -j "$(($(nproc) + 1))" -R '^(unit_(net|disk|server)$|integration)' \
    -E '^integration_tutorial_(on|by_the|by_template)' \
    --output-on-failure --timeout 1800
}

deep_fuzz() {
  build fuzz --target help >/dev/null
  mapfile -t programs < <(ninja -C build/fuzz -t targets all | sed -n 's/: phony$//p' | grep -E '^fuzz_.*_main$')
  build fuzz --target "${programs[@]}"
  # Each has one thread.
  # shellcheck disable=SC2016  # expanded by the inner shell
  printf '%s\n' "${programs[@]}" | SKEIN_ROOT=$root xargs -P "$(nproc)" -I{} bash -c '
    program={}
    target=${program#fuzz_}
    target=${target%_main}
    # New inputs stay in the build folder; the corpus beside the sources only grows by hand.
    found=$SKEIN_ROOT/build/fuzz/corpus/$target
    mkdir -p "$found"
    cd "$found"
    status=0
    # The limit for one input is long, as all that serves goes first.
    "$SKEIN_ROOT/build/fuzz/bin/$program" -max_total_time="${SKEIN_FUZZ_SECONDS:-60}" -rss_limit_mb=2048 \
      -timeout=120 -print_final_stats=1 "$found" "$SKEIN_ROOT/tests/fuzz/corpus/$target" >"../$target.log" 2>&1 || status=1
    printf "== fuzzing %s\n%s\n" "$target" "$(tail -n 12 "../$target.log")"
    exit $status'
}

# It has one thread: each core takes its part of the seeds.
deep_sim() {
  local cores share first core status=0
  local -a runs=()
  build release --target sim_tests sentinel_sim_tests sim_rewrite
  cores=$(nproc)
  share=$(((${SKEIN_DEEP_SEEDS:-1000} + cores - 1) / cores))
  # Seeds that have failed are run until they pass: others would hide what they found.
  [ -s build/deep/sim.first ] || echo $((RANDOM * 1000)) >build/deep/sim.first
  first=$(cat build/deep/sim.first)
  for ((core = 0; core < cores; ++core)); do
    # shellcheck disable=SC2016  # expanded by the inner shell
    SKEIN_SIM_SEEDS=$share SKEIN_SIM_FIRST_SEED=$((first + core * share)) bash -c '
      build/release/bin/sim_tests && SKEIN_SIM_SEEDS=$((10 * SKEIN_SIM_SEEDS)) build/release/bin/sentinel_sim_tests &&
      build/release/bin/sim_rewrite' \
      >"build/release/sim-$core.log" 2>&1 &
    runs+=($!)
  done
  for ((core = 0; core < cores; ++core)); do
    wait "${runs[$core]}" || status=1
    echo "== seeds from $((first + core * share))"
    tail -n 40 "build/release/sim-$core.log"
  done
  [ "$status" != 0 ] || rm build/deep/sim.first
  return $status
}

deep_differential() {
  build release --target skein-server
  # A round at a time on each core; what it says stays together.
  # shellcheck disable=SC2016  # expanded by the inner shell
  printf '%s\n' 1 2 3 4 5 | xargs -P "$(nproc)" -I{} bash -c '
    status=0
    said=$(/usr/bin/python3 tests/integration/differential.py --count 200000 2>&1) || status=1
    printf "== round {}\n%s\n" "$said"
    exit $status'
  SKEIN_USERS=5000 SKEIN_SEED=$RANDOM /usr/bin/python3 tests/integration/users/compared_users_test.py
}

# As often as is promised, where every change has a few.
deep_trials() {
  build release --target skein-server disk_recorder
  # Not by ctest, which has limits for a few.
  # shellcheck disable=SC2016  # expanded by the inner shell
  printf '%s\n' append_only power_cut folder_damage |
    SKEIN_KILL_TRIALS=100 SKEIN_EDITS=2000 SKEIN_DISK_RECORDER=$root/build/release/tests/integration/libdisk_recorder.so \
      xargs -P 3 -I{} bash -c '
        status=0
        said=$(/usr/bin/python3 tests/integration/persistence/{}_test.py 2>&1) || status=1
        printf "== {}\n%s\n" "$said"
        exit $status'
}

deep_conformance() {
  build release --target skein-server
  # Its longest files take eight minutes beside other work.
  SKEIN_CONFORMANCE_SECONDS=${SKEIN_CONFORMANCE_SECONDS:-900} SKEIN_SERVER=$root/build/release/bin/skein-server scripts/conformance.sh "$@"
}

deep_hostile() {
  build release --target skein-server
  SKEIN_HOSTILE_REQUESTS=200000 SKEIN_HOSTILE_PACKETS=20000 /usr/bin/python3 tests/integration/hostile/hostile_test.py
  SKEIN_HOSTILE_SCRIPTS=200000 SKEIN_SEED=$RANDOM /usr/bin/python3 tests/integration/hostile/hostile_scripts_test.py
}

# Scripts as long and as many as is promised, and the applications that take long to install.
deep_scripts() {
  build release --target skein-server
  SKEIN_SCRIPTS=100000 SKEIN_SEED=$RANDOM /usr/bin/python3 tests/integration/scripts/compared_scripts_test.py
  SKEIN_SLOW_SCRIPT_SECONDS=20 /usr/bin/python3 tests/integration/scripts/slow_scripts_test.py InACluster
  /usr/bin/python3 tests/integration/scripts/applications_test.py
}

# Redis's own tests over TLS, and as many strangers as is promised.
deep_encryption() {
  build release --target skein-server
  SKEIN_FORGED_PACKETS=20000 /usr/bin/python3 tests/integration/encryption/bus_secret_test.py Strangers
  SKEIN_TLS_PEERS=2000 /usr/bin/python3 tests/integration/encryption/hostile_tls_test.py
  deep_conformance --tls
}

# Skein beside other versions of Redis and Valkey. The tests of one that cannot be had are skipped, and it is named last.
deep_families() {
  local got test status=0
  build release --target skein-server
  got=$(scripts/get-families.sh)
  for test in tests/integration/families/*_test.py tests/integration/process/takeover_check_test.py; do
    echo "== $test"
    /usr/bin/python3 "$test" || { status=1; got+=$'\n'"FAILED: $test"; }
  done
  echo "$got"
  return $status
}

# The packages under a real systemd, the image by the steps of its Dockerfile, and a build on Debian 13.
deep_packages() {
  build release --target skein-server
  /usr/bin/python3 tests/integration/packaging/system_test.py
  SKEIN_IMAGE=build /usr/bin/python3 tests/integration/packaging/container_test.py
}

# The README's commands in a Debian 12 that has nothing but what they install. It gets this
# machine's apt configuration, so whatever mirror or proxy serves here serves there, and its compiler cache,
# which has the quickstart build without one and what test.sh installs find what the same compiler made of the same files.
deep_fresh() {
  local fresh mirror
  [ "$(id -u)" = 0 ] || { echo "fresh: needs root, for chroot" >&2; return 1; }
  command -v debootstrap >/dev/null || apt-get -qq -y install debootstrap
  fresh=$(mktemp -d)
  chmod 755 "$fresh"  # a root directory that other users may enter, as everywhere
  trap 'rm -rf --one-file-system "$fresh"' RETURN
  # shellcheck disable=SC2016  # apt's own variable
  mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Codename: bookworm' | head -n 1)
  debootstrap --variant=minbase bookworm "$fresh" "$mirror" >"$root/build/debootstrap.log" 2>&1 ||
    { tail -n 20 "$root/build/debootstrap.log" >&2; return 1; }
  cp -aT /etc/apt "$fresh/etc/apt"
  cp -aT /usr/share/keyrings "$fresh/usr/share/keyrings"
  cp -L /etc/resolv.conf /etc/hosts "$fresh/etc/"
  # Whom this machine trusts: the registry may be behind a proxy. Not its openssl.cnf, which the package would ask about.
  if [ -d /etc/ssl/certs ]; then
    mkdir -p "$fresh/etc/ssl"
    cp -rLT /etc/ssl/certs "$fresh/etc/ssl/certs"
  fi
  mkdir -p "$fresh/skein" "$fresh/root/.cache/ccache" ~/.cache/ccache
  git archive HEAD | tar -x -C "$fresh/skein"
  # shellcheck disable=SC2016  # Markdown's marks
  sed -n '/^```sh/,/^```$/{/^```/!p}' docs/guide/start.md >"$fresh/start.sh"
  # A mount namespace of its own: the mounts go when the command ends, however it ends.
  # shellcheck disable=SC2016  # expanded by the shells inside
  unshare --mount --pid --fork --kill-child sh -euc '
    mount -t proc proc "$1/proc"
    mount --rbind /dev "$1/dev"
    mount --bind ~/.cache/ccache "$1/root/.cache/ccache"
    exec chroot "$1" sh -euc "
      cd /skein
      bash -e /start.sh
      scripts/test.sh"' - "$fresh"
}

computing=(tidy sim fuzz)
serving=(fresh asan tsan trials conformance differential hostile scripts families encryption packages)

# What a part tests and how much, as one word; empty where something is not committed.
sources() {
  local -a others=(-e $'\tdocs/' -e '[.]md$')
  # Mending a test does not ask again for the parts that do not run it.
  case $1 in
    tidy | sim | fuzz | conformance) others+=(-e $'\ttests/integration/.*[.]py$') ;;
  esac
  [[ $1 =~ ^(conformance|encryption|fresh)$ ]] || others+=(-e $'\ttests/conformance/' -e $'\tscripts/conformance.sh$')
  # Nor does one of these build the simulator.
  case $1 in
    tsan | fuzz | trials | conformance | differential | hostile | scripts | families | encryption) others+=(-e $'\ttests/sim/') ;;
  esac
  # Or the fuzz targets and the tests without a process.
  case $1 in
    sim | trials | conformance | differential | hostile | scripts | families | encryption) others+=(-e $'\ttests/fuzz/[^/]*$' -e $'\ttests/\\(unit\\|command\\)/.*_test[.]cc$') ;;
  esac
  [ -z "$(git status --porcelain)" ] || return 0
  { echo "${SKEIN_FUZZ_SECONDS:-60} ${SKEIN_DEEP_SEEDS:-1000}"; git ls-tree -r HEAD; } |
    grep -v "${others[@]}" | sha1sum | cut -c 1-40
}

# Those of the names behind it that were asked for.
run_parts() {
  local part begun status tested
  for part in "$@"; do
    [[ " ${parts[*]} " == *" $part "* ]] || continue
    tested=$(sources "$part")
    if [ "$named" = 0 ] && [ -n "$tested" ] && [ "$tested" = "$(cat "build/deep/$part.passed" 2>/dev/null)" ]; then
      echo "=== $part: has passed before"
      continue
    fi
    rm -f "build/deep/$part.passed"
    begun=$SECONDS
    # Not behind ||, where bash would go on after a failed command.
    set +e
    (set -e; "deep_$part") >"build/deep/$part.log" 2>&1
    status=$?
    set -e
    [ "$status" = 0 ] || echo "$part" >>build/deep/failed
    # Nobody has changed them meanwhile.
    [ "$status" != 0 ] || [ "$tested" != "$(sources "$part")" ] || echo "$tested" >"build/deep/$part.passed"
    # In one piece, as others say something meanwhile.
    printf '=== %s, %s s: %s\n%s\n' "$part" "$((SECONDS - begun))" "$([ "$status" = 0 ] && echo passed || echo FAILED)" \
      "$(tail -n 100 "build/deep/$part.log")"
  done
}

parts=("$@")
named=$#
[ ${#parts[@]} -gt 0 ] || parts=("${computing[@]}" "${serving[@]}")
for part in "${parts[@]}"; do
  declare -F "deep_$part" >/dev/null || { echo "no such part: $part" >&2; exit 2; }
done
scripts/install-deps.sh
mkdir -p build/deep
rm -f build/deep/failed
(
  chrt --idle --pid 0 "$BASHPID"
  run_parts "${computing[@]}"
) &
run_parts "${serving[@]}"
wait
[ ! -e build/deep/failed ] || { echo "FAILED: $(paste -s -d ' ' build/deep/failed)" >&2; exit 1; }
echo "All of it passed on $(git describe --always --dirty): ${parts[*]}"
