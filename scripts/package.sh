#!/usr/bin/env bash
# Makes the Debian packages, for the release of Debian that it runs on.
#
#   scripts/package.sh                       builds, and leaves them in build/packages
#   scripts/package.sh <build> <folder>      packs a build that is there
#
# SKEIN_PACKAGE_SUFFIX stands behind the version, for packages that are to replace others of the same one.
set -euo pipefail
root=$(cd "$(dirname "$0")/.." && pwd)
case $# in
  0)
    "$root/scripts/install-deps.sh" package
    cd "$root"
    [ -f build/release/build.ninja ] || cmake --preset release -DSKEIN_TESTS=OFF >/dev/null
    cmake --build --preset release --target skein-server
    set -- build/release build/packages
    ;;
  2) ;;
  *) echo "usage: $0 [<build> <folder>]" >&2; exit 2 ;;
esac
build=$(realpath "$1")
mkdir -p "$2"
folder=$(realpath "$2")

stage=$(mktemp -d)
trap 'rm -rf "$stage"' EXIT
cp -r "$root/packaging" "$stage/skein"
cd "$stage/skein"
version=$(sed -n 's/^CMAKE_PROJECT_VERSION:STATIC=//p' "$build/CMakeCache.txt")${SKEIN_PACKAGE_SUFFIX:-}
cat >debian/changelog <<END
skein ($version) unstable; urgency=medium

  * See CHANGELOG.md in /usr/share/doc/skein-server.

 -- $(sed -n 's/^Maintainer: //p' debian/control)  $(date -R -r "$build/bin/skein-server")
END
SKEIN_BUILD=$build dpkg-buildpackage --build=binary --no-sign >"$stage/log" 2>&1 || { tail -n 30 "$stage/log" >&2; exit 1; }
# Without version and architecture, so that the manual can name them.
for package in "$stage"/*.deb; do
  name=${package##*/}
  mv "$package" "$folder/${name%%_*}.deb"
  echo "$folder/${name%%_*}.deb"
done
