#!/usr/bin/env bash
# Cross-builds the release's server for ARM64 into build/arm64, and tests it under qemu-user. The tools live in a Debian 12
# chroot, so the script needs root, and micromamba to install the toolchain there. qemu-user does not reproduce ARM's weak
# memory ordering, io_uring or seccomp.
#
#   scripts/test-arm64.sh                    runs the next four steps
#   scripts/test-arm64.sh prepare            creates or updates the chroot, and configures the build
#   scripts/test-arm64.sh build [TARGET...]  builds the server, the unit tests and the command tests
#   scripts/test-arm64.sh test [NAME...]     runs those test programs and "cluster", a failover of real servers
#   scripts/test-arm64.sh release            writes the release files to build/dist-arm64, and tests the tarball
#   scripts/test-arm64.sh exec COMMAND...    runs a command in the chroot
#   scripts/test-arm64.sh kernels            tests only the NEON kernels, without root or a chroot. It needs GCC 16 as
#                                            aarch64-linux-gnu-g++, libc6-dev:arm64, qemu-user and googletest
set -euo pipefail
root=$(cd "$(dirname "$0")/.." && pwd -P)
cd "$root"
build=$root/build/arm64
system=$root/build/debian/bookworm-arm64-cross

# These tests compare the stderr of a crashing process, to which qemu adds its own "uncaught target signal" line.
excluded=OwnProcess.ACrashIsReportedWithTheBuildAndEndsByItsOwnSignal
excluded+=:OwnProcess.TheReportAndTheSignalOfAPanicCanEachBeSwitchedOff
# This test starts its own program again, which the host's kernel cannot execute.
excluded+=:FieldNamesDeathTest.TwoThreadsFillTheDictionaryToItsLimit

# The checkout has the same path inside. Mounts and processes end with the command. /proc/sys is read-only because
# installing procps would otherwise change the host's kernel settings.
in_chroot() {
  [ -d "$system" ] || { echo "Run '$0 prepare' first." >&2; exit 1; }
  mkdir -p "$system$root"
  # shellcheck disable=SC2016  # The inner shell expands these.
  unshare --mount --pid --fork --kill-child bash -euc '
    mount -t proc proc "$1/proc"
    mount --bind -o ro "$1/proc/sys" "$1/proc/sys"
    mount --rbind /dev "$1/dev"
    mount --bind "$PWD" "$1$PWD"
    mount --bind "$PWD/build" "$1$PWD/build"
    chroot "$@" || exit' - "$system" env --ignore-environment --chdir="$root" HOME=/root PATH=/usr/local/bin:/usr/sbin:/usr/bin \
    DEBIAN_FRONTEND=noninteractive "$@"
}

install_packages() {
  local package
  local -a packages=(binutils-aarch64-linux-gnu ca-certificates qemu-user git)
  while read -r package _; do
    case $package in
      GCC | CMake | redis-server | redis-sentinel) ;;
      libasio-dev | libcli11-dev) packages+=("$package") ;;  # Header-only, and the same for all architectures.
      lib*-dev) packages+=("$package:arm64") ;;
      *) packages+=("$package") ;;
    esac
  done < <(scripts/install-deps.sh --list test && scripts/install-deps.sh --list package)
  # The server contains the libraries, so each run installs their security updates. debootstrap adds no source for those.
  # shellcheck disable=SC2016  # apt expands this.
  apt-get indextargets --format 'deb $(REPO_URI) bookworm-security main' 'Label: Debian-Security' |
    sort -u >"$system/etc/apt/sources.list.d/security.list"
  echo "Updating the packages in $system"
  in_chroot dpkg --add-architecture arm64
  in_chroot apt-get -qq update
  in_chroot apt-get -qq -y --no-install-recommends install "${packages[@]}" >"$build/apt.log" 2>&1 ||
    { tail -n 40 "$build/apt.log" >&2; exit 1; }
  in_chroot apt-get clean
}

step_prepare() {
  command -v micromamba >/dev/null || { echo "$0 needs micromamba on the PATH." >&2; exit 1; }
  mkdir -p "$build"
  [ -d "$system" ] || TMPDIR=$build PYTHONPATH=tests/integration /usr/bin/python3 -B -c \
    'import sys; from testbed.debian import Root; Root("bookworm").path.rename(sys.argv[1])' "$system"
  install_packages
  if [ ! -x "$system/usr/local/bin/aarch64-linux-gnu-g++" ]; then
    cp "$(command -v micromamba)" "$system/usr/local/bin"
    in_chroot scripts/install-toolchain.sh arm64
  fi
  in_chroot DEB_HOST_ARCH=arm64 scripts/configure-hardened.sh "$build" -DSKEIN_PORTABLE=ON -DSKEIN_WERROR=ON -DSKEIN_TESTS=ON \
    -DCMAKE_SYSTEM_NAME=Linux -DCMAKE_SYSTEM_PROCESSOR=aarch64 -DCMAKE_C_COMPILER=aarch64-linux-gnu-gcc \
    -DCMAKE_CXX_COMPILER=aarch64-linux-gnu-g++ -DCMAKE_CROSSCOMPILING_EMULATOR=qemu-aarch64
  printf '#!/bin/bash\nexec qemu-aarch64 %q "$@"\n' "$build/bin/skein-server" >"$build/emulated-server"
  chmod +x "$build/emulated-server"
}

# Sets `programs` to the unit and command test programs. Fails if there are none.
find_programs() {
  local names
  names=$(in_chroot ninja -C "$build" -t targets all | grep -oP '^(unit_\w+|command_tests)(?=:)')
  mapfile -t programs <<<"$names"
}

step_build() {
  find_programs
  [ $# -gt 0 ] || set -- skein-server "${programs[@]}"
  in_chroot ninja -C "$build" -k 0 "$@"
}

run_test() {
  if [ "$1" = cluster ]; then
    in_chroot SKEIN_SERVER="$build/emulated-server" SKEIN_SLOWNESS=8 \
      timeout 1800 python3 -B tests/integration/failover/failover_test.py AmongSkeins.test_killed
  else
    in_chroot env --chdir="$build/tests" timeout 7200 qemu-aarch64 "$build/bin/$1" --gtest_brief=1 --gtest_filter="-$excluded"
  fi
}

step_test() {
  local name failed=()
  find_programs
  [ $# -gt 0 ] || set -- "${programs[@]}" cluster
  echo "Not run under qemu: ${excluded//:/ }"
  for name in "$@"; do
    echo "== $name on ARM64"
    run_test "$name" || failed+=("$name")
  done
  [ ${#failed[@]} = 0 ] || { echo "Failed on ARM64: ${failed[*]}" >&2; exit 1; }
}

step_release() {
  step_build skein-server
  in_chroot DEB_HOST_ARCH=arm64 scripts/release.sh "$build" build/dist-arm64
  SKEIN_DIST=build/dist-arm64 /usr/bin/python3 -B tests/integration/packaging/release_test.py Arm64
}

step_kernels() {
  local gtest=/usr/src/googletest/googletest
  local -a compile=(aarch64-linux-gnu-g++ -std=c++23 -Iinclude)
  mkdir -p "$build"
  "${compile[@]}" -O2 -Wall -Wextra -Wshadow -Werror -c src/keyspace/values/vector_kernels.cc -o "$build/kernels.o"
  "${compile[@]}" -static -I$gtest -I$gtest/include $gtest/src/gtest{-all,_main}.cc \
    tests/unit/keyspace/values/vector_kernels_test.cc "$build/kernels.o" -o "$build/kernels_test"
  qemu-aarch64 "$build/kernels_test"
}

[ "${1:-}" = kernels ] || [ "$(id -u)" = 0 ] || { echo "$0 needs root, because it works in a chroot." >&2; exit 1; }
case ${1:-} in
  "") for step in prepare build test release; do "step_$step"; done ;;
  prepare | build | test | release | kernels) "step_$1" "${@:2}" ;;
  exec) in_chroot "${@:2}" ;;
  *) echo "usage: $0 [prepare | build [TARGET...] | test [NAME...] | release | exec COMMAND... | kernels]" >&2; exit 2 ;;
esac
