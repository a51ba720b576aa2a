#!/usr/bin/env bash
# Starts a cluster from a checkout or the release tarball: three primaries and their replicas on
# 127.0.0.1:7000-7005, their files in ./quickstart. A new cluster has the default replication settings,
# and replies as Redis 7.4 does, with JSON and Bloom filters enabled.
# If this directory is read-only, the files are in skein-quickstart-<user ID> under $TMPDIR or /tmp.
# Each node serves the dashboard and its metrics on its port + 20000.
#
#   scripts/quickstart.sh              builds the server if needed, and starts the nodes that are not running
#   scripts/quickstart.sh --port 7300  the same on 127.0.0.1:7300-7305
#   scripts/quickstart.sh --cluster-settings   also enables CLUSTER APPLY, with a generated cluster-secret
#   scripts/quickstart.sh group        a replica group instead: nodes on 7000-7002, discovery on 7003-7005
#   scripts/quickstart.sh stop         stops the servers and removes ./quickstart
set -euo pipefail
root=$(cd "$(dirname "$0")/.." && pwd)
folder=$root/quickstart
if [ ! -w "$root" ] && [ ! -w "$folder" ]; then
  folder=$(realpath "${TMPDIR:-/tmp}")/skein-quickstart-$UID
  if [ -L "$folder" ] || { [ -e "$folder" ] && [ ! -O "$folder" ]; }; then
    echo "$folder is a link or belongs to another user. Set TMPDIR to a directory of your own." >&2
    exit 1
  fi
  [ -d "$folder" ] || needs_private_folder=yes
fi
# These files record the settings with which the nodes were created. Where one is missing, the
# server's defaults apply.
settings_file=$folder/production.conf
version_file=$folder/redis-compat-version
modules_file=$folder/builtin-modules
secret_file=$folder/cluster-secret
group_marker=$folder/group
server=$root/build/release/bin/skein-server
prebuilt_server=$root/bin/skein-server
host=127.0.0.1
kind=cluster
[ ! -e "$group_marker" ] || kind=group
# Where they were put the last time, if they have not been stopped since.
# shellcheck disable=SC2012  # the names are numbers
mapfile -t ports < <(cd "$folder" 2>/dev/null && ls -d [0-9]* 2>/dev/null | sort -n)

usage() {
  echo "usage: $0 [--port <first of six ports>] [--cluster-settings] [group | stop]" >&2
  exit 2
}

# Each node has a bus port too, 10000 above its own.
choose_ports() {
  local first=$1
  { [[ $first =~ ^[1-9][0-9]{0,4}$ ]] && ((first + nodes - 1 + 10000 <= 65535)); } || {
    echo "--port $first: expected a number from 1 to $((65536 - 10000 - nodes)), because each node also uses its port + 10000" >&2
    exit 2
  }
  if [ ${#ports[@]} -gt 0 ] && [ "${ports[0]}" != "$first" ]; then
    echo "$folder has a $kind on ports ${ports[0]} to ${ports[-1]}. Run scripts/quickstart.sh stop first." >&2
    exit 1
  fi
  mapfile -t ports < <(seq "$first" $((first + nodes - 1)))
}

# The pid of our server for this port, when it runs. A pid file may outlive its process and
# the number may be another's by now, so the process title has to name the port.
pid_of() {
  local pid
  pid=$(cat "$folder/$1/server.pid" 2>/dev/null) || return 1
  tr '\0' ' ' 2>/dev/null <"/proc/$pid/cmdline" | grep -q "skein-server $host:$1 " || return 1
  echo "$pid"
}

# The next three functions are a minimal client, because the tarball has no redis-cli.
send_command() {
  local argument
  printf '*%s\r\n' $#
  for argument; do printf '$%s\r\n%s\r\n' ${#argument} "$argument"; done
}

# Reads one reply, and prints each string in it on a new line.
print_reply() {
  local line value count
  IFS= read -r -t 10 line || return 1
  line=${line%$'\r'}
  if [[ $line =~ ^\*([0-9]+)$ ]]; then
    for ((count = BASH_REMATCH[1]; count > 0; --count)); do print_reply || return 1; done
  elif [[ $line =~ ^\$([0-9]+)$ ]]; then
    read -r -t 10 -N $((BASH_REMATCH[1] + 2)) value || return 1
    value=${value%$'\r\n'}
    printf '%s\n' "${value%$'\n'}"
  else
    printf '%s\n' "${line:1}"
  fi
}

# ask PORT ARGUMENT...: prints the reply to a command. Like redis-cli, it takes the password from REDISCLI_AUTH.
ask() (
  LC_ALL=C  # Lengths are in bytes.
  exec 3<>"/dev/tcp/$host/$1" || exit
  [ -z "${REDISCLI_AUTH:-}" ] || { send_command auth "$REDISCLI_AUTH" >&3 && print_reply <&3 >/dev/null; } || exit
  send_command "${@:2}" >&3 && print_reply <&3
) 2>/dev/null

is_in_use() { (: <>"/dev/tcp/$host/$1") 2>/dev/null; }

# Tries a command for up to 30 seconds.
await() {
  local tries
  for ((tries = 0; tries < 150; ++tries)); do
    "$@" && return
    sleep 0.2
  done
  return 1
}

stop_all() {
  local port pid
  [ -e "$folder" ] || { echo "There is nothing to stop: $folder does not exist."; return; }
  for port in "${ports[@]}"; do
    pid=$(pid_of "$port") || continue
    kill "$pid"
    await eval "! pid_of $port >/dev/null" || { echo "$host:$port (pid $pid) did not stop; see $folder/$port/server.log" >&2; exit 1; }
  done
  rm -rf "$folder"
  echo "Stopped the $kind and removed $folder."
}

build_server() {
  "$root/scripts/install-deps.sh" build
  cd "$root"
  # Without the tests, which need more than a build does; scripts/test.sh adds them.
  [ -f build/release/build.ninja ] || cmake --preset release -DSKEIN_TESTS=OFF >/dev/null
  [ -x build/release/bin/skein-server ] ||
    echo "Building skein-server. The largest parts come first, and each of them takes a minute or two."
  NINJA_STATUS=${NINJA_STATUS:-'[%f/%t, %e s] '} cmake --build --preset release --target skein-server
}

start_one() {
  local port=$1 options=()
  pid_of "$port" >/dev/null && return
  mkdir -p "$folder/$port"
  # The nodes listen on loopback without a password, so their bus needs no secret either.
  [ ! -e "$settings_file" ] || options=(--include "$settings_file" --cluster-bus-port-protected-mode no)
  [ ! -s "$version_file" ] || options+=(--redis-compat-version "$(cat "$version_file")")
  [ ! -s "$modules_file" ] || options+=(--builtin-modules "$(cat "$modules_file")")
  [ ! -s "$secret_file" ] || options+=(--cluster-settings yes --cluster-secret-file "$secret_file")
  if [ "$kind" = group ]; then
    options+=(--group-name mymaster --group-discovery-port $((port + nodes)))
  else
    options+=(--cluster-enabled yes)
  fi
  # The cluster starts without a dashboard if that port is out of range or in use.
  local http_port=$((port + 20000))
  if ((http_port <= 65535)) && ! is_in_use "$http_port"; then options+=(--metrics-port "$http_port"); fi
  "$server" --port "$port" --bind "$host" --cluster-node-timeout 5000 --repl-diskless-sync-delay 0 --daemonize yes \
    --cluster-seeds "${ports[@]/#/$host:}" "${options[@]}" \
    --dir "$folder/$port" --pidfile "$folder/$port/server.pid" --logfile "$folder/$port/server.log"
}

check_port() {
  ! pid_of "$1" >/dev/null && is_in_use "$1" || return 0
  echo "$host:$1 is in use by another server. Stop that server first, or choose other ports with --port." >&2
  exit 1
}

# Somebody may have given a node that runs a password.
check_password() {
  pid_of "$1" >/dev/null && [[ $(ask "$1" ping) == NOAUTH* ]] || return 0
  echo "$host:$1 requires a password. Run: REDISCLI_AUTH=<password> scripts/quickstart.sh" >&2
  exit 1
}

answers() { [ "$(ask "$1" ping)" = PONG ]; }
info_says() { [[ $(ask "$1" cluster info) == *"$2"* ]]; }

# Fails if the node is a synchronous primary whose replicas are not all in sync yet.
replicas_in_sync() {
  local info
  info=$(ask "$1" info replication cluster) || return 1
  [[ $info == *role:master* ]] || return 0
  [[ $info != *sync_replication_state:pending* ]] && ! grep '^sync_node' <<<"$info" | grep -qvE 'state=(primary|in-sync)'
}

# Fails if the node is set to cluster-quorum nodes, but its shard has not switched yet.
has_its_quorum() {
  [ "$(ask "$1" config get cluster-quorum | tail -n 1)" != nodes ] || [[ $(ask "$1" info cluster) == *sync_quorum:nodes* ]]
}

# Every node knows all six, three of them as replicas, and synchronous replicas are in sync.
cluster_is_ready() {
  local port
  for port in "${ports[@]}"; do
    info_says "$port" cluster_state:ok || return 1
    [ "$(ask "$port" cluster nodes | grep -cE ' (myself,)?slave ')" = $((${#ports[@]} / 2)) ] || return 1
    replicas_in_sync "$port" || return 1
    has_its_quorum "$port" || return 1
  done
}

info_field() { ask "$1" info cluster | tr -d '\r' | sed -n "s/^$2://p"; }

# Every node votes and answers discovery, and the primary has two replicas in sync.
group_is_ready() {
  local port primary=
  for port in "${ports[@]}"; do
    [ "$(info_field "$port" group_discovery) $(info_field "$port" sync_acceptors)" = "open 3" ] || return 1
    [ "$(info_field "$port" group_role)" != primary ] || primary=$port
  done
  [ -n "$primary" ] && [ "$(info_field "$primary" sync_replicas_in_sync)" = 2 ] && replicas_in_sync "$primary"
}

show_dashboard() {
  local http_port
  http_port=$(ask "${ports[0]}" config get metrics-port | tail -n 1)
  [[ ! $http_port =~ ^[1-9][0-9]*$ ]] || printf '\nThe dashboard is at http://%s:%s/\n' "$host" "$http_port"
}

show_group() {
  local port role primary=${ports[0]}
  echo
  for port in "${ports[@]}"; do
    role=$(info_field "$port" group_role)
    [ "$role" != primary ] || primary=$port
    printf '  %-16s %s  discovery on port %s\n' "$host:$port" "$role" $((port + nodes))
  done
  show_dashboard
  cat <<EOT

Three nodes are up. Give Sentinel clients the discovery ports and the name mymaster, or connect with

  redis-cli -p $primary

and stop the nodes with  scripts/quickstart.sh stop
EOT
}

show_cluster() {
  echo
  ask "${ports[0]}" cluster nodes | sed 's/myself,//' | sort -k2 | while read -r id address flags primary _ _ _ _ slots; do
    address=${address%@*}
    if [ "$flags" = master ]; then
      printf '  %-16s primary  %s  slots %s\n' "$address" "${id:0:8}" "$slots"
    else
      printf '  %-16s replica  %s  of %s\n' "$address" "${id:0:8}" "${primary:0:8}"
    fi
  done
  show_dashboard
  cat <<EOT

Six nodes are up. Connect with

  redis-cli -c -p ${ports[0]}

and stop them with  scripts/quickstart.sh stop
EOT
}

first=
shares_settings=
while [ $# -gt 0 ]; do
  case $1 in
    --port) first=${2:-}; [ -n "$first" ] || usage; shift 2 ;;
    --port=*) first=${1#*=}; shift ;;
    --cluster-settings) shares_settings=yes; shift ;;
    start) shift ;;
    group) kind=group; shift ;;
    stop) stop_all; exit ;;
    *) usage ;;
  esac
done
existing_nodes=${#ports[@]}
nodes=6
[ "$kind" = cluster ] || nodes=3
if [ "$kind" = group ] && [ "$existing_nodes" != 0 ] && [ ! -e "$group_marker" ]; then
  echo "$folder has a cluster. Run scripts/quickstart.sh stop first, which deletes its data." >&2
  exit 1
fi
if [ -n "$shares_settings" ] && [ "$existing_nodes" != 0 ] && [ ! -s "$secret_file" ]; then
  echo "The nodes in $folder were created without --cluster-settings. Run scripts/quickstart.sh stop first, which deletes their data." >&2
  exit 1
fi
choose_ports "${first:-${ports[0]:-7000}}"
for port in "${ports[@]}"; do
  check_password "$port"
  check_port "$port"
done

if [ -e "$prebuilt_server" ] && [ ! -e "$root/CMakeLists.txt" ]; then server=$prebuilt_server; else build_server; fi

if [ "$existing_nodes" = 0 ]; then
  [ -z "${needs_private_folder:-}" ] || mkdir -m 700 "$folder"
  mkdir -p "$folder"
  if [ "$kind" = group ]; then
    install -m 644 "$root/conf/production-group.conf" "$settings_file"
    touch "$group_marker"
  fi
  echo 7.4 >"$version_file"
  echo json bloom >"$modules_file"
  [ -z "$shares_settings" ] || (umask 077 && od -An -N32 -vtx1 /dev/urandom | tr -d ' \n' >"$secret_file")
fi
for port in "${ports[@]}"; do start_one "$port"; done
for port in "${ports[@]}"; do
  await answers "$port" || { echo "$host:$port does not answer; see $folder/$port/server.log" >&2; exit 1; }
done
await "${kind}_is_ready" || {
  ask "${ports[0]}" cluster doctor >&2
  echo "The $kind did not become ready. Run scripts/quickstart.sh stop, then try again." >&2
  exit 1
}
"show_$kind"
[ "$folder" = "$root/quickstart" ] || printf '\nThe data and logs are in %s, because %s is read-only.\n' "$folder" "$root"
command -v redis-cli >/dev/null ||
  printf '\nredis-cli is not installed. Debian has it in the package redis-tools, and other Redis clients work too.\n'
