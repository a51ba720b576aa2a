#!/usr/bin/env bash
# All shell scripts under shellcheck and all Python under pyflakes. It takes seconds, so nothing is left out.
set -euo pipefail
cd "$(dirname "$0")/.."

status=0
{ echo .ci/run; find cmake scripts tests -name '*.sh'; grep -rl '^#!/bin/sh' packaging; } | xargs shellcheck || status=1
shellcheck --shell bash packaging/completion.bash || status=1
find scripts tests -name '*.py' -print0 | xargs -0 pyflakes3 || status=1
exit "$status"
