{{- /* The values that an upgrade cannot change. */}}
{{- define "skein.fixedValues" -}}
mode: {{ .Values.mode }}
tls.enabled: {{ quote .Values.tls.enabled }}
{{- range $key, $value := .Values.persistence }}
persistence.{{ $key }}: {{ quote $value }}
{{- end }}
{{- if eq .Values.mode "group" }}
group.name: {{ quote .Values.group.name }}
group.size: {{ quote .Values.group.size }}
{{- end }}
{{- end }}

{{- if not .Values.plainManifest -}}
# Besides the start script, this records the applied revision for the next upgrade or rollback.
apiVersion: v1
kind: ConfigMap
metadata: {{- include "skein.metadata" (list . "") }}
data:
  {{- include "skein.fixedValues" . | nindent 2 }}
  {{- if eq .Values.mode "cluster" }}
  shards: {{ quote .Values.cluster.shards }}
  pods: {{ include "skein.pods" . | quote }}
  revision: {{ include "skein.revision" . | quote }}
  {{- end }}
  start.sh: | {{- .Files.Get "files/start.sh" | nindent 4 }}
{{- end }}
