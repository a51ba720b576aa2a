{{- /* Refuses the values and upgrades that the schema cannot. Renders nothing. */}}
{{- $name := include "skein.name" . }}
{{- $pods := include "skein.pods" . | int }}
{{- $config := .Values.config | default dict }}

{{- if not (regexMatch "^[a-z][-a-z0-9]{0,44}$" $name) }}
  {{- fail (printf "The name %s must start with a letter and have at most 45 letters, digits and hyphens. Set fullnameOverride" $name) }}
{{- end }}
{{- if eq .Values.mode "cluster" }}
  {{- if or (lt $pods 3) (gt $pods 256) }}
    {{- fail (printf "A cluster needs 3 to 256 pods, but cluster.shards and cluster.replicas give %d" $pods) }}
  {{- end }}
  {{- if and (has (get $config "sync-replication") (list "no" "auto" false)) (ne (get $config "cluster-quorum" | toString) "primaries") }}
    {{- fail "config.sync-replication=no or auto also needs config.cluster-quorum=primaries" }}
  {{- end }}
  {{- if not (or .Values.persistence.enabled .Values.cluster.replicas) }}
    {{- fail "A cluster without volumes needs cluster.replicas of at least 1, because a restarted pod would lose its slots" }}
  {{- end }}
{{- end }}
{{- if and (ne .Values.mode "single") (ne .Values.service.type "ClusterIP") }}
  {{- fail "service.type must be ClusterIP unless mode is single, because clients are sent to the addresses of pods. For a group, see primaryService" }}
{{- end }}
{{- range $value, $service := pick .Values "service" "primaryService" }}
  {{- if and $service.loadBalancerSourceRanges (ne $service.type "LoadBalancer") }}
    {{- fail (printf "%s.loadBalancerSourceRanges needs %s.type=LoadBalancer" $value $value) }}
  {{- end }}
  {{- range $field := list "externalTrafficPolicy" "nodePort" }}
    {{- if and (get $service $field) (eq $service.type "ClusterIP") }}
      {{- fail (printf "%s.%s needs %s.type=NodePort or LoadBalancer" $value $field $value) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- if and (ne .Values.mode "group") .Values.primaryService.enabled }}
  {{- fail "primaryService.enabled needs mode=group. A single server already has one address, and a cluster has several primaries" }}
{{- end }}
{{- if and (ne .Values.mode "single") (or $config.replicaof $config.slaveof) }}
  {{- fail "config.replicaof needs mode=single, because the pods of a cluster or group choose their primaries" }}
{{- end }}
{{- with .Values.auth }}
  {{- if and .existingSecret (or .password .additionalPassword) }}
    {{- fail "auth.existingSecret cannot be combined with auth.password or auth.additionalPassword" }}
  {{- end }}
  {{- if and (not .existingSecret) (ne (include "skein.passwordKey" $) "password") }}
    {{- fail "auth.existingSecretPasswordKey needs auth.existingSecret" }}
  {{- end }}
  {{- if and (not .enabled) (or .existingSecret .password .additionalPassword) }}
    {{- fail "A password is given, but auth.enabled is false" }}
  {{- end }}
{{- end }}
{{- if and (not .Values.tls.enabled) (or .Values.tls.existingSecret .Values.tls.authClients) }}
  {{- fail "tls.existingSecret and tls.authClients need tls.enabled" }}
{{- end }}
{{- if and .Values.tls.extraNames (or .Values.tls.existingSecret (not .Values.tls.enabled)) }}
  {{- fail "tls.extraNames is for the generated certificate, so it needs tls.enabled and no tls.existingSecret" }}
{{- end }}
{{- range .Values.extraVolumes }}
  {{- if has .name (splitList " " "data auth internal tls passwords config chart") }}
    {{- fail (printf "extraVolumes cannot have the name %s, because the chart uses it" .name) }}
  {{- end }}
{{- end }}
{{- if and .Values.backup.enabled (not .Values.backup.claimName) }}
  {{- fail "backup.enabled needs backup.claimName, the name of an existing PersistentVolumeClaim" }}
{{- end }}
{{- range $value, $labels := pick .Values "podLabels" "jobLabels" "commonLabels" }}
  {{- if hasKey ($labels | default dict) "app.kubernetes.io/name" }}
    {{- fail (print $value " cannot set app.kubernetes.io/name, which selects the pods") }}
  {{- end }}
{{- end }}
{{- range .Values.extraEnv }}
  {{- if has .name (splitList " " "POD_NAME POD_NAMESPACE POD_IP NODE_NAME ZONE SHARDS PASSWORD_KEY SKEIN_PASSWORD SKEIN_PASSWORD_FILE") }}
    {{- fail (printf "extraEnv cannot set %s, because the chart manages it" .name) }}
  {{- else if contains (printf "$(%s)" .name) (include "skein.passwordLines" $) }}
    {{- fail (printf "$(%s) would not be expanded in a password in config. Put that directive into configSecret" .name) }}
  {{- end }}
{{- end }}
{{- $reserved := splitList " " "bind port tls-port cluster-port dir daemonize cluster-enabled group-name aclfile requirepass masteruser masterauth primaryuser primaryauth cluster-secret cluster-secret-file" }}
{{- range concat $reserved (include "skein.requiredDirectives" . | fromYaml | keys) }}
  {{- if hasKey $config . }}
    {{- fail (printf "config.%s is not allowed, because the chart manages it. See mode, cluster, group, auth, tls and configSecret in values.yaml" .) }}
  {{- end }}
{{- end }}

{{- $missing := list }}
{{- if and .Values.auth.enabled (not (or .Values.auth.existingSecret .Values.auth.password)) }}{{ $missing = append $missing "auth.existingSecret" }}{{ end }}
{{- if not .Values.auth.internalSecret }}{{ $missing = append $missing "auth.internalSecret" }}{{ end }}
{{- if and .Values.tls.enabled (not .Values.tls.existingSecret) }}{{ $missing = append $missing "tls.existingSecret" }}{{ end }}
{{- if and $missing (not (or .Values.plainManifest .Values.allowRandomSecrets (include "skein.canLookUp" .))) }}
  {{- fail (printf "Without a connection to Kubernetes, as with helm template or Argo CD, each rendering would generate new Secrets and lock restarted pods out. Set %s; see docs/guide/kubernetes.md. For a preview, use --dry-run=server or set allowRandomSecrets=true" (join " and " $missing)) }}
{{- end }}

{{- range $suffix, $replacement := dict "auth" .Values.auth.existingSecret "internal" .Values.auth.internalSecret "tls" .Values.tls.existingSecret }}
  {{- if and $replacement (lookup "v1" "Secret" $.Release.Namespace (print $name "-" $suffix)) }}
    {{- $found := lookup "v1" "Secret" $.Release.Namespace $replacement }}
    {{- $isOurs := and (eq (dig "metadata" "labels" "app.kubernetes.io/name" "" $found) $name) (eq (dig "metadata" "annotations" "meta.helm.sh/release-name" "" $found) $.Release.Name) }}
    {{- if and $isOurs (eq $replacement (print $name "-" $suffix)) }}
      {{- fail (printf "The chart generated the Secret %s, and Helm would now delete it. Use a copy with another name" $replacement) }}
    {{- else if not $found }}
      {{- fail (printf "The Secret %s does not exist. Create it first, because Helm would delete %s-%s, which the pods use" $replacement $name $suffix) }}
    {{- end }}
  {{- end }}
{{- end }}

{{- with (lookup "v1" "ConfigMap" .Release.Namespace $name).data }}
  {{- $applied := . }}
  {{- range $key, $value := include "skein.fixedValues" $ | fromYaml }}
    {{- if and (hasKey $applied $key) (ne (get $applied $key) $value) }}
      {{- fail (printf "An upgrade cannot change %s from %q to %q. Install another release, and restore a backup into it" $key (get $applied $key) $value) }}
    {{- end }}
  {{- end }}
  {{- if and .shards (ne (int .shards) (int $.Values.cluster.shards)) (ne (div .pods .shards) (add1 $.Values.cluster.replicas)) }}
    {{- fail "Change cluster.shards and cluster.replicas in separate upgrades" }}
  {{- end }}
  {{- $set := lookup "apps/v1" "StatefulSet" $.Release.Namespace $name }}
  {{- $running := dig "spec" "replicas" 0 $set }}
  {{- if and .shards (gt (int64 $running) (max .pods $pods (dig "metadata" "annotations" "skein/pods" 0 $set))) }}
    {{- fail (printf "The StatefulSet was scaled to %v pods without Helm, and they may own slots. First upgrade to that size" $running) }}
  {{- end }}
{{- end }}
