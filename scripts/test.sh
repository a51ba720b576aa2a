#!/usr/bin/env bash
# Installs what the tests need, builds them and runs them. See docs/internals/testing.md.
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=scripts/test-steps.sh
. scripts/test-steps.sh

usage() {
  cat <<'END'
usage: scripts/test.sh          unit and command tests, short simulations and the main end-to-end tests
       scripts/test.sh AREA     an incremental build and the tests of one area
       scripts/test.sh --areas  list the areas
       scripts/test.sh --all    what CI runs: all areas without their long tests, ASan, clang-tidy and Redis's own tests

SKEIN_PRESET=dev uses the development build, which takes longer at first but is quick to rebuild after an edit.
END
}

preset=${SKEIN_PRESET:-release}
list_areas() { ctest --test-dir "build/$preset" --print-labels | sed -n 's/^ *area_//p'; }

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
[[ $label == area_* ]] || export SKEIN_SHORT=1  # See tests/integration/testbed/runner.py.
configure "$preset"

if [[ $label == area_* ]]; then
  [ "$1" != --areas ] || { list_areas; exit; }
  if ! grep -qxF -- "$1" <<<"$(list_areas)"; then
    echo "There is no test area '$1'. The areas are: $(list_areas | paste -s -d ' ')" >&2
    exit 2
  fi
  ! has_tests --test-dir "build/$preset" -L "^$label\$" -L extra_tools || scripts/install-deps.sh all
fi

results=$PWD/build/results
rm -rf "$results"
mkdir -p "$results"

# step NAME COMMAND...: runs a command, and records its times and its failure for the summary.
step() {
  local TIMEFORMAT="%R %U %S $1" status=0
  { time "${@:2}" 2>&4 || status=$?; } 4>&2 2>>"$results/times"
  [ "$status" = 0 ] || echo "$1" >>"$results/failed"
  return "$status"
}

# The deep suite runs what CI leaves out: the part `long` these searches for planted bugs, which also have scenarios,
# and the part `asan` these sweeps, which CI runs only without sanitizers.
long_searches='Each/PlantedPromotionBug.*'
long_sweeps='Failover.WhereManyFail*:Failover.SeveralAtOnceAtAnyPhase:NodeAcceptors.EveryState*:ManyElections.*'

computing_steps() {
  # CI runs the fuzz corpora with sanitizers instead.
  local -a selection=(-L "^$label\$")
  [ "$label" != all ] || selection+=(-LE '^area_fuzz$')
  step "build of the tests" build "$preset" "${label}_test_programs" &&
    GTEST_FILTER=-${SKEIN_SHORT:+$long_searches} step "in-process tests" run_in_process "$preset" "${selection[@]}"
  [ "$label" = all ] || return 0
  step "build with ASan and UBSan" build asan sanitized_test_programs &&
    GTEST_FILTER=-$long_sweeps step "tests with ASan and UBSan" run_in_process asan -L '^sanitized$'
  step clang-tidy scripts/tidy.sh
}

# Keeps the output, so that the summary can repeat the failures.
conformance() { scripts/conformance.sh "$@" 2>&1 | tee -a "$results/conformance.log"; }

waiting_steps() {
  step "end-to-end tests" run_end_to_end "$preset" -L "^$label\$"
  [ "$label" = all ] || return 0
  export SKEIN_SERVER=$PWD/build/$preset/bin/skein-server
  step "Redis's test suite" conformance --short
  step "Redis's test suite over TLS" conformance --tls unit/tls unit/auth unit/pubsub unit/type/incr
}

! has_tests --test-dir "build/$preset" -L "^$label\$" -L integration || step "build of the server" build "$preset" integration_programs
# A failed step does not stop the others.
side_by_side computing_steps waiting_steps || [ -e "$results/failed" ]
step "test report" scripts/report-tests.py "$results"/*.xml || true

printf '\n%9s %9s  %s\n' Wall CPU "Step (two run at a time)"
tr , . <"$results/times" | awk '{ wall = $1; cpu = $2 + $3; sub(/^[^ ]+ [^ ]+ [^ ]+ /, ""); printf "%7d s %7d s  %s\n", wall, cpu, $0 }'

duration="$((SECONDS / 60)) min $((SECONDS % 60)) s"
if [ -e "$results/failed" ]; then
  ! grep -q "^Redis's test suite" "$results/failed" || grep -v ' failed   0 .*[0-9]$' "$results/conformance.log" | tail -n 12 >&2
  echo "FAILED after $duration: $(paste -s -d , "$results/failed" | sed 's/,/, /g')" >&2
  exit 1
fi
echo "Passed in $duration."
