{{- if .Values.serviceAccount.create -}}
{{- $metadata := include "skein.metadata" (list . "" (pick .Values.serviceAccount "annotations")) | fromYaml }}
{{- $_ := set $metadata "name" (include "skein.serviceAccount" .) -}}
apiVersion: v1
kind: ServiceAccount
metadata: {{- toYaml $metadata | nindent 2 }}
automountServiceAccountToken: false
{{- end }}
