{{- define "skein.name" -}}
{{- $base := .Values.nameOverride | default "skein" -}}
{{ .Values.fullnameOverride | default (ternary .Release.Name (print .Release.Name "-" $base) (contains $base .Release.Name)) }}
{{- end }}

{{/*
It is empty if the chart is rendered without a connection to Kubernetes, as by `helm template` and Argo CD.
Every namespace has that ConfigMap. If the namespace is still to be created, Kubernetes returns a list without items.
*/}}
{{- define "skein.canLookUp" }}
{{- if or (lookup "v1" "ConfigMap" .Release.Namespace "kube-root-ca.crt") (lookup "v1" "Secret" .Release.Namespace "") }}true{{ end }}
{{- end }}

{{- define "skein.serviceAccount" }}
{{- with .Values.serviceAccount }}{{ .name | default (ternary (include "skein.name" $) "" .create) }}{{ end }}
{{- end }}

{{/* Unless Helm also owns the deprecated field, a rollback leaves it behind, and new pods then need the deleted account. */}}
{{- define "skein.accountFields" -}}
serviceAccountName: {{ quote . }}
serviceAccount: {{ quote . }}
{{- end }}

{{/* Takes a list of maps of labels or annotations, and merges them. The last one takes precedence. */}}
{{- define "skein.labels" }}
{{- $labels := dict }}
{{- range . }}{{ range $key, $value := . }}{{ $_ := set $labels $key $value }}{{ end }}{{ end }}
{{- toYaml $labels }}
{{- end }}

{{/* The DNS name of the headless Service. The plain manifest does not know its namespace. */}}
{{- define "skein.domain" -}}
{{ include "skein.name" . }}.{{ ternary "$(POD_NAMESPACE)" .Release.Namespace .Values.plainManifest }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{/* The DNS names of Services, separated by spaces. Takes the root context and the suffixes of their names. */}}
{{- define "skein.serviceNames" }}
{{- $root := first . }}
{{- $names := list }}
{{- range rest . }}
{{- $short := print (include "skein.name" $root) . }}
{{- $long := print $short "." $root.Release.Namespace }}
{{- $names = concat $names (list $short $long (print $long ".svc") (print $long ".svc." $root.Values.clusterDomain)) }}
{{- end }}
{{- join " " $names }}
{{- end }}

{{- define "skein.pods" -}}
{{ get (dict "cluster" (mul .Values.cluster.shards (add1 .Values.cluster.replicas)) "group" .Values.group.size "single" 1) .Values.mode }}
{{- end }}

{{/* A StatefulSet's selector is immutable, so it cannot get more labels. */}}
{{- define "skein.selector" -}}
app.kubernetes.io/name: {{ include "skein.name" . }}
{{- end }}

{{- define "skein.jobSelector" -}}
{{ include "skein.selector" . }}-job
{{- end }}

{{/* The metadata of an object. Takes the root context, the suffix of the name, and optionally a map with more `labels` and `annotations`. */}}
{{- define "skein.metadata" }}
{{- $root := first . }}
{{- $more := slice . 2 | first | default dict }}
  name: {{ include "skein.name" $root }}{{ index . 1 }}
  {{- if not $root.Values.plainManifest }}
  namespace: {{ quote $root.Release.Namespace }}
  {{- end }}
  {{- $own := include "skein.selector" $root | fromYaml }}
  {{- if not $root.Values.plainManifest }}
    {{- $_ := set $own "app.kubernetes.io/instance" $root.Release.Name }}
    {{- $_ := set $own "app.kubernetes.io/version" $root.Chart.AppVersion }}
    {{- $_ := set $own "app.kubernetes.io/managed-by" $root.Release.Service }}
  {{- end }}
  labels: {{- include "skein.labels" (list $root.Values.commonLabels $own $more.labels) | nindent 4 }}
  {{- if or $root.Values.commonAnnotations $more.annotations }}
  annotations: {{- include "skein.labels" (list $root.Values.commonAnnotations $more.annotations) | nindent 4 }}
  {{- end }}
{{- end }}

{{/* The fields that the pods of servers, proxies and jobs have in common. */}}
{{- define "skein.pod" -}}
automountServiceAccountToken: false
enableServiceLinks: false
securityContext: {{- toYaml .Values.podSecurityContext | nindent 2 }}
{{- /* Other charts give global.imagePullSecrets its form, so an entry may be a name or an object. */}}
{{- $pullSecrets := .Values.imagePullSecrets | default list }}
{{- $global := (.Values.global).imagePullSecrets }}
{{- range ternary $global (list $global) (kindIs "slice" $global) | compact }}
  {{- $name := . }}
  {{- if kindIs "map" . }}{{ $name = .name }}{{ end }}
  {{- if $name }}{{ $pullSecrets = append $pullSecrets (dict "name" (toString $name)) | uniq }}{{ end }}
{{- end }}
{{- range $key, $value := set (pick .Values "nodeSelector" "tolerations" "priorityClassName") "imagePullSecrets" $pullSecrets }}
{{- if $value }}
{{ toYaml (dict $key $value) }}
{{- end }}
{{- end }}
{{- end }}

{{/* The fields of a Service that say who can reach it. Takes `service` or `primaryService`, as does the next template. */}}
{{- define "skein.exposure" }}
  type: {{ .type }}
  {{- with .externalTrafficPolicy }}
  externalTrafficPolicy: {{ . }}
  {{- end }}
  {{- with .loadBalancerSourceRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
{{- end }}

{{- define "skein.servicePort" -}}
{name: redis, port: 6379{{ with .nodePort }}, nodePort: {{ int . }}{{ end }}}
{{- end }}

{{/* The constraint that spreads pods over the workers, as a list item. Takes the root context and the pods' selector. */}}
{{- define "skein.workerSpread" -}}
- maxSkew: 1
  topologyKey: kubernetes.io/hostname
  {{- if eq (first .).Values.spread "required" }}
  whenUnsatisfiable: DoNotSchedule
  nodeTaintsPolicy: Honor
  {{- else }}
  whenUnsatisfiable: ScheduleAnyway
  {{- end }}
  labelSelector:
    matchLabels:
      {{ last . }}
{{- end }}

{{/* Prefers the zone with the fewest pods. Takes their selector. */}}
{{- define "skein.zoneAffinity" -}}
# A spread constraint for zones would disable the one above on workers that have no zone.
podAntiAffinity:
  preferredDuringSchedulingIgnoredDuringExecution:
    - weight: 50
      podAffinityTerm:
        topologyKey: topology.kubernetes.io/zone
        labelSelector:
          matchLabels:
            {{ . }}
{{- end }}

{{/* The fields that all containers have in common. Takes the root context and the values of an image. */}}
{{- define "skein.container" -}}
{{- $root := first . }}
{{- $image := last . }}
{{- $repository := $image.repository }}
{{- /* As in Docker, the first component is a registry if it has a dot or a port, or is localhost. */}}
{{- if and ($root.Values.global).imageRegistry (not (regexMatch "^([^/]*[.:][^/]*|localhost)/" $repository)) }}
  {{- $repository = print (trimSuffix "/" $root.Values.global.imageRegistry) "/" $repository }}
{{- end -}}
image: {{ print $repository ":" ($image.tag | default $root.Chart.AppVersion) (ternary "" (print "@" $image.digest) (empty $image.digest)) | quote }}
imagePullPolicy: {{ $image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext: {{- toYaml $root.Values.securityContext | nindent 2 }}
{{- end }}

{{- define "skein.tlsDirectives" -}}
port: 0
tls-port: 6379
tls-cert-file: /etc/skein/tls/tls.crt
tls-key-file: /etc/skein/tls/tls.key
tls-ca-cert-file: /etc/skein/tls/ca.crt
tls-replication: "yes"
{{- end }}

{{/* The pod of a job. Takes `root`, the `name` of a script in files/, its `env` as YAML, a service `account`, and optionally a `claim` for /backups. */}}
{{- define "skein.jobPod" -}}
{{- $root := .root -}}
metadata:
  labels: {{- include "skein.labels" (list $root.Values.commonLabels $root.Values.jobLabels (include "skein.jobSelector" $root | fromYaml)) | nindent 4 }}
  {{- with $root.Values.jobAnnotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- with .account }}{{ include "skein.accountFields" . | nindent 2 }}{{ end }}
  {{- include "skein.pod" $root | nindent 2 }}
  restartPolicy: Never
  # Both jobs can be interrupted at any point.
  terminationGracePeriodSeconds: 1
  containers:
    - name: {{ .name }}
      {{- include "skein.container" (list $root $root.Values.image) | nindent 6 }}
      args:
        - sh
        - -c
        - | {{- $root.Files.Get (printf "files/%s.sh" .name) | trim | nindent 10 }}
        - {{ .name }}
        {{- if $root.Values.tls.enabled }}
        {{- range $directive, $value := include "skein.tlsDirectives" $root | fromYaml }}
        - --{{ $directive }} {{ $value }}
        {{- end }}
        {{- end }}
      {{- /* The Secrets are optional, because a hook can run before they exist. */}}
      env:
        - name: NODE_PASSWORD
          valueFrom:
            secretKeyRef: {name: {{ include "skein.internalSecret" $root }}, key: node-password, optional: true}
        {{- .env | trim | nindent 8 }}
      resources: {{- toYaml $root.Values.jobResources | nindent 8 }}
  {{- if or $root.Values.tls.enabled .claim }}
      volumeMounts:
        {{- if $root.Values.tls.enabled }}
        - {name: tls, mountPath: /etc/skein/tls, readOnly: true}
        {{- end }}
        {{- if .claim }}
        - {name: backups, mountPath: /backups}
        {{- end }}
  volumes:
    {{- if $root.Values.tls.enabled }}
    - name: tls
      secret: {secretName: {{ include "skein.tlsSecret" $root }}, optional: true}
    {{- end }}
    {{- if .claim }}
    - name: backups
      persistentVolumeClaim: {claimName: {{ quote .claim }}}
    {{- end }}
  {{- end }}
{{- end }}

{{/* Identifies this revision, also under tools that render every revision with the number 1. */}}
{{- define "skein.revision" -}}
{{ .Release.Revision }}-{{ include (print .Template.BasePath "/statefulset.yaml") . | sha256sum | trunc 16 }}
{{- end }}
