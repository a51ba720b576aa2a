#!/usr/bin/env bash
# Installs GCC 16 and CMake 4.4 from conda-forge into /opt/toolchain, and makes them the system's defaults. It is meant
# for Debian containers and build machines, and needs root and micromamba on the PATH. It replaces the commands of the
# same names in /usr/local/bin, and makes all programs load GCC 16's libstdc++ and libgcc.
#
#   scripts/install-toolchain.sh [node] [arm64]
#
#   node    also installs Node.js 26 and npm, which the full test suite needs
#   arm64   also installs the cross compilers aarch64-linux-gnu-gcc and aarch64-linux-gnu-g++
set -euo pipefail
umask 022
prefix=/opt/toolchain
bin=/usr/local/bin

fail() { echo "$*" >&2; exit 1; }

# install_packages DIRECTORY ARGUMENT...: replaces the directory with a new environment.
install_packages() {
  rm -rf "$1"
  # micromamba's --quiet would also hide its errors.
  micromamba create --yes --root-prefix "$downloads" --override-channels --channel conda-forge --prefix "$@" >"$downloads/log" 2>&1 ||
    fail "micromamba could not install $1:"$'\n'"$(tail -n 20 "$downloads/log")"
}

# install_gcc DIRECTORY CPU COMMAND_PREFIX [PACKAGE...]: the compiler uses Debian's glibc and libraries instead of
# conda-forge's sysroot, which --no-deps leaves out.
install_gcc() {
  local platform=linux-${2/x86_64/64} tools=$1/bin/$2-conda-linux-gnu specs name
  install_packages "$1" --no-deps {gcc_impl,gxx_impl,libgcc-devel,libstdcxx-devel}_"$platform=16" \
    {binutils,ld}_impl_"$platform" "${@:4}"
  # conda-forge's specs add an RPATH to every program. The new ones add Debian's multiarch directories instead.
  specs=$("$tools-gcc" -print-file-name=specs)
  { "$tools-gcc" -dumpspecs; printf '*multilib:\n.:../lib:%s-linux-gnu ;\n\n' "$2"; } >"$specs"
  for name in cc gcc c++ g++; do
    rm -f "$bin/$3$name"
    printf '#!/bin/sh\nexec %s --sysroot=/ "$@"\n' "$tools-$name" >"$bin/$3$name"
    chmod +x "$bin/$3$name"
  done
}

for part; do
  [[ $part == node || $part == arm64 ]] || { echo "usage: $0 [node] [arm64]" >&2; exit 2; }
done
[ "$(id -u)" = 0 ] || fail "$0 needs root, because it writes to $prefix and $bin."
command -v micromamba >/dev/null || fail "$0 needs micromamba on the PATH."
downloads=$(mktemp -d)
trap 'rm -rf "$downloads"' EXIT

install_gcc "$prefix/gcc" "$(uname -m)" "" libgcc=16 libstdcxx=16 libsanitizer=16
echo "$prefix/gcc/lib" >/etc/ld.so.conf.d/00-toolchain.conf
ldconfig
install_packages "$prefix/cmake" cmake=4.4
ln -sf "$prefix"/cmake/bin/{cmake,ctest} "$bin"

for part; do
  case $part in
    node)
      install_packages "$prefix/node" nodejs=26
      ln -sf "$prefix"/node/bin/{node,npm,npx} "$bin"
      ;;
    arm64) install_gcc "$prefix/gcc-arm64" aarch64 aarch64-linux-gnu- ;;
  esac
done
