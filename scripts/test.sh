#!/usr/bin/env bash
# Installs what the tests need, builds them and runs them. See docs/internals/tests.md.
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=scripts/test-steps.sh
. scripts/test-steps.sh

usage() {
  cat <<'END'
usage: scripts/test.sh          unit and command tests, short simulations and the main end-to-end tests
       scripts/test.sh AREA     an incremental build and the tests of one area
       scripts/test.sh --areas  list the areas
       scripts/test.sh --all    what CI runs: all areas, ASan, clang-tidy and Redis's own tests
END
}

list_areas() { ctest --test-dir build/release --print-labels | sed -n 's/^ *area_//p'; }

case $#:${1:-} in
  0:) label=quick ;;
  1:--all) label=all ;;
  1:--areas | 1:[!-]*) label=area_$1 ;;
  1:--help | 1:-h) usage; exit ;;
  *) usage >&2; exit 2 ;;
esac

if [ "$label" = all ]; then
  scripts/install-deps.sh all
else
  scripts/install-deps.sh test
  export SKEIN_SIM_SEEDS=${SKEIN_SIM_SEEDS:-3}
fi
configure release

if [[ $label == area_* ]]; then
  [ "$1" != --areas ] || { list_areas; exit; }
  if ! grep -qxF -- "$1" <<<"$(list_areas)"; then
    echo "There is no test area '$1'. The areas are: $(list_areas | paste -s -d ' ')" >&2
    exit 2
  fi
  ! has_tests --test-dir build/release -L "^$label\$" -L extra_tools || scripts/install-deps.sh all
fi

results=$PWD/build/results
rm -rf "$results"
mkdir -p "$results"

# step NAME COMMAND...: records a failure for the summary, so that the remaining steps still run.
step() { "${@:2}" || echo "$1" >>"$results/failed"; }

release_tests() { build release "${label}_test_programs" && run_in_process release -L "^$label\$"; }

# Simulations that only count or measure run in the release build alone.
sanitized_tests() {
  build asan quick_test_programs area_fuzz_test_programs &&
    SKEIN_SIM_SEEDS=${SKEIN_SIM_SEEDS:-5} GTEST_FILTER='-FailoverBounds.*:SlotMoves.*:Large.*' \
      run_in_process asan -L '^(quick|area_fuzz)$'
}

computing_steps() {
  step "in-process tests" release_tests
  [ "$label" = all ] || return 0
  step "ASan and UBSan" sanitized_tests
  step clang-tidy scripts/tidy.sh
}

waiting_steps() {
  step "end-to-end tests" run_end_to_end release -L "^$label\$"
  [ "$label" = all ] || return 0
  export SKEIN_SERVER=$PWD/build/release/bin/skein-server
  step "Redis's test suite" scripts/conformance.sh --short
  step "Redis's test suite over TLS" scripts/conformance.sh --tls unit/tls unit/auth unit/pubsub unit/type/incr
}

! has_tests --test-dir build/release -L "^$label\$" -L integration || build release integration_programs
side_by_side computing_steps waiting_steps
step "test report" scripts/report-tests.py "$results"/*.xml

duration="$((SECONDS / 60)) min $((SECONDS % 60)) s"
if [ -e "$results/failed" ]; then
  echo "FAILED after $duration: $(paste -s -d , "$results/failed" | sed 's/,/, /g')" >&2
  exit 1
fi
echo "Passed in $duration."
