#!/usr/bin/env bash
# Builds the server with Debian's hardening flags, for the packages and the container image. It uses its own directory,
# build/hardened, so that the different flags do not force a rebuild of build/release.
set -euo pipefail
cd "$(dirname "$0")/.."
scripts/install-deps.sh package

# Skein's own flags already remove the source path from the binary. Ubuntu adds link-time optimization by default,
# which Skein is not tested with.
export DEB_BUILD_MAINT_OPTIONS="hardening=+all reproducible=-fixfilepath,-fixdebugpath optimize=-lto"
flags=$(dpkg-buildflags --export=sh)
eval "$flags"
cmake --preset release -B build/hardened -DSKEIN_TESTS=OFF \
  -DCMAKE_CXX_FLAGS="$CPPFLAGS $CXXFLAGS" -DCMAKE_EXE_LINKER_FLAGS="$LDFLAGS" >/dev/null
cmake --build build/hardened --target skein-server
