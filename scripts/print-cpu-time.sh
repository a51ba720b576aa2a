#!/usr/bin/env bash
# Runs a command, and then prints its user and system time for report-tests.py. They include the children that it has waited for.
TIMEFORMAT=$'\nCPU_SECONDS %U %S'
time "$@"
