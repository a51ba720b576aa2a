#!/bin/sh
# Turns the mounted Secrets into configuration lines and starts the server, so that no password is on its command line.
set -euf
cd /etc/skein

read_key() {
  grep -q . "$1" || { echo "The Secret at $PWD/${1%/*} needs a value for the key ${1#*/}" >&2; exit 1; }
  cat "$1"
}
add() { SKEIN_DEFAULTS=$(printf '%s\n%s' "${SKEIN_DEFAULTS:-}" "$1"); }
hashes() { for each; do printf ' #%.64s' "$(printf %s "$each" | sha256sum)"; done; }
quoted() { printf '"%s"' "$(printf %s "$1" | od -An -v -tx1 | tr -d '\n' | sed 's/ /\\x/g')"; }

if [ -d auth ]; then
  password=$(read_key "auth/${PASSWORD_KEY:-password}")
  additional=$(cat auth/additional-password 2>/dev/null || true)
  add "user default on$(hashes "$password" ${additional:+"$additional"}) ~* &* +@all"
fi

# The nodes have their own user, so they still sync while their client passwords differ.
# Both keys may have two words during a rotation. A node sends the first and accepts either.
node_passwords=$(read_key internal/node-password)
cluster_secrets=$(read_key internal/cluster-secret)
add "user skein-node on$(hashes "${node_passwords%% *}" "${node_passwords##* }") ~* &* +@all"
add "masteruser skein-node"
add "masterauth $(quoted "${node_passwords%% *}")"
add "cluster-secret $(quoted "$cluster_secrets")"

metrics_user=$(read_key internal/metrics-user)
metrics_password=$(read_key internal/metrics-password)
add "user $(quoted "$metrics_user") on$(hashes "$metrics_password") +info"

[ ! -d config ] || find config -mindepth 1 -maxdepth 1 ! -name '..*' ! -name '[!.]*.conf' \
  -printf 'WARNING: The key %f of configSecret is not read as configuration, because its name does not match *.conf\n' >&2
if grep -qsx single chart/mode && [ -e /data/nodes.conf ]; then
  echo "The mode is single, but this volume has a nodes.conf. If it comes from a cluster, it has only one shard's keys." \
    "Install the release with its former mode, or delete /data/nodes.conf to serve those keys" >&2
  exit 1
fi

export SKEIN_DEFAULTS
cd /data
exec docker-entrypoint.sh "$@"
