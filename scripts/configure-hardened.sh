#!/usr/bin/env bash
# Configures a release build with Debian's hardening flags.
#
#   scripts/configure-hardened.sh DIRECTORY [CMAKE_OPTION...]
set -euo pipefail
[ $# -ge 1 ] || { echo "usage: $0 DIRECTORY [CMAKE_OPTION...]" >&2; exit 2; }

# Skein's own flags already remove the source path from the binary. Ubuntu adds link-time optimization by default,
# which Skein is not tested with.
export DEB_BUILD_MAINT_OPTIONS="hardening=+all reproducible=-fixfilepath,-fixdebugpath optimize=-lto"
flags=$(dpkg-buildflags --export=sh)
eval "$flags"
cmake -S "$(dirname "$0")/.." --preset release -Wno-unused-cli -B "$@" -DCMAKE_C_FLAGS="$CPPFLAGS $CFLAGS" \
  -DCMAKE_CXX_FLAGS="$CPPFLAGS $CXXFLAGS" -DCMAKE_EXE_LINKER_FLAGS="$LDFLAGS" >/dev/null
