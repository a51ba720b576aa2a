#!/usr/bin/env bash
# Gets the versions of Redis and Valkey that tests/integration/families runs Skein beside, each into a folder of its own
# below $SKEIN_FAMILIES (build/families), and names those that it could not get. Nothing is installed elsewhere.
#
#   scripts/get-families.sh [NAME...]    only these versions, such as valkey-8.1; fails if one is missing
#
# Most are conda-forge's builds, and need micromamba on the PATH. Redis 8.0 and Valkey 8.1 are Debian 13's, from the
# mirror that apt is configured with.
set -euo pipefail
root=$(cd "$(dirname "$0")/.." && pwd)
folder=$(realpath -m "${SKEIN_FAMILIES:-$root/build/families}")
mkdir -p "$folder"

# Each takes the family, its version and the folder.
from_conda_forge() {
  command -v micromamba >/dev/null || { echo "micromamba is not on the PATH"; return 1; }
  micromamba create -y -p "$3" -c conda-forge "$1-server=$2"
}

# With all the libraries that it needs, and started by the loader that came with them: this machine's may be older.
from_debian_13() {
  local state=$3/apt mirror package loader tool
  # shellcheck disable=SC2016  # apt's own variable
  mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | sed -n 1p)
  # Without package lists, as in many container images, apt does not know the labels.
  # shellcheck disable=SC2016
  [ -n "$mirror" ] || mirror=$(apt-get indextargets --no-release-info --format '$(REPO_URI)' 'Component: main' | grep '/debian/$' | sed -n 1p) || true
  [ -n "$mirror" ] || { echo "apt knows no mirror of Debian"; return 1; }
  mkdir -p "$state/lists/partial" "$state/archives/partial" "$3/bin"
  : >"$state/status"
  echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror trixie main" >"$state/sources.list"
  local -a apt=(apt-get -qq -o Acquire::Languages=none -o "Dir::Etc::SourceList=$state/sources.list" -o Dir::Etc::SourceParts=-
    -o "Dir::State::Lists=$state/lists" -o "Dir::State::status=$state/status" -o "Dir::Cache=$state")
  "${apt[@]}" update --error-on=any
  "${apt[@]}" install -y --download-only --no-install-recommends "$1-tools" "$1-server"
  for package in "$state"/archives/*.deb; do dpkg-deb -x "$package" "$3/root"; done
  rm -r "$state"
  loader=$(find "$3/root/usr/lib" -type f -name 'ld-linux*' -print -quit)
  for tool in server cli benchmark check-rdb check-aof; do
    printf '#!/usr/bin/env bash\nexec %q --library-path %q %q "$@"\n' \
      "$loader" "${loader%/*}" "$3/root/usr/bin/$1-$tool" >"$3/bin/$1-$tool"
    chmod +x "$3/bin/$1-$tool"
  done
}

runs() { [[ $("$folder/$1-$2/bin/$1-server" --version 2>/dev/null) == *" v=$2."* ]]; }

wanted=("$@")
missing=()
get() {
  local name=$1-$2 log=$folder/$1-$2.log
  [[ " ${wanted[*]:-$name} " == *" $name "* ]] || return 0
  if ! runs "$1" "$2"; then
    rm -rf "${folder:?}/$name"
    # Not behind ||, where bash would go on after a failed command.
    set +e
    (set -e; "$3" "$1" "$2" "$folder/$name") >"$log" 2>&1
    set -e
  fi
  if runs "$1" "$2"; then
    echo "$name: $("$folder/$name/bin/$1-server" --version)"
  else
    rm -rf "${folder:?}/$name"
    echo "$name: NOT TO BE HAD, see $log: $(tail -n 1 "$log")"
    missing+=("$name")
  fi
}

for version in 6.2 7.2 7.4 8.6 8.8; do get redis $version from_conda_forge; done
for version in 9.0 9.1; do get valkey $version from_conda_forge; done
get redis 8.0 from_debian_13
get valkey 8.1 from_debian_13
[ ${#missing[@]} = 0 ] || echo "Not tested, as they could not be had: ${missing[*]}"
for name in "$@"; do
  runs "${name%-*}" "${name##*-}" || { echo "Could not get $name." >&2; exit 1; }
done
