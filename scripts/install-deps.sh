#!/usr/bin/env bash
# Makes sure that Skein's dependencies are present. Anything that is already installed in a sufficient version is used.
# With apt and root or sudo, the script installs the rest, and neither starts nor enables Redis. Otherwise it lists
# everything that is missing or too old, and fails. It checks the toolchain first, but never installs it.
#
#   scripts/install-deps.sh build         to build the server, plus redis-cli
#   scripts/install-deps.sh package       the same, and to make Debian packages
#   scripts/install-deps.sh test          to build and to run the quick scripts/test.sh
#   scripts/install-deps.sh [all]         for all tests and linters
#   scripts/install-deps.sh --list LEVEL  only prints the level's tools, Debian packages and minimum versions
set -euo pipefail

# Columns: level, tool, minimum version, and the command that prints its version. Debian 12's are too old.
toolchain="
build    GCC      16   ${CXX:-c++} -dumpversion
build    CMake    4.4  cmake --version
all      Node.js  26   node --version
all      npm      -    npm --version
"

# Columns: level, Debian package, minimum version, and the probe_ function (with arguments) that finds a copy which
# dpkg does not know. Most minimums are Debian 12's versions, the oldest that Skein is tested with.
dependencies='
build    binutils            -      command ar
build    libc6-dev           2.34   glibc
build    ninja-build         1.10   version ninja
build    libasio-dev         1.20   library asio asio/version.hpp
build    libboost-dev        1.74   library boost boost/beast/version.hpp
build    libcli11-dev        2.1    library CLI11 CLI/Version.hpp
build    libfmt-dev          9.1    library fmt fmt/core.h
build    libspdlog-dev       1.10   library spdlog spdlog/version.h
build    libjemalloc-dev     5.3    library jemalloc jemalloc/jemalloc.h
build    liblzf-dev          -      library liblzf liblzf/lzf.h lzf.h
build    libssl-dev          3.0    library openssl openssl/core_names.h
build    liburing-dev        2.3    library liburing liburing.h
build    libsimdjson-dev     3.0    library simdjson simdjson.h
build    libre2-dev          -      library re2 re2/re2.h
build    libcbor-dev         0.8    library libcbor cbor.h
build    libxxhash-dev       0.8    library libxxhash xxhash.h
build    nlohmann-json3-dev  3.11   library nlohmann_json nlohmann/json_fwd.hpp
build    liblua5.1-0-dev     5.1.5  lua
build    redis-tools         -      command redis-cli
package  debhelper           13     none
test     libgtest-dev        1.12   library gtest gtest/gtest.h
test     libgmock-dev        1.12   library gmock gmock/gmock.h
test     python3             3.11   version /usr/bin/python3
test     python3-redis       4.3    python redis
test     redis-server        7.0    version redis-server
test     redis-sentinel      7.0    version redis-sentinel
test     openssl             -      command openssl
test     procps              -      command pgrep
test     iproute2            -      command ip
test     util-linux          -      command unshare
all      ccache              -      command ccache
all      clang-22            22     version clang++-22
all      clang-format-22     22     version clang-format-22
all      clang-tidy-22       22     version clang-tidy-22
all      libclang-rt-22-dev  -      none
all      e2fsprogs           -      command mkfs.ext4
all      git                 -      command git
all      iptables            -      command iptables
all      lintian             -      command lintian
all      mypy                1.0    version mypy
all      pyflakes3           -      command pyflakes3
all      shellcheck          -      command shellcheck
all      python3-yaml        -      python yaml
all      tcl                 -      command tclsh
all      tcl-tls             -      none
'
redis_services=(redis-server redis-sentinel)
read -ra compiler <<<"${CXX:-c++}"

# A probe fails if the dependency is absent. It prints the version if it can determine one.
probe_none() { false; }
probe_command() { command -v "$1" >/dev/null; }
probe_version() { "$1" --version; }
probe_glibc() { getconf GNU_LIBC_VERSION && has_header execinfo.h; }
probe_python() { /usr/bin/python3 -c "import $1; print($1.__version__)"; }

has_header() { "${compiler[@]}" -std=c++23 -E -x c++ -include "$1" /dev/null >/dev/null; }

# Arguments: the pkg-config name, then headers to try if pkg-config does not know the library.
probe_library() {
  local header
  pkg-config --modversion "$1" && return
  for header in "${@:2}"; do has_header "$header" && return; done
  return 1
}

# See cmake/SkeinLibraries.cmake for why an ordinary Lua library is not enough.
probe_lua() {
  if [ -n "${SKEIN_LUA_SOURCE:-}" ]; then
    grep 'define LUA_RELEASE' "$SKEIN_LUA_SOURCE/src/lua.h"
  else
    [[ $("${compiler[@]}" -print-file-name=liblua5.1-c++.a) == /* ]]
  fi
}

# Prints the first version number in a text, without Debian's epoch. Fails if there is none.
version_in() { [[ $1 =~ ([0-9]+:)?([0-9]+(\.[0-9]+)*) ]] && echo "${BASH_REMATCH[2]}"; }

# Arguments: a package and a version of it.
is_recent() { [ "${minimum[$1]}" = - ] || printf '%s\n' "${minimum[$1]}" "$2" | sort --version-sort --check=quiet; }

installed_version() {
  version_in "$(dpkg-query --show --showformat='${db:Status-Status} ${Version}\n' "$1" 2>/dev/null | grep '^installed ')"
}

# Sets `missing` to the packages that are absent or too old, and `problem` to the reason for each.
find_missing() {
  local package version output
  local -a call
  missing=()
  for package in "${packages[@]}"; do
    version=$(installed_version "$package") && is_recent "$package" "$version" && continue
    read -ra call <<<"probe_${probe[$package]}"
    if output=$("${call[@]}" 2>/dev/null); then
      # A copy of unknown version is accepted, unless dpkg has just reported an old one.
      version=$(version_in "$output" || echo "$version")
      if [ -z "$version" ] || is_recent "$package" "$version"; then continue; fi
    fi
    missing+=("$package")
    problem[$package]="not found"
    [ -z "$version" ] || problem[$package]="found $version"
  done
}

print_requirement() {
  local wanted="${minimum[$1]} or later"
  [ "${minimum[$1]}" != - ] || wanted="any version"
  printf '  %-20s %-15s %s\n' "$1" "$wanted" "${problem[$1]:-}"
}

require_toolchain() {
  local tool version
  local -a call unusable=()
  for tool in "${tools[@]}"; do
    read -ra call <<<"${version_command[$tool]}"
    version=$(version_in "$("${call[@]}" 2>/dev/null)") && is_recent "$tool" "$version" && continue
    unusable+=("$tool")
    problem[$tool]="not found"
    [ -z "$version" ] || problem[$tool]="found $version"
  done
  [ ${#unusable[@]} != 0 ] || return 0
  echo "These tools are missing or too old, so nothing was installed:"
  for tool in "${unusable[@]}"; do print_requirement "$tool"; done
  echo "Put them on the PATH, or name the compiler in CXX. docs/internals/building.md explains how to get them."
  echo "To run Skein without building it, use the release tarball (see docs/guide/install.md)."
  exit 1
} >&2

# Argument: the reason why this script does not install what is missing.
fail_with_list() {
  local package
  echo "These dependencies are missing or too old (the names are Debian's):"
  for package in "${missing[@]}"; do print_requirement "$package"; done
  echo "$1"
  if [[ ${missing[*]} == *liblua* ]]; then
    echo "Only Debian and its derivatives ship Lua as a static C++ library. On other systems, unpack Lua's sources"
    echo "and export SKEIN_LUA_SOURCE=/path/to/lua-${minimum[liblua5.1-0-dev]}."
  fi
  echo "Install them and try again, or build the container image, which needs none of them (see docs/guide/install.md):"
  echo "  docker build -f packaging/container/Dockerfile -t skein ."
  exit 1
} >&2

as_root() {
  if [ "$(id -u)" = 0 ]; then "$@"; else sudo "$@"; fi
}

run_apt() {
  local output
  output=$(as_root env DEBIAN_FRONTEND=noninteractive apt-get -qq -y -o DPkg::Lock::Timeout=120 "$@" 2>&1) && return
  tail -n 40 <<<"$output" >&2
  fail_with_list "apt-get $1 failed with the error above."
}

require_recent_candidates() {
  local package version available=true
  for package in "${missing[@]}"; do
    version=$(version_in "$(LC_ALL=C apt-cache policy "$package" | grep Candidate:)") && is_recent "$package" "$version" && continue
    problem[$package]+="; apt offers ${version:-no version}"
    available=false
  done
  $available || fail_with_list "Nothing was installed, because apt cannot provide all of them."
}

# Debian's Redis packages must all have the same version, so installing one can upgrade another that is in use.
# Refuses to do that, and sets `new_services` to the services that apt is about to add.
plan_redis_services() {
  local plan service
  plan=$(apt-get --simulate install --no-install-recommends "${missing[@]}" 2>&1) || true
  new_services=()
  for service in "${redis_services[@]}"; do
    grep -q "^Inst $service " <<<"$plan" || continue
    if installed_version "$service" >/dev/null; then
      fail_with_list "Nothing was installed, because apt would also upgrade your $service. To accept that: apt-get install ${missing[*]}"
    fi
    new_services+=("$service")
  done
}

# Redis's packages start and enable servers on ports 6379 and 26379, which Skein's units need. A policy-rc.d that exits
# with 101 prevents the start, but not the enabling. An existing policy is the administrator's and is left alone.
policy=/usr/sbin/policy-rc.d
created_policy=false
forbid_service_starts() {
  [ ! -e "$policy" ] || return 0
  created_policy=true
  as_root tee "$policy" >/dev/null <<<$'#!/bin/sh\nexit 101'
  as_root chmod 755 "$policy"
}

finish_install() {
  local service
  if $created_policy; then as_root rm -f "$policy"; fi
  for service in "${new_services[@]}"; do
    # This disables both the systemd unit and the init script.
    if installed_version "$service" >/dev/null; then as_root update-rc.d "$service" disable; fi
  done
}

install_missing() {
  { probe_command apt-get && probe_command dpkg-query; } || fail_with_list "This script can install packages only with apt."
  as_root true 2>/dev/null || fail_with_list "Installing them needs root or sudo: apt-get install ${missing[*]}"
  run_apt update
  require_recent_candidates
  plan_redis_services
  echo "Installing: ${missing[*]}"
  trap finish_install EXIT
  forbid_service_starts
  run_apt install --no-install-recommends --no-remove "${missing[@]}"
}

list_only=false
if [ "${1:-}" = --list ]; then list_only=true; shift; fi
level=${*:-all}
[[ $level =~ ^(build|package|test|all)$ ]] || { echo "usage: $0 [--list] [build|package|test|all]" >&2; exit 2; }

is_needed() { [[ -n $1 && ($1 == build || $1 == "$level" || $level == all) ]]; }

tools=()
packages=()
declare -A minimum version_command probe problem
while read -r needed_for tool version method; do
  is_needed "$needed_for" || continue
  tools+=("$tool")
  minimum[$tool]=$version
  version_command[$tool]=$method
done <<<"$toolchain"
while read -r needed_for package version method; do
  is_needed "$needed_for" || continue
  packages+=("$package")
  minimum[$package]=$version
  probe[$package]=$method
done <<<"$dependencies"

if $list_only; then
  for name in "${tools[@]}" "${packages[@]}"; do print_requirement "$name"; done
else
  require_toolchain
  find_missing
  [ ${#missing[@]} = 0 ] || install_missing
fi
