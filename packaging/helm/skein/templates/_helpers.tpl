{{- define "skein.name" -}}
{{ .Values.fullnameOverride | default (ternary .Release.Name (print .Release.Name "-skein") (contains "skein" .Release.Name)) }}
{{- end }}

{{/* The DNS name of the headless Service. The plain manifest does not know its namespace. */}}
{{- define "skein.domain" -}}
{{ include "skein.name" . }}.{{ ternary "$(POD_NAMESPACE)" .Release.Namespace .Values.plainManifest }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{/* The DNS names of both Services, separated by spaces. */}}
{{- define "skein.serviceNames" }}
{{- $names := list }}
{{- range list (include "skein.name" .) (print (include "skein.name" .) "-client") }}
{{- $long := print . "." $.Release.Namespace }}
{{- $names = concat $names (list . $long (print $long ".svc") (print $long ".svc." $.Values.clusterDomain)) }}
{{- end }}
{{- join " " $names }}
{{- end }}

{{- define "skein.pods" -}}
{{ get (dict "cluster" (mul .Values.cluster.shards (add1 .Values.cluster.replicas)) "group" .Values.group.size "single" 1) .Values.mode }}
{{- end }}

{{/* A StatefulSet's selector is immutable, and the manifest of Skein 0.1.0 had only this label. */}}
{{- define "skein.selector" -}}
app.kubernetes.io/name: {{ include "skein.name" . }}
{{- end }}

{{- define "skein.jobSelector" -}}
{{ include "skein.selector" . }}-job
{{- end }}

{{/* The name, namespace and labels of an object. Takes the root context and the suffix of the name. */}}
{{- define "skein.metadata" }}
{{- $root := first . }}
  name: {{ include "skein.name" $root }}{{ last . }}
  {{- if not $root.Values.plainManifest }}
  namespace: {{ quote $root.Release.Namespace }}
  {{- end }}
  labels:
    {{ include "skein.selector" $root }}
    {{- if not $root.Values.plainManifest }}
    app.kubernetes.io/instance: {{ quote $root.Release.Name }}
    app.kubernetes.io/version: {{ quote $root.Chart.AppVersion }}
    app.kubernetes.io/managed-by: {{ $root.Release.Service }}
    {{- end }}
{{- end }}

{{/* The fields that the pods of servers and jobs have in common. */}}
{{- define "skein.pod" -}}
automountServiceAccountToken: false
enableServiceLinks: false
securityContext: {{- toYaml .Values.podSecurityContext | nindent 2 }}
{{- range $key, $value := pick .Values "imagePullSecrets" "nodeSelector" "tolerations" "priorityClassName" }}
{{- if $value }}
{{ toYaml (dict $key $value) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "skein.container" -}}
image: {{ print .Values.image.repository ":" (.Values.image.tag | default .Chart.AppVersion) | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext: {{- toYaml .Values.securityContext | nindent 2 }}
{{- end }}

{{- define "skein.tlsDirectives" -}}
port: 0
tls-port: 6379
tls-cert-file: /etc/skein/tls/tls.crt
tls-key-file: /etc/skein/tls/tls.key
tls-ca-cert-file: /etc/skein/tls/ca.crt
tls-replication: "yes"
{{- end }}

{{/* The pod of a job. Takes `root`, the `name` of a script in files/, its `env` as YAML, and optionally a `claim` for /backups. */}}
{{- define "skein.jobPod" -}}
{{- $root := .root -}}
metadata:
  labels:
    {{ include "skein.jobSelector" $root }}
spec:
  {{- include "skein.pod" $root | nindent 2 }}
  restartPolicy: Never
  # Both jobs can be interrupted at any point.
  terminationGracePeriodSeconds: 1
  containers:
    - name: {{ .name }}
      {{- include "skein.container" $root | nindent 6 }}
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
