#!/usr/bin/env bash
# Installs the Debian packages that Skein needs and that are missing or too old. That takes root or sudo, and neither
# starts nor enables Redis. On a system without apt, the script only lists the packages, and the build reports what is
# missing. It checks the toolchain first, but never installs it.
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

# Columns: level, Debian package and minimum version. Most minimums are Debian 12's versions, the oldest that Skein is
# tested with.
dependencies='
build    binutils            -
build    libc6-dev           2.34
build    ninja-build         1.10
build    libasio-dev         1.20
build    libboost-dev        1.74
build    libcli11-dev        2.1
build    libfmt-dev          9.1
build    libspdlog-dev       1.10
build    libjemalloc-dev     5.3
build    liblzf-dev          -
build    libssl-dev          3.0
build    liburing-dev        2.3
build    libsimdjson-dev     3.0
build    libre2-dev          -
build    libcbor-dev         0.8
build    libxxhash-dev       0.8
build    nlohmann-json3-dev  3.11
build    liblua5.1-0-dev     5.1.5
build    redis-tools         -
package  debhelper           13
test     libgtest-dev        1.12
test     libgmock-dev        1.12
test     python3             3.11
test     python3-redis       4.3
test     redis-server        7.0
test     redis-sentinel      7.0
test     openssl             -
test     procps              -
test     iproute2            -
test     util-linux          -
all      ccache              -
all      clang-22            22
all      clang-format-22     22
all      clang-tidy-22       22
all      libclang-rt-22-dev  -
all      e2fsprogs           -
all      git                 -
all      iptables            -
all      lintian             -
all      mypy                1.0
all      pyflakes3           -
all      shellcheck          -
all      python3-yaml        -
all      tcl                 -
all      tcl-tls             -
'
redis_services=(redis-server redis-sentinel)

# Prints the first version number in a text, without Debian's epoch. Fails if there is none.
version_in() { [[ $1 =~ ([0-9]+:)?([0-9]+(\.[0-9]+)*) ]] && echo "${BASH_REMATCH[2]}"; }

# Arguments: a package and a version of it.
is_recent() { [ "${minimum[$1]}" = - ] || printf '%s\n' "${minimum[$1]}" "$2" | sort --version-sort --check=quiet; }

installed_version() {
  version_in "$(dpkg-query --show --showformat='${db:Status-Status} ${Version}\n' "$1" 2>/dev/null | grep '^installed ')"
}

# Sets `missing` to the packages that are absent or too old, and `problem` to the reason for each.
find_missing() {
  local package version
  missing=()
  for package in "${packages[@]}"; do
    version=$(installed_version "$package") && is_recent "$package" "$version" && continue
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
  echo "Put them on the PATH, or name the compiler in CXX. docs/guide/install.md#the-toolchain explains how to get them."
  echo "To run Skein without building it, use the release tarball (see docs/guide/install.md)."
  exit 1
} >&2

# Argument: the reason why this script does not install what is missing.
fail_with_list() {
  local package
  echo "These packages are missing or too old:"
  for package in "${missing[@]}"; do print_requirement "$package"; done
  echo "$1"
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
declare -A minimum version_command problem
while read -r needed_for tool version method; do
  is_needed "$needed_for" || continue
  tools+=("$tool")
  minimum[$tool]=$version
  version_command[$tool]=$method
done <<<"$toolchain"
while read -r needed_for package version; do
  is_needed "$needed_for" || continue
  packages+=("$package")
  minimum[$package]=$version
done <<<"$dependencies"

if $list_only; then
  for name in "${tools[@]}" "${packages[@]}"; do print_requirement "$name"; done
  exit
fi

require_toolchain
if command -v apt-get >/dev/null && command -v dpkg-query >/dev/null; then
  find_missing
  [ ${#missing[@]} = 0 ] || install_missing
else
  echo "This system has no apt, so nothing was checked or installed. Skein needs the equivalents of these Debian packages:"
  for name in "${packages[@]}"; do print_requirement "$name"; done
  echo "docs/guide/install.md#the-toolchain has the steps for other distributions."
fi
