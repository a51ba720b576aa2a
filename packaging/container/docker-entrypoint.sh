#!/bin/sh
# Puts the server's name before options or a configuration file, and runs a server as the user skein.
set -eu
case ${1:--} in
  -* | *.conf) set -- skein-server "$@" ;;
esac

case ${1##*/} in
  skein-server | skein-sentinel | redis-server | redis-sentinel)
    umask 077
    if [ "$(id -u)" = 0 ]; then
      # A folder that Docker makes for a volume belongs to root. No other working folder is touched.
      [ "$PWD" != /data ] || find . ! -user skein -exec chown --no-dereference skein:skein {} + ||
        echo "Could not chown all of /data to the user skein, so the server may be unable to save. Check the volume's permissions" >&2
      exec setpriv --reuid skein --regid skein --clear-groups --no-new-privs "$@"
    fi
    ;;
esac
exec "$@"
