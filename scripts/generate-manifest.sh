#!/usr/bin/env bash
# Generates packaging/kubernetes/skein.yaml from the Helm chart. With --check, fails if that file is outdated. Needs helm.
set -euo pipefail
cd "$(dirname "$0")/.."
manifest=packaging/kubernetes/skein.yaml

rendered=$(helm template skein packaging/helm/skein --set plainManifest=true | grep -v -e '^# Source: ' -e '^$')
text="# Three primaries and three replicas, which form a cluster without an operator. See docs/guide/kubernetes.md.
# Generated from the Helm chart by scripts/generate-manifest.sh. In your copy, set the image to the one that you pushed.
$rendered"

case "$*" in
  "") printf '%s\n' "$text" >$manifest ;;
  --check) diff -u $manifest - <<<"$text" || { echo "$manifest is outdated. Run scripts/generate-manifest.sh" >&2; exit 1; } ;;
  *) echo "usage: scripts/generate-manifest.sh [--check]" >&2; exit 2 ;;
esac
