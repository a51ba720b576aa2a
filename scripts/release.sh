#!/usr/bin/env bash
# Builds and checks the release files. It needs Debian 12, because newer systems would link newer glibc symbols.
#
#   scripts/release.sh                    builds a hardened, portable server, and writes the files to build/dist
#   scripts/release.sh BUILD DIRECTORY    packs an existing build that was configured with SKEIN_PORTABLE
#
# The files replace those of an earlier run only after all checks have passed. docs/guide/install.md describes them.
set -euo pipefail
export LC_ALL=C
umask 022
root=$(cd "$(dirname "$0")/.." && pwd)
oldest_glibc=2.34

fail() { echo "$*" >&2; exit 1; }
cached() { sed -n "s/^$1:[A-Z]*=//p" "$build/CMakeCache.txt"; }
build_id() { readelf --notes "$1" | grep -o 'Build ID: .*'; }

# archive NAME FILE: packs $stage/NAME without the builder's user or umask.
archive() {
  tar --create --directory "$stage" --sort=name --owner=0 --group=0 --numeric-owner --mode=u+w,go-w,a+rX \
    --mtime="$server" "$1" | gzip --no-name >"$out/$2"
}

# add_system_files DIRECTORY: takes the units and the files around them from the packages, so that both install the same.
add_system_files() {
  local package
  for package in server sentinel tools; do dpkg-deb --extract "$out"/skein-"$package"_*.deb "$stage/extracted"; done
  mkdir -p "$1/usr/share"
  (cd "$stage/extracted" && cp -a --parents etc usr/{lib,libexec,sbin} usr/share/{man,bash-completion} "$1" && cp -a lib "$1/usr")
}

# The tarball has the layout of a checkout, so that the manual's commands and links work in it.
make_tarball() {
  local tree=$stage/$name
  cmake --install "$build" --prefix "$stage/installed" --strip >/dev/null
  mv "$stage/installed/share/doc/skein" "$tree"
  mv "$stage/installed/bin" "$tree/bin"
  mv "$stage/installed/share/skein" "$tree/conf"
  cp "$build/LIBRARIES.txt" "$tree"
  (cd "$root" && cp -rL --parents ./*.md scripts/quickstart.sh packaging/{helm,kubernetes,man} \
    tests/bench/{workload_table,production_mixes}.py "$tree")
  (cd "$root" && find src tests -name node_modules -prune -o -name README.md -exec cp --parents -t "$tree" {} +)
  add_system_files "$tree/system"
  cp "$root/packaging/tarball/install.sh" "$tree"
  archive "$name" "$name.tar.gz"
}

make_packages() {
  local package
  "$root/scripts/package.sh" "$build" "$stage/packages" >/dev/null
  for package in "$stage"/packages/*.deb; do
    mv "$package" "$out/$(basename "$package" .deb)_${version}_$(dpkg-deb --field "$package" Architecture).deb"
  done
}

make_chart() {
  local field
  for field in version appVersion; do
    [ "$(sed -n "s/^$field: *//p" "$root/packaging/helm/skein/Chart.yaml" | tr -d '"')" = "$version" ] ||
      fail "Set $field in packaging/helm/skein/Chart.yaml to $version."
  done
  cp -rL "$root/packaging/helm/skein" "$stage/skein"
  archive skein "skein-$version.tgz"
}

check_linking() {
  local headers libraries glibc sign
  headers=$(readelf --wide --program-headers --dynamic --dyn-syms "$server")
  libraries=$(grep -oP '\((NEEDED|RUNPATH|RPATH)\).*\[\K[^]]*' <<<"$headers" | sed -E '/^(lib[cm]\.so\.6|ld-linux-.*)$/d')
  [ -z "$libraries" ] || fail "$server needs more than glibc: ${libraries//$'\n'/ }"
  glibc=$({ echo $oldest_glibc; grep -oP '@GLIBC_\K[0-9.]+' <<<"$headers"; } | sort --version-sort | tail -n 1)
  [ "$glibc" = $oldest_glibc ] || fail "$server needs glibc $glibc, but must run with $oldest_glibc."
  # Debian's static libraries are hardened in every build, so only the flags show how Skein's own code was compiled.
  for sign in 'FLAGS_1.* PIE' GNU_RELRO BIND_NOW 'GNU_STACK.* RW ' _FORTIFY_SOURCE fstack-protector-strong; do
    grep -q "$sign" <<<"$headers $(cached CMAKE_CXX_FLAGS)" || fail "$server is not hardened: it lacks $sign."
  done
}

# Unpacks the tarball and the server's package again, and runs the server in each.
check_archives() {
  local unpacked=$stage/unpacked emulator program
  emulator=$(cached CMAKE_CROSSCOMPILING_EMULATOR)
  dpkg-deb --extract "$out"/skein-server_*.deb "$unpacked"
  tar --extract --file "$out/$name.tar.gz" --directory "$unpacked"
  for program in "$unpacked"/{usr,"$name"}/bin/skein-server; do
    [ "$(build_id "$program")" = "$(build_id "$server")" ] || fail "$program is not the server that was built."
    [[ $($emulator "$program" --version) == "Skein server v=$version "* ]] || fail "$program does not report version $version."
    (cd "$unpacked" && $emulator "$program" --check-config "$name/conf/skein.conf" >"$stage/log" 2>&1) ||
      fail "$program rejects the example configuration: $(cat "$stage/log")"
  done
}

# Deletes only the files that an earlier run has listed.
replace_files() {
  mkdir -p "$destination"
  cd "$destination"
  [ ! -e SHA256SUMS ] || awk '$2 ~ /^skein-[^\/]*$/ { print $2 }' SHA256SUMS | xargs rm -f
  cp "$out"/* .
  echo "The release files are in $destination:"
  sha256sum --check SHA256SUMS
}

case $# in
  0)
    "$root/scripts/build-hardened.sh" -DSKEIN_PORTABLE=ON
    set -- "$root/build/hardened" "$root/build/dist"
    ;;
  2) ;;
  *) echo "usage: $0 [BUILD DIRECTORY]" >&2; exit 2 ;;
esac
build=$(realpath "$1")
destination=$(realpath --canonicalize-missing "$2")
server=$build/bin/skein-server
[ -x "$server" ] || fail "$server does not exist."
check_linking
version=$(cached CMAKE_PROJECT_VERSION)
name=skein-$version-linux-$(dpkg-architecture ${DEB_HOST_ARCH:+--host-arch "$DEB_HOST_ARCH"} --query DEB_HOST_GNU_CPU 2>/dev/null)

stage=$(mktemp -d)
trap 'rm -rf "$stage"' EXIT
out=$stage/out
mkdir "$out"
make_chart
make_packages
make_tarball
"$(cached CMAKE_OBJCOPY)" --only-keep-debug --compress-debug-sections "$server" "$out/$name.debug"
chmod -x "$out/$name.debug"
cp "$build/LIBRARIES.txt" "$out"
check_archives
(cd "$out" && sha256sum LIBRARIES.txt skein-* >SHA256SUMS)
replace_files
