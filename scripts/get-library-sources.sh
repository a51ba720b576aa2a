#!/usr/bin/env bash
# Unpacks the sources of installed Debian packages, in the installed versions and with Debian's patches, into
# DIRECTORY/PACKAGE. It uses the system's mirrors with a private apt state, so it needs neither root nor deb-src lines.
#
#   scripts/get-library-sources.sh DIRECTORY PACKAGE...
set -euo pipefail
[ $# -ge 2 ] || { echo "usage: $0 DIRECTORY PACKAGE..." >&2; exit 2; }
mkdir -p "$1"
cd "$1"
state=$(mktemp -d)
trap 'rm -rf "$state"' EXIT

quietly() { "$@" >"$state/log" 2>&1 || { cat "$state/log" >&2; false; }; }

run_apt() {
  quietly env --chdir="$state" apt-get -qq -o Dir::Etc::SourceList="$state/sources.list" -o Dir::Etc::SourceParts=- \
    -o Dir::State::Lists="$state/lists" -o Dir::Cache="$state" "$@"
}

fetch_index() {
  # shellcheck disable=SC2016  # apt expands these.
  apt-get indextargets --format 'deb-src [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $(REPO_URI) $(RELEASE) main' \
    'Origin: Debian' | sort -u >"$state/sources.list"
  [ -s "$state/sources.list" ] || { echo "apt knows no Debian mirror. Run apt-get update, then try again." >&2; exit 1; }
  mkdir -p "$state/lists/partial"
  run_apt --error-on=any update
}

for package in "${@:2}"; do
  source=$(dpkg-query --show --showformat='${source:Package}=${source:Version}\n' "$package" | sort -u)
  [ "$(cat "$package/.version" 2>/dev/null)" != "$source" ] || continue
  [ -d "$state/lists" ] || fetch_index
  run_apt source --download-only "$source" ||
    { echo "Could not download the sources of $source. If Debian has replaced that version, upgrade $package." >&2; exit 1; }
  rm -rf "$package"
  # apt has verified the files. dpkg-source would also report that it lacks the maintainer's key.
  quietly dpkg-source --no-copy --extract "$state/${source%=*}"_*.dsc "$package"
  echo "$source" >"$package/.version"
done
