#!/usr/bin/env bash
# Builds the server with Debian's hardening flags, for the release files, the packages and the container image. It uses
# its own directory, build/hardened, so that the different flags do not force a rebuild of build/release.
# Those three pass -DSKEIN_PORTABLE=ON. Without it, the server uses this system's shared libraries.
#
#   scripts/build-hardened.sh [CMAKE_OPTION...]
set -euo pipefail
cd "$(dirname "$0")/.."
scripts/install-deps.sh package
scripts/configure-hardened.sh build/hardened -DSKEIN_TESTS=OFF -DSKEIN_PORTABLE=OFF "$@"
cmake --build build/hardened --target skein-server
