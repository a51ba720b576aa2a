#!/usr/bin/env bash
# What every change has to pass, in under 35 minutes on two cores: everything in a release build (asserts are on in it),
# a few of redis's own tests over TLS, under ASan and UBSan all layers with their unit tests, the simulator and the fuzz
# corpora, and what the last commit changed under clang-tidy.
set -euo pipefail
root=$(cd "$(dirname "$0")/.." && pwd)
cd "$root"
scripts/install-deps.sh

build() {
  local preset=$1
  shift
  # A build made by the quickstart has no tests yet.
  cmake --preset "$preset" -DSKEIN_TESTS=ON >/dev/null
  cmake --build --preset "$preset" "$@"
}

build release

# The end-to-end tests run with the release server.
sanitized='^(unit_.*|command_tests|sim|sim_sentinel|sim_rewrite|fuzz_corpora)$'
sanitize() {
  local -a programs
  cmake --preset asan >/dev/null
  mapfile -t programs < <(ninja -C build/asan -t targets all | sed -n 's/: phony$//p' |
    grep -E '^(unit_[a-z_]*|command_tests|sim_tests|sentinel_sim_tests|sim_rewrite|fuzz_corpora)$' | sort -u)
  build asan --target "${programs[@]}"
}

# End-to-end tests mostly wait: the compilers get the processor time that they leave.
(
  chrt --idle --pid 0 "$BASHPID" || renice -n 19 "$BASHPID"
  sanitize
  scripts/tidy.sh --changed
) >build/beside.log 2>&1 &
beside=$!

failed=0
# Two more than there are cores: those that may run beside others mostly wait.
ctest --test-dir build/release -j "$(($(nproc) + 2))" --output-on-failure || failed=1
scripts/conformance.sh --tls unit/tls unit/auth unit/pubsub unit/type/incr || failed=1
wait "$beside" || failed=1
cat build/beside.log
# Of the simulator a few seeds and all stories; what only counts or measures is the release build's.
SKEIN_SIM_SEEDS=${SKEIN_SIM_SEEDS:-5} GTEST_FILTER='-FailoverBounds.*:SlotMoves.*:Large.*' \
  ctest --test-dir build/asan -j "$(nproc)" -R "$sanitized" --output-on-failure || failed=1
exit "$failed"
