apiVersion: v1
kind: Service
metadata: {{- include "skein.metadata" (list . "") }}
spec:
  clusterIP: None
  # The pods find each other through this name, and become ready only after they have formed the cluster.
  publishNotReadyAddresses: true
  selector:
    {{ include "skein.selector" . }}
  ports:
    - {name: redis, port: 6379}
    {{- if eq .Values.mode "group" }}
    - {name: discovery, port: 26379}
    {{- end }}
    - {name: metrics, port: 9121}
---
# The address for clients, which leads only to ready pods.
apiVersion: v1
kind: Service
metadata: {{- include "skein.metadata" (list . "-client" (pick .Values.service "annotations")) }}
spec:
  {{- include "skein.exposure" .Values.service }}
  selector:
    {{ include "skein.selector" . }}
  ports:
    - {{ include "skein.servicePort" .Values.service }}
    {{- if eq .Values.mode "group" }}
    - {name: discovery, port: 26379}
    {{- end }}
