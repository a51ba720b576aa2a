#!/bin/sh
# Puts the server's name before options or a configuration file, and runs a server as the user skein.
set -eu
case ${1:--} in
  -* | *.conf) set -- skein-server "$@" ;;
esac

# Other images take their password from these variables, and charts set them to "" or "null" for none. Those images
# require no password from a Sentinel's clients. Many compose files pass the variable to --requirepass themselves.
adopt_password_variable() {
  [ -z "${SKEIN_PASSWORD+set}${SKEIN_PASSWORD_FILE+set}" ] || return 0
  case ${1##*/} in *-sentinel) return 0 ;; esac
  case " $* " in *" --sentinel "* | *" --requirepass "[!\ ]*) return 0 ;; esac
  for variable in "REDIS_PASSWORD_FILE=${REDIS_PASSWORD_FILE:-}" "VALKEY_PASSWORD_FILE=${VALKEY_PASSWORD_FILE:-}" \
    "REDIS_PASSWORD=${REDIS_PASSWORD:-}" "VALKEY_PASSWORD=${VALKEY_PASSWORD:-}"; do
    case ${variable#*=} in '' | null) continue ;; esac
    export "SKEIN_${variable#*_}"
    variable=${variable%%=*}
    echo "Using $variable as SKEIN_${variable#*_}. Unset it if clients do not send this password" >&2
    return 0
  done
}

# Compose mounts a secret with the owner and mode that it has on the host, so only root may be able to read it.
read_password_as_root() {
  if [ -z "${SKEIN_PASSWORD:-}" ] && [ -f "${SKEIN_PASSWORD_FILE:-}" ] &&
    ! setpriv --reuid skein --regid skein --clear-groups test -r "$SKEIN_PASSWORD_FILE"; then
    SKEIN_PASSWORD=$(LC_ALL=C sed -z 's/[\r\n]*$//' <"$SKEIN_PASSWORD_FILE")
    export SKEIN_PASSWORD
    unset SKEIN_PASSWORD_FILE
  fi
}

case ${1##*/} in
  skein-server | skein-sentinel | redis-server | redis-sentinel)
    umask 077
    adopt_password_variable "$@"
    if [ "$(id -u)" = 0 ]; then
      read_password_as_root
      # A folder that Docker makes for a volume belongs to root. No other working folder is touched.
      [ "$PWD" != /data ] || find . ! -user skein -exec chown --no-dereference skein:skein {} + ||
        echo "Could not chown all of /data to the user skein, so the server may be unable to save. Check the volume's permissions" >&2
      exec setpriv --reuid skein --regid skein --clear-groups --no-new-privs "$@"
    fi
    ;;
esac
exec "$@"
