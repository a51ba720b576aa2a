#!/usr/bin/env bash
# Formats the C++ files that have changed since release 0.4.0, as .clang-format says. The other files keep the layout of
# the clang-format version that they were written with.
#
#   scripts/format.sh          formats them
#   scripts/format.sh --check  changes nothing, and fails if a file needs formatting
set -euo pipefail
cd "$(dirname "$0")/.."
baseline=901008ad

case ${1:-} in
  '') mode=(-i) ;;
  --check) mode=(--dry-run --Werror) ;;
  *) echo "usage: $0 [--check]" >&2; exit 2 ;;
esac
if ! git cat-file -e "$baseline^{commit}" 2>/dev/null; then
  echo "SKIPPED clang-format: it needs the git history to find the changed files" >&2
  [ "${1:-}" = --check ]
  exit
fi
files=({src,include,tests}/'*'.{cc,h})
{
  git diff -z --name-only --diff-filter=d "$baseline" -- "${files[@]}"
  git ls-files -z --others --exclude-standard -- "${files[@]}"
} | xargs -0 -r -P "$(nproc)" -n 64 clang-format-22 "${mode[@]}"
