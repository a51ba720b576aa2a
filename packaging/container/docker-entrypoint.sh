#!/bin/sh
# Puts the server's name before options or a configuration file, and runs a server as the user skein.
set -eu
case ${1:--} in
  -* | *.conf) set -- skein-server "$@" ;;
esac

# Other images take their password from these variables. Many compose files also pass one to --requirepass themselves.
warn_of_ignored_password() {
  [ -z "${SKEIN_PASSWORD:-}${SKEIN_PASSWORD_FILE:-}" ] || return 0
  case " $* " in *" --requirepass "[!\ ]*) return 0 ;; esac
  for name in ${REDIS_PASSWORD:+REDIS_PASSWORD} ${REDIS_PASSWORD_FILE:+REDIS_PASSWORD_FILE} \
    ${VALKEY_PASSWORD:+VALKEY_PASSWORD} ${VALKEY_PASSWORD_FILE:+VALKEY_PASSWORD_FILE}; do
    rule='********************************************************************************'
    printf '%s\n' "$rule" "WARNING: $name is set, but Skein IGNORES it. Set SKEIN_${name#*_} instead." \
      "Unless its configuration sets one, this server has NO PASSWORD," "and anyone who can reach its port has full access." "$rule" >&2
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
    warn_of_ignored_password "$@"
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
