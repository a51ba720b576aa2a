#!/bin/sh
# Runs a compiler, and fails if it prints a warning. Unlike -Werror, this leaves the compiler's arguments unchanged, so
# strict and ordinary builds share their ccache entries. ccache repeats the warnings of a cached compilation.
output=$("$@" 2>&1)
status=$?
[ -z "$output" ] || printf '%s\n' "$output" >&2
case $status:$output in
  0:*warning:*) echo "error: SKEIN_WERROR treats these warnings as errors" >&2; exit 1 ;;
esac
exit $status
