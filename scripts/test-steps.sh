# shellcheck shell=bash
# Steps that test.sh and test-deep.sh share. The caller sets `results` to a directory for ctest's reports.

cores=$(nproc)

# configure PRESET: a build made by the quickstart has no tests yet.
configure() {
  local -a options=(-DSKEIN_TESTS=ON)
  [ -z "${CI:-}" ] || options+=(-DSKEIN_WERROR=ON)
  cmake --preset "$1" "${options[@]}" >/dev/null
}

# build PRESET TARGET...: the lock keeps two steps that run side by side from building in one directory.
build() {
  local preset=$1
  shift
  mkdir -p build
  (
    flock 9
    configure "$preset" && cmake --build --preset "$preset" --target "$@" | cat
  ) 9>"build/$preset.lock"
}

has_tests() { [[ $(ctest "$@" --show-only) != *"Total Tests: 0" ]]; }

# run_ctest REPORT CTEST_OPTION...: runs the selected tests, if there are any.
run_ctest() {
  local report=$1
  shift
  has_tests "$@" || return 0
  # ctest would truncate the output, in which report-tests.py looks for skips.
  ctest "$@" --output-on-failure --no-label-summary --output-junit "${results:?}/$report.xml" \
    --test-output-size-passed 100000000
}

# run_in_process PRESET CTEST_OPTION...: runs tests that start no server. Each keeps one core busy.
run_in_process() {
  run_ctest "$1.in-process" --test-dir "build/$1" -j "$cores" -E '^integration_' "${@:2}"
}

# run_end_to_end PRESET CTEST_OPTION...: these tests mostly wait. testbed/ports.py has port ranges for 12 at a time.
run_end_to_end() {
  run_ctest "$1.end-to-end" --test-dir "build/$1/tests/integration" -j "$((cores < 3 ? 4 * cores : 10))" "${@:2}"
}

# side_by_side COMPUTING WAITING: runs two functions at once, the first at low priority, and fails if either fails.
# They form a pipeline, through which nothing is sent, because a background job would ignore Ctrl-C.
side_by_side() {
  { { renice -n 12 -p "$BASHPID" >/dev/null || true; "$1" >&3; } | { exec </dev/null; "$2"; }; } 3>&1
}
