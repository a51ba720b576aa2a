#!/usr/bin/env bash
# Makes the Debian packages. Their server is linked with SKEIN_PORTABLE, because Debian 12 lacks GCC 16's libstdc++.
#
#   scripts/package.sh                       builds a hardened server, and writes the packages to build/packages
#   scripts/package.sh <build> <folder>      packages an existing portable build, with the flags that it was compiled with
#
# SKEIN_PACKAGE_SUFFIX is appended to the package version. DEB_HOST_ARCH names the architecture of a cross-build.
set -euo pipefail
root=$(cd "$(dirname "$0")/.." && pwd)
case $# in
  0)
    "$root/scripts/build-hardened.sh" -DSKEIN_PORTABLE=ON
    set -- "$root/build/hardened" "$root/build/packages"
    ;;
  2) ;;
  *) echo "usage: $0 [<build> <folder>]" >&2; exit 2 ;;
esac
build=$(realpath "$1")
grep -qsx SKEIN_PORTABLE:BOOL=ON "$build/CMakeCache.txt" || {
  echo "$build is not a portable build, so its server would not run without the compiler's libraries." >&2
  echo "Build it with -DSKEIN_PORTABLE=ON, or run $0 without arguments." >&2
  exit 1
}
mkdir -p "$2"
folder=$(realpath "$2")

stage=$(mktemp -d)
trap 'rm -rf "$stage"' EXIT
cp -r "$root/packaging" "$stage/skein"
cd "$stage/skein"
# apt ignores a package whose version is already installed, so the version includes the time at which the server was
# linked. Unlike a commit's time or count, that also increases for uncommitted changes and in a tree without git history.
release=$(sed -n 's/^CMAKE_PROJECT_VERSION:STATIC=//p' "$build/CMakeCache.txt")
version=$release+$(date --utc -r "$build/bin/skein-server" +%Y%m%d.%H%M%S)${SKEIN_PACKAGE_SUFFIX:-}
cat >debian/changelog <<END
skein ($version) unstable; urgency=medium

  * See CHANGELOG.md in /usr/share/doc/skein-server.

 -- $(sed -n 's/^Maintainer: //p' debian/control)  $(date -R -r "$build/bin/skein-server")
END
cp "$build/LIBRARIES.txt" .
# dpkg would otherwise require build-essential, and with it Debian's compiler.
SKEIN_BUILD=$build dpkg-buildpackage --build=binary --no-sign --ignore-builtin-builddeps \
  ${DEB_HOST_ARCH:+--host-arch "$DEB_HOST_ARCH"} >"$stage/log" 2>&1 || { tail -n 30 "$stage/log" >&2; exit 1; }
# Without version and architecture, so that the manual can name them.
for package in "$stage"/*.deb; do
  name=${package##*/}
  mv "$package" "$folder/${name%%_*}.deb"
  echo "$folder/${name%%_*}.deb"
done
