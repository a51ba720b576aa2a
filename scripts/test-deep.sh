#!/usr/bin/env bash
# Runs the tests that take too long for every change. Without arguments it runs all parts, which takes hours on two cores.
#
#   scripts/test-deep.sh [PART...]
#
# tests/README.md describes the parts. Those that run servers mostly wait, so the parts that only compute run
# beside them at low priority. Each part writes its log to build/deep/.
#
# SKEIN_FUZZ_SECONDS (60) is the time for each fuzz target, and SKEIN_DEEP_SEEDS (50000) the number of simulator seeds.
set -euo pipefail
export SKEIN_SLOWNESS=${SKEIN_SLOWNESS:-4}  # Two parts share the machine.
root=$(cd "$(dirname "$0")/.." && pwd)
cd "$root"
# shellcheck source=scripts/test-steps.sh
. scripts/test-steps.sh
results=$root/build/deep
previous=$root/build/releases/901008ad  # Release 0.4.0, the oldest from which a rolling upgrade is supported.

deep_tidy() { scripts/tidy.sh; }

# Large units hide missing includes, which would break the dev preset and builds with little memory.
deep_batches() { build dev quick_test_programs; }

# All end-to-end tests at their full sizes, with the programs and test cases that CI leaves out, and all planted bugs.
deep_long() {
  local status=0
  build release integration_programs area_planted-bugs_test_programs
  run_end_to_end release || status=1
  run_in_process release -L '^area_planted-bugs$' || status=1
  scripts/report-tests.py "$results"/release.end-to-end.xml
  return $status
}

# A sanitized server needs more CPU, so fewer tests run at once.
deep_asan() {
  local status=0
  build asan quick_test_programs area_fuzz_test_programs
  run_in_process asan -L '^(quick|area_fuzz)$' || status=1
  run_end_to_end asan -j "$((cores < 5 ? 2 * cores : 10))" || status=1
  scripts/report-tests.py "$results"/asan.*.xml
  return $status
}

# The main end-to-end tests, and the areas in which the server uses other threads: for files, TLS handshakes, DNS and
# freeing memory.
deep_tsan() {
  local status=0
  build tsan integration_programs unit_net unit_disk unit_server command_tests
  build/tsan/bin/command_tests --gtest_filter='Snapshot*' || status=1
  run_in_process tsan -R '^unit_(net|disk|server)$' || status=1
  run_end_to_end tsan -j "$((cores < 9 ? cores + 1 : 10))" \
    -L '^(quick|area_(cluster|encryption|keyspace|persistence|process|replicas|scripts|threads))$' || status=1
  scripts/report-tests.py "$results"/tsan.*.xml || status=1
  SKEIN_SERVER=$root/build/tsan/bin/skein-server SKEIN_STRESS_SECONDS=${SKEIN_STRESS_SECONDS:-1200} \
    /usr/bin/python3 tests/integration/clients/io_stress_test.py || status=1
  catch_relaxed_store || status=1
  return $status
}

# Checks that TSan notices when the message ring publishes without ordering.
catch_relaxed_store() {
  local planted=build/tsan/planted report
  mkdir -p $planted
  sed 's/published_.store(written_)/published_.store(written_, std::memory_order_relaxed)/' src/net/message_ring.h >$planted/message_ring.h
  c++ -std=c++23 -O1 -fsanitize=thread -I $planted -I include tests/unit/net/message_ring_test.cc src/base/assert.cc \
    -lgtest -lgtest_main -lfmt -o $planted/ring_test || return 1
  report=$(TSAN_OPTIONS=halt_on_error=1 timeout 300 $planted/ring_test 2>&1) || true
  grep -m 1 'ThreadSanitizer: data race' <<<"$report" || { echo "TSan missed the planted relaxed store."; return 1; }
}

deep_threads() {
  local status=0
  export SKEIN_TEST_IO_THREADS=4
  build release integration_programs
  run_ctest threads --test-dir build/release/tests/integration -j "$((cores < 3 ? 4 * cores : 10))" || status=1
  deep_conformance || status=1
  return $status
}

deep_advice() {
  build release skein-server
  SKEIN_SERVER=$root/build/release/bin/skein-server /usr/bin/python3 tests/integration/monitoring/first_advice_test.py
}

deep_fuzz() {
  configure fuzz
  mapfile -t programs < <(ninja -C build/fuzz -t targets all | sed -n 's/: phony$//p' | grep -E '^fuzz_.*_main$')
  build fuzz "${programs[@]}"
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

# Each run continues the count in build/deep/seeds.json. Delete that file to start a new count.
deep_sim() {
  build sim sim_tests sentinel_sim_tests sim_rewrite
  scripts/run-seeds.py --seeds "${SKEIN_DEEP_SEEDS:-50000}"
}

# The settings record under concurrent changes, crashes, partitions and replaced nodes.
deep_settings() {
  build release sim_tests skein-server
  SKEIN_SIM_SEEDS=3000 build/release/bin/sim_tests --gtest_filter='SettingsSeeds.*'
  /usr/bin/python3 tests/integration/shared_settings/lifecycle_test.py Recovery
}

# The exchange of replicas with spares, shutdowns, failovers, migrations and a Redis node.
deep_placement() {
  build release skein-server
  /usr/bin/python3 tests/integration/cluster/placement_test.py Interrupted
}

deep_differential() {
  build release skein-server
  scripts/get-families.sh
  # A round at a time on each core; what it says stays together.
  # shellcheck disable=SC2016  # expanded by the inner shell
  printf '%s\n' 7.0 7.4 7.0 7.4 7.0 | xargs -P "$(nproc)" -I{} bash -c '
    status=0
    said=$(/usr/bin/python3 tests/integration/differential.py --compat {} --count 200000 2>&1) || status=1
    printf "== Redis {}\n%s\n" "$said"
    exit $status'
  SKEIN_USERS=5000 SKEIN_SEED=$RANDOM /usr/bin/python3 tests/integration/users/compared_users_test.py
}

# As often as is promised, where every change has a few.
deep_trials() {
  build release skein-server disk_recorder
  SKEIN_ALL_DAMAGE=1 /usr/bin/python3 tests/integration/sync/damaged_files_test.py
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

# 208 single faults with default settings, and 300 kills, pauses, partitions and full disks for each other synchronous
# layout, which must lose no acknowledged write. Then random faults and operator actions on all deployments.
deep_faults() {
  build release integration_programs
  run_unskipped fault_runner/run.py one-fault
  run_unskipped fault_runner/run.py guarantee
  run_unskipped fault_runner/run.py sick
  run_unskipped fault_runner/run.py lossy
  run_unskipped fault_runner/run.py overload
  build_previous
  run_unskipped fault_runner/run.py random
}

# 40 schedules of ordinary failures, in which Skein must serve wherever Redis does unless the guide gives a reason.
deep_availability() {
  build release skein-server
  run_unskipped fault_runner/run.py availability
}

# DOCTOR's promises on deployments with flaws, and single events in which Skein must not do worse than Redis.
deep_audit() {
  build release skein-server
  run_unskipped fault_runner/run_audit.py doctor
  run_unskipped fault_runner/run_audit.py redis
}

# Job queues through kills and partitions, on a replica group and on Redis with Sentinel, and clients on a frozen primary.
# It also runs the slow tests of a takeover by the last node of a group.
deep_queues() {
  build release skein-server
  run_unskipped groups/operations_test.py LoneNode
  run_unskipped groups/discovery_clients_test.py
  SKEIN_CURRENT_CLIENTS=1 run_unskipped groups/discovery_clients_test.py
  run_unskipped fault_runner/run.py queues
}

deep_copy() {
  build release skein-server
  scripts/get-families.sh redis-6.2 redis-8.8 valkey-9.1
  run_unskipped live_copy/peers_test.py
  run_unskipped live_copy/plan_test.py ManagedServices
  SKEIN_WRITES=1500 /usr/bin/python3 tests/integration/live_copy/announced_test.py
  /usr/bin/python3 tests/integration/live_copy/omitted_rules.py
  /usr/bin/python3 tests/integration/live_copy/random_runs.py --runs 200
}

# Slot migration under faults and with a 500 MB value, and a backup of 5 million keys.
deep_migration() {
  build release skein-server
  run_unskipped fault_runner/run.py migration --steps 100
  SKEIN_LARGE_VALUE_MB=500 /usr/bin/python3 tests/integration/slots/atomic_migration_test.py -k large_value
  SKEIN_BACKUP_KEYS_PER_SLOT=306 /usr/bin/python3 tests/integration/persistence/backup_test.py -k into_five
  SKEIN_DIRECTORIES=1000 SKEIN_SEED=$RANDOM /usr/bin/python3 tests/integration/persistence/restore_directories_test.py
}

# The property test of data paths, with a new seed, more chains, and each pair of optional features.
deep_paths() {
  build release integration_programs
  seq 4 | SKEIN_SEED=${SKEIN_SEED:-$RANDOM} SKEIN_CHAINS=20 SKEIN_FEATURE_PAIRS=1 \
    xargs -P 4 -I{} env SKEIN_SHARD={}/4 /usr/bin/python3 tests/integration/data_paths/data_paths_test.py
}

# Background snapshots must equal a SAVE for 20,000 seeds, and that test must notice each missing hook.
deep_snapshots() {
  build release command_tests
  SKEIN_SNAPSHOT_SEEDS=20000 SKEIN_SNAPSHOT_FIRST_SEED=$((RANDOM * 20000)) build/release/bin/command_tests --gtest_filter='Snapshot*'
  tests/command/keys/omitted_hooks.py build/release
}

deep_conformance() {
  build release skein-server
  SKEIN_SERVER=$root/build/release/bin/skein-server scripts/conformance.sh "$@"
}

deep_hostile() {
  build release skein-server
  SKEIN_HOSTILE_REQUESTS=200000 SKEIN_HOSTILE_PACKETS=20000 /usr/bin/python3 tests/integration/hostile/hostile_test.py
  SKEIN_HOSTILE_SCRIPTS=200000 SKEIN_SEED=$RANDOM /usr/bin/python3 tests/integration/hostile/hostile_scripts_test.py
}

# Scripts as long and as many as is promised, and the applications that take long to install.
deep_scripts() {
  build release skein-server
  SKEIN_SCRIPTS=100000 SKEIN_SEED=$RANDOM /usr/bin/python3 tests/integration/scripts/compared_scripts_test.py
  SKEIN_SLOW_SCRIPT_SECONDS=20 /usr/bin/python3 tests/integration/scripts/slow_scripts_test.py InACluster
  /usr/bin/python3 tests/integration/scripts/applications_test.py
}

# Redis's own tests over TLS, and as many strangers as is promised.
deep_encryption() {
  build release skein-server
  SKEIN_FORGED_PACKETS=20000 /usr/bin/python3 tests/integration/encryption/bus_secret_test.py UnauthenticatedPeers
  SKEIN_TLS_PEERS=2000 /usr/bin/python3 tests/integration/encryption/hostile_tls_test.py
  deep_conformance --tls
}

# Skein beside other versions of Redis and Valkey. The tests of one that cannot be had are skipped, and it is named last.
deep_families() {
  local got test status=0
  build release skein-server disk_recorder
  export SKEIN_DISK_RECORDER=$root/build/release/tests/integration/libdisk_recorder.so
  got=$(scripts/get-families.sh)
  for test in tests/integration/families/*_test.py tests/integration/process/{takeover_check,edited_files}_test.py \
    tests/integration/data_paths/other_servers_test.py tests/integration/persistence/snapshot_memory_test.py; do
    echo "== $test"
    /usr/bin/python3 "$test" || { status=1; got+=$'\n'"FAILED: $test"; }
  done
  echo "$got"
  return $status
}

# build_previous [packages]: builds that release from the git history, unless it exists, and exports its server as SKEIN_PREVIOUS.
# Packages are installed in systems without the compiler's libraries, so their server is portable.
build_previous() {
  local cache=$previous commit=${previous##*/}
  export SKEIN_PREVIOUS=$cache/skein-server
  [ ! -x "$cache/skein-server" ] || { [ -n "${1:-}" ] && [ ! -d "$cache/packages" ]; } || return 0
  git cat-file -e "$commit^{commit}" || { echo "Release $commit is not in the git history. Use a full clone."; return 1; }
  rm -rf "$cache/source"
  git clone --quiet --shared --no-checkout . "$cache/source"
  git -C "$cache/source" checkout --quiet --detach "$commit"
  # Warnings are off, because the release may treat those of a newer compiler as errors.
  cmake -S "$cache/source" --preset release -DSKEIN_TESTS=OFF -DCMAKE_CXX_FLAGS=-w ${1:+-DSKEIN_PORTABLE=ON} >/dev/null
  cmake --build "$cache/source/build/release" --target skein-server -j "$cores"
  if [ -n "${1:-}" ]; then
    # The package version has this time, and must be lower than that of the current build.
    touch --date "$(git log -1 --format=%cI "$commit")" "$cache/source/build/release/bin/skein-server"
    # The release's own packaging requires Debian's cmake and build-essential, which need not be installed.
    mkdir -p "$cache/source/config/dpkg"
    echo no-check-builddeps >"$cache/source/config/dpkg/buildpackage.conf"
    XDG_CONFIG_HOME=$cache/source/config "$cache/source/scripts/package.sh" "$cache/source/build/release" "$cache/packages"
  fi
  mv "$cache/source/build/release/bin/skein-server" "$cache"
  rm -rf "$cache/source"
}

# run_unskipped FILE ARGUMENT...: runs an end-to-end test, and also fails if it skips anything.
run_unskipped() {
  /usr/bin/python3 "tests/integration/$1" "${@:2}" 2>&1 | awk '{ print } /^SKIPPED / { skipped = 1 } END { exit skipped }'
}

# Rolling upgrades from the previous release, replication to it, restarts in a mixed cluster, and a downgrade.
deep_upgrade() {
  local status=0
  build release skein-server
  build_previous
  run_unskipped sync/sync_operations_test.py -k previous_release || status=1
  run_unskipped encryption/bus_password_test.py -k previous_release || status=1
  run_unskipped slots/replica_reads_test.py -k earlier_release || status=1
  run_unskipped replicas/newer_writes_test.py || status=1
  run_unskipped process/released_interfaces_test.py || status=1
  run_unskipped persistence/previous_release_test.py || status=1
  run_unskipped fault_runner/run.py downgrade || status=1
  return $status
}

# 90 minutes of faults on production deployments that start with the previous release. They must lose nothing and leak nothing.
deep_soak() {
  build release skein-server
  build_previous
  run_unskipped fault_runner/bulk_test.py
  run_unskipped fault_runner/run.py soak
}

# The packages under a real systemd, the image by the steps of its Dockerfile, and a build on Debian 13.
deep_packages() {
  build release skein-server
  /usr/bin/python3 tests/integration/packaging/system_test.py
  SKEIN_IMAGE=build /usr/bin/python3 tests/integration/packaging/container_test.py
}

# A production group and cluster that start with the last release's packages, through the guide's pages and reboots.
deep_lifecycle() {
  build release skein-server
  build_previous packages
  export SKEIN_PREVIOUS_PACKAGES=$previous/packages
  run_unskipped manual/lifecycle_test.py Group
  run_unskipped manual/lifecycle_test.py Cluster
}

# The Helm chart and the manifest on a real control plane. The tests mostly wait, so four classes run at a time.
deep_kubernetes() {
  local tools=$root/build/kubernetes tests=tests/integration/kubernetes
  build release skein-server
  build_previous
  export PATH=$tools/bin:$PATH SKEIN_SERVER=$root/build/release/bin/skein-server
  if ! hash etcd kube-apiserver kube-scheduler kube-controller-manager kubectl helm; then
    command -v micromamba >/dev/null || { echo "Put those programs or micromamba on the PATH."; return 1; }
    micromamba create -y -p "$tools" -c conda-forge etcd kubernetes-server=1.34 kubernetes-client=1.34 kubernetes-helm=4
  fi
  run_unskipped packaging/chart_checks.py
  run_unskipped kubernetes/resize_checks.py
  rm -rf --one-file-system "$results/kubernetes"
  awk -F '[ (]' '/^class / && $2 !~ /Operations$/ { print FILENAME, $2 }' $tests/*_test.py |
    $tests/bed.py "$results/kubernetes" xargs -P 4 -L 1 /usr/bin/python3
}

# The release files, on minimal Debian 12 and 13 systems, and the production page from the tarball under systemd.
deep_release() {
  scripts/release.sh
  /usr/bin/python3 tests/integration/packaging/release_test.py
  run_unskipped manual/tarball_test.py Group
  run_unskipped manual/tarball_test.py Cluster
}

# The README's two commands on minimal Debian 12 and 13 systems that have only the toolchain.
deep_fresh() { /usr/bin/python3 tests/integration/packaging/fresh_system_test.py; }

deep_arm64() { scripts/test-arm64.sh; }

computing=(tidy batches sim settings snapshots fuzz)
serving=(fresh long asan tsan threads advice trials faults availability audit queues copy migration placement paths conformance differential hostile scripts families upgrade encryption kubernetes release packages lifecycle arm64 soak)

# Runs those of the given parts that were requested.
run_parts() {
  local part begun status
  for part in "$@"; do
    [[ " ${parts[*]} " == *" $part "* ]] || continue
    begun=$SECONDS
    # On the left of ||, bash would ignore `set -e` and continue after a failed command.
    set +e
    (set -e; "deep_$part") >"$results/$part.log" 2>&1
    status=$?
    set -e
    [ "$status" = 0 ] || echo "$part" >>"$results/failed"
    # One printf keeps the output of two parts from being interleaved.
    printf '=== %s, %s s: %s\n%s\n' "$part" "$((SECONDS - begun))" "$([ "$status" = 0 ] && echo passed || echo FAILED)" \
      "$(tail -n 100 "$results/$part.log")"
  done
}
computing_parts() { run_parts "${computing[@]}"; }
serving_parts() { run_parts "${serving[@]}"; }

parts=("$@")
[ ${#parts[@]} -gt 0 ] || parts=("${computing[@]}" "${serving[@]}")
for part in "${parts[@]}"; do
  declare -F "deep_$part" >/dev/null ||
    { echo "There is no part '$part'. The parts are: ${computing[*]} ${serving[*]}" >&2; exit 2; }
done
scripts/install-deps.sh
mkdir -p "$results"
rm -f "$results/failed" "$results"/*.xml
side_by_side computing_parts serving_parts
[ ! -e "$results/failed" ] || { echo "FAILED: $(paste -s -d ' ' "$results/failed")" >&2; exit 1; }
echo "Passed: ${parts[*]}"
