#!/bin/sh
# A compiler launcher that copies an object from another build directory of the same preset, and compiles only those
# that the other build lacks. The dependency file names the original, so the copy is repeated when that changes.
#
#   reuse_object.sh BUILD COMPILER ARGUMENT...
set -eu
other=$1
shift
previous=
for argument; do
  case $previous in
    -o) object=$argument ;;
    -MF) dependencies=$argument ;;
  esac
  previous=$argument
done
[ -e "$other/$object" ] || exec "$@"
cp "$other/$object" "$object"
echo "$object: $other/$object" | sed 's/\([^:]\) /\1\\ /g' >"$dependencies"
