#!/bin/sh
# Runs before and after Helm applies a revision. The APPLIED_ variables describe the revision that Kubernetes has now.
set -eu
if [ -z "${APPLIED_PODS:-}" ]; then
  getent hosts "$DOMAIN" || { echo "Nothing is installed yet"; exit 0; }
  APPLIED_PODS=$PODS APPLIED_REVISION=$REVISION  # The ConfigMap was deleted.
fi
export REDISCLI_AUTH="${NODE_PASSWORD%% *}"
pods() { seq -s , -f "$NAME-%g.$DOMAIN:6379" "$1" $(($2 - 1)); }
# There can be more pods than the ConfigMap says, after `kubectl scale` or a rejected StatefulSet.
has_extra_pods() {
  getent hosts "$NAME-$PODS.$DOMAIN" || return
  # Before new pods are added, a cached answer about a removed pod would make the job wait for them, so let it expire.
  [ "$APPLIED_PODS" = "$PODS" ] || { sleep 45 && getent hosts "$NAME-$PODS.$DOMAIN"; }
}

if [ "$APPLIED_PODS" -gt "$PODS" ]; then
  set -- --remove "$(pods "$PODS" "$APPLIED_PODS")" "$@"
elif [ "$APPLIED_REVISION" != "$REVISION" ] && ! has_extra_pods; then
  # An abandoned resize leaves unready pods, which would block the rollout, so try to undo it.
  # A failure is ignored, because this revision may be the fix for a broken cluster.
  if [ "$APPLIED_PODS" -lt "$PODS" ] && getent hosts "$NAME-$((PODS - 1)).$DOMAIN"; then
    APPLIED_PODS=$PODS APPLIED_SHARDS=$SHARDS  # The pods still exist, because Kubernetes rejected the smaller StatefulSet.
  fi
  skein-server --resize "skein-node@$(pods 0 "$APPLIED_PODS")" "$APPLIED_SHARDS" --stall-timeout 15 "$@" ||
    echo "Continuing, because this revision removes no pods"
  exit 0
elif [ -n "${PRESYNC:-}" ] && [ "$APPLIED_REVISION" = "$REVISION" ] && ! has_extra_pods; then
  echo "Nothing to do before this sync, which removes no pods and may bring missing ones back"
  exit 0
fi
exec skein-server --resize "skein-node@$(pods 0 "$PODS")" "$SHARDS" --stall-timeout "$STALL_SECONDS" "$@"
