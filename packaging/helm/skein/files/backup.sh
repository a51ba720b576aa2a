#!/bin/sh
# Makes a backup, and then deletes all but the newest $KEEP. If $RESTORE is set, restores that backup instead.
set -eu
umask 007
export REDISCLI_AUTH="${NODE_PASSWORD%% *}"
[ -z "${RESTORE:-}" ] || exec skein-server --restore "skein-node@$ADDRESS" "$RESTORE" "$@"

mkdir -p "$DIRECTORY"
cd "$DIRECTORY"
exec 9>lock
flock -n 9 || { echo "Another backup is running" >&2; exit 1; }
rm -rf incomplete
skein-server --backup "skein-node@$ADDRESS" incomplete "$@"
mv -T incomplete "$(date -u +%Y-%m-%dT%H-%M-%SZ)"
sync .
list() { printf '%s\n' "$DIRECTORY"/????-??-??T??-??-??Z; }
list | head -n "-$KEEP" | xargs -r rm -r
echo "The volume has these backups:"
list
