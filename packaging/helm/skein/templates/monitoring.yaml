{{- if .Values.serviceMonitor.enabled }}
---
# Only the headless Service has the metrics port. Its name becomes the job label.
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: {{- include "skein.metadata" (list . "" (pick .Values.serviceMonitor "labels")) }}
spec:
  selector:
    matchLabels:
      {{ include "skein.selector" . }}
  endpoints:
    - port: metrics
      interval: {{ .Values.serviceMonitor.interval }}
      basicAuth:
        username: {name: {{ include "skein.internalSecret" . }}, key: metrics-user}
        password: {name: {{ include "skein.internalSecret" . }}, key: metrics-password}
      {{- if .Values.tls.enabled }}
      scheme: https
      tlsConfig:
        serverName: {{ include "skein.name" . }}-0.{{ include "skein.domain" . }}
        ca:
          secret: {name: {{ include "skein.tlsSecret" . }}, key: ca.crt}
      {{- end }}
{{- end }}
{{- if .Values.alerts.enabled }}
{{- /* Restricts each metric in the rules to this release, so that they match neither another release nor a Redis exporter. */}}
{{- $scope := printf "job=%q,namespace=%q" (include "skein.name" .) .Release.Namespace }}
{{- $rules := .Files.Get "files/alerts.yml" | fromYaml }}
{{- range $group := required "files/alerts.yml has no rules" $rules.groups }}
  {{- range $rule := $group.rules }}
    {{- $expression := $rule.expr | replace "{job=\"skein\"}" "" | replace "without (instance" "without (pod, instance" }}
    {{- $expression = regexReplaceAll "\\b(up|redis_\\w+|skein_\\w+)\\b" $expression (printf "${1}{%s}" $scope) }}
    {{- $_ := set $rule "expr" (replace "}{" "," $expression) }}
    {{- $_ := merge $rule.labels (dict "job" (include "skein.name" $) "namespace" $.Release.Namespace) }}
  {{- end }}
{{- end }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata: {{- include "skein.metadata" (list . "" (pick .Values.alerts "labels")) }}
spec: {{- toYaml $rules | nindent 2 }}
{{- end }}
