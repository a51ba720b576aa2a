#!/bin/sh
# Runs before and after Helm applies a revision. The APPLIED_ variables describe the revision that Kubernetes has now.
set -eu
pods() { seq -s , -f "$NAME-%g.$DOMAIN:6379" "$1" $(($2 - 1)); }

if [ "${APPLIED_PODS:-0}" -gt "$PODS" ]; then
  set -- --remove "$(pods "$PODS" "$APPLIED_PODS")" "$@"
elif [ "${APPLIED_REVISION:-}" != "$REVISION" ]; then
  # This revision may repair a broken cluster, so it must not wait for the pods, unless `kubectl scale` has added some.
  if [ "${APPLIED_PODS:-0}" -lt "$PODS" ] || ! getent hosts "$NAME-$PODS.$DOMAIN"; then
    echo "This revision removes no pods"
    exit 0
  fi
fi
export REDISCLI_AUTH="${NODE_PASSWORD%% *}"
exec skein-server --resize "skein-node@$(pods 0 "$PODS")" "$SHARDS" --stall-timeout "$STALL_SECONDS" "$@"
