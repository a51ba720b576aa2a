{{- if ne .Values.mode "single" -}}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {{- include "skein.metadata" (list . "") }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      {{ include "skein.selector" . }}
{{- end }}
