{{- if not .Values.plainManifest }}
{{- $credentials := include "skein.credentials" . | fromJson }}
{{- if and .Values.auth.enabled (not .Values.auth.existingSecret) }}
---
apiVersion: v1
kind: Secret
metadata: {{- include "skein.metadata" (list . "-auth") }}
data: {{- toYaml $credentials.auth | nindent 2 }}
{{- end }}
{{- if not .Values.auth.internalSecret }}
---
apiVersion: v1
kind: Secret
metadata: {{- include "skein.metadata" (list . "-internal") }}
data: {{- toYaml $credentials.internal | nindent 2 }}
{{- end }}
{{- with $credentials.passwords }}
---
apiVersion: v1
kind: Secret
metadata: {{- include "skein.metadata" (list $ "-config-passwords") }}
data: {{- toYaml . | nindent 2 }}
{{- end }}
{{- if and .Values.tls.enabled (not .Values.tls.existingSecret) }}
---
apiVersion: v1
kind: Secret
metadata: {{- include "skein.metadata" (list . "-tls") }}
type: kubernetes.io/tls
data:
  {{- with (lookup "v1" "Secret" .Release.Namespace (include "skein.tlsSecret" .)).data }}
  {{- toYaml . | nindent 2 }}
  {{- else }}
  {{- /* A certificate is never generated again, so that of a group has the proxy's names in case it is enabled later. */}}
  {{- $services := concat (list . "" "-client") (ternary (list "-primary") list (eq .Values.mode "group")) }}
  {{- $extra := include "skein.extraTlsNames" . | fromYaml }}
  {{- $names := concat (include "skein.serviceNames" $services | splitList " ") (list (print "*." (include "skein.domain" .)) "localhost") $extra.dns }}
  {{- $ca := genCA (print (include "skein.name" .) "-ca") 3650 }}
  {{- $certificate := genSignedCert (include "skein.name" .) (prepend $extra.ip "127.0.0.1") $names 3650 $ca }}
  ca.crt: {{ b64enc $ca.Cert }}
  tls.crt: {{ b64enc $certificate.Cert }}
  tls.key: {{ b64enc $certificate.Key }}
  {{- end }}
{{- end }}
{{- end }}
