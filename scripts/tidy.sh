#!/usr/bin/env bash
# Runs clang-tidy on all new C++ code, or on the given files. Results are cached; tidy.py has the details.
#
#   scripts/tidy.sh [FILE...]
set -euo pipefail
cd "$(dirname "$0")/.."

# The cache limits every run to what has changed.
[ "${1:-}" != --changed ] || shift
# Only the compile commands are needed; nothing is built.
cmake --preset release -B build/tidy -DCMAKE_CXX_COMPILER=clang++-22 -DCMAKE_DISABLE_PRECOMPILE_HEADERS=ON \
      -DSKEIN_TESTS=ON >/dev/null
exec scripts/tidy.py build/tidy "$@"
