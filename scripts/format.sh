#!/usr/bin/env bash
# Lays out C++ sources as .clang-format says.
#
#   scripts/format.sh          all of them
#   scripts/format.sh --check  changes nothing; fails, and shows where, if one is not laid out so
set -euo pipefail
cd "$(dirname "$0")/.."

case ${1:-} in
  '') mode=(-i) ;;
  --check) mode=(--dry-run --Werror) ;;
  *) echo "usage: $0 [--check]" >&2; exit 2 ;;
esac
# The version of Debian 12: others lay out some lines differently.
formatter=$(command -v clang-format-14 || command -v clang-format)
if [[ $("$formatter" --version) != *"version 14."* ]]; then
  echo "SKIPPED clang-format: the sources are formatted with version 14, which is not installed" >&2
  [ "${1:-}" = --check ]
  exit
fi
find src include tests \( -name '*.cc' -o -name '*.h' \) -print0 | xargs -0 -P "$(nproc)" -n 64 "$formatter" "${mode[@]}"
