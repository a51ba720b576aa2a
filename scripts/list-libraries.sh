#!/usr/bin/env bash
# Prints the libraries that a portable server contains, with their installed versions, licenses and copyright files.
# Warns about those for which apt has an update.
#
#   scripts/list-libraries.sh GCC_VERSION [TRIPLET]     TRIPLET is the target of a cross-build, such as aarch64-linux-gnu
set -euo pipefail
[ $# -ge 1 ] || { echo "usage: $0 GCC_VERSION [TRIPLET]" >&2; exit 2; }

# Columns: name, Debian 12 package, and the main license under which Skein uses the library.
libraries='Asio  libasio-dev         BSL-1.0
Boost            libboost1.74-dev    BSL-1.0
CLI11            libcli11-dev        BSD-3-Clause
fmt              libfmt-dev          MIT
jemalloc         libjemalloc-dev     BSD-2-Clause
libcbor          libcbor-dev         MIT
LibLZF           liblzf-dev          BSD-2-Clause
liburing         liburing-dev        MIT
Lua              liblua5.1-0-dev     MIT
nlohmann/json    nlohmann-json3-dev  MIT
OpenSSL          libssl-dev          Apache-2.0
RE2              libre2-dev          BSD-3-Clause
simdjson         libsimdjson-dev     Apache-2.0
spdlog           libspdlog-dev       MIT
xxHash           libxxhash-dev       BSD-2-Clause'
architecture=$(dpkg-architecture ${2:+--host-type "$2"} --query DEB_HOST_ARCH 2>/dev/null)

# Prints the full name and the version of the variant of a package that a build for this architecture uses.
find_installed() {
  local variant
  for variant in "$1:$architecture" "$1:all"; do
    dpkg-query --show --showformat='${db:Status-Status} ${binary:Package} ${Version}\n' "$variant" 2>/dev/null |
      grep -oP '^installed \K.*' && return
  done
  echo "A portable build needs Debian 12's package $1, which is not installed." >&2
  return 1
}

print_row() { printf '%-14s %-29s %-20s %s\n' "$@"; }

echo "skein-server contains these libraries. Their notices are below and in THIRD-PARTY-LICENSES."
echo
print_row Library Package Version License
packages=()
while read -r name package license; do
  found=$(find_installed "$package")
  read -r package version <<<"$found"
  print_row "$name" "${package%:*}" "$version" "$license"
  packages+=("$package")
done <<<"$libraries"
# These two come with the compiler, not from a Debian package.
for name in libgcc libstdc++; do print_row "$name" GCC "$1" "GPL-3.0-or-later WITH GCC-exception-3.1"; done

for package in "${packages[@]%:*}"; do
  # Boost's file has 2 MB about libraries that Skein does not use.
  [[ $package != libboost* ]] || continue
  printf '\n\n== %s ==\n\n' "$package"
  cat "/usr/share/doc/$package/copyright"
done

outdated=$(LC_ALL=C apt-cache policy "${packages[@]}" |
  awk '/^[^ ]/ { name = $1; sub(/:$/, "", name) } /Installed:/ { installed = $2 } /Candidate:/ && $2 != installed { printf " %s", name }')
[ -z "$outdated" ] || echo "WARNING: The server may lack security fixes. Before a release, run: apt-get install$outdated" >&2
