{{- if .Values.networkPolicy.enabled -}}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {{- include "skein.metadata" (list . "") }}
spec:
  podSelector:
    matchLabels:
      {{ include "skein.selector" . }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 6379}, {port: 16379}]
      from:
        - podSelector:
            matchLabels:
              {{ include "skein.selector" . }}
    - ports: [{port: 6379}]
      from:
        - podSelector:
            matchLabels:
              {{ include "skein.jobSelector" . }}
    {{- if .Values.primaryService.enabled }}
    - ports: [{port: 6379}, {port: 9121}]
      from:
        - podSelector:
            matchLabels:
              {{ include "skein.proxySelector" . }}
    {{- end }}
    {{- /* A rule without peers would allow all traffic, so an empty list omits the rule. */}}
    {{- with .Values.networkPolicy.clients }}
    - ports: [{port: 6379}{{ if eq $.Values.mode "group" }}, {port: 26379}{{ end }}]
      from: {{- toYaml . | nindent 8 }}
    {{- end }}
    {{- with .Values.networkPolicy.metrics }}
    - ports: [{port: 9121}]
      from: {{- toYaml . | nindent 8 }}
    {{- end }}
{{- if .Values.primaryService.enabled }}
---
# Without this policy, any pod could reach the servers through the proxy.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {{- include "skein.metadata" (list . "-primary") }}
spec:
  podSelector:
    matchLabels:
      {{ include "skein.proxySelector" . }}
  policyTypes: [Ingress]
  {{- with .Values.networkPolicy.clients }}
  ingress:
    - ports: [{port: 6379}]
      from: {{- toYaml . | nindent 8 }}
  {{- end }}
{{- end }}
{{- end }}
