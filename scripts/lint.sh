#!/usr/bin/env bash
# Runs shellcheck on all shell scripts, pyflakes on all Python, and mypy on the Python tools.
set -euo pipefail
cd "$(dirname "$0")/.."

status=0
{ echo .ci/run; find cmake scripts tests -name '*.sh'; grep -rl '^#!/bin/sh' packaging; } | xargs shellcheck --external-sources || status=1
shellcheck --shell bash packaging/completion.bash || status=1
find scripts tests -name '*.py' -print0 | xargs -0 pyflakes3 || status=1
find scripts tests/conformance -name '*.py' ! -name '*_test.py' -print0 |
  xargs -0 mypy --strict --cache-dir build/mypy || status=1
exit "$status"
