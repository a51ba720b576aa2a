{{- if (.Values.serviceAccount).create -}}
{{- $metadata := include "skein.metadata" (list . "") | fromYaml }}
{{- $_ := set $metadata "name" (include "skein.serviceAccount" .) }}
{{- with .Values.serviceAccount.annotations }}{{ $_ = set $metadata "annotations" . }}{{ end -}}
apiVersion: v1
kind: ServiceAccount
metadata: {{- toYaml $metadata | nindent 2 }}
automountServiceAccountToken: false
{{- end }}
