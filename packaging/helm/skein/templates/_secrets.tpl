{{- define "skein.authSecret" -}}
{{ .Values.auth.existingSecret | default (print (include "skein.name" .) "-auth") }}
{{- end }}

{{- define "skein.internalSecret" -}}
{{ .Values.auth.internalSecret | default (print (include "skein.name" .) "-internal") }}
{{- end }}

{{- define "skein.tlsSecret" -}}
{{ .Values.tls.existingSecret | default (print (include "skein.name" .) "-tls") }}
{{- end }}

{{/* tls.extraNames as YAML, divided into `dns` and `ip`. */}}
{{- define "skein.extraTlsNames" }}
{{- $names := dict "dns" list "ip" list }}
{{- range .Values.tls.extraNames }}
  {{- $kind := ternary "ip" "dns" (regexMatch "^[0-9.]+$|:" .) }}
  {{- $_ := set $names $kind (append (get $names $kind) .) }}
{{- end }}
{{- toYaml $names }}
{{- end }}

{{- define "skein.passwordKey" -}}
{{ .Values.auth.existingSecretPasswordKey | default "password" }}
{{- end }}

{{/*
The data of the Secrets that a pod reads at startup, as JSON with the keys auth, internal, config and passwords.
It is cached in the release object, because all templates must see the same random values.
*/}}
{{- define "skein.credentials" }}
{{- $cacheKey := print "credentials of " (include "skein.name" .) }}
{{- if not (hasKey .Release $cacheKey) }}
  {{- $all := dict }}
  {{- if .Values.auth.enabled }}
    {{- $key := include "skein.passwordKey" . }}
    {{- $auth := (lookup "v1" "Secret" .Release.Namespace (include "skein.authSecret" .)).data | default dict }}
    {{- if not .Values.auth.existingSecret }}
      {{- $auth = dict "password" (coalesce (b64enc .Values.auth.password) $auth.password (randAlphaNum 32 | b64enc)) }}
      {{- $_ := set $auth "additional-password" (b64enc .Values.auth.additionalPassword) }}
    {{- else if and $auth (not (get $auth $key)) }}
      {{- fail (printf "The Secret %s in auth.existingSecret needs the key `%s`" .Values.auth.existingSecret $key) }}
    {{- end }}
    {{- $_ := set $all "auth" (pick $auth $key "additional-password") }}
  {{- end }}

  {{- $internal := (lookup "v1" "Secret" .Release.Namespace (include "skein.internalSecret" .)).data }}
  {{- if not (or $internal .Values.auth.internalSecret) }}
    {{- if lookup "apps/v1" "StatefulSet" .Release.Namespace (include "skein.name" .) }}
      {{- fail (printf "The StatefulSet %s exists, but the Secret %s does not. Pods with new credentials could not join the running ones. Restore that Secret, or set auth.internalSecret" (include "skein.name" .) (include "skein.internalSecret" .)) }}
    {{- end }}
    {{- $internal = dict "metrics-user" (b64enc "skein-metrics") }}
    {{- range list "node-password" "cluster-secret" "metrics-password" }}
      {{- $_ := set $internal . (randAlphaNum 32 | b64enc) }}
    {{- end }}
  {{- end }}
  {{- $_ := set $all "internal" $internal }}

  {{- with .Values.configSecret }}
    {{- $_ := set $all "config" (lookup "v1" "Secret" $.Release.Namespace .).data }}
  {{- end }}
  {{- with include "skein.passwordLines" . }}
    {{- $_ := set $all "passwords" (dict "passwords.conf" (b64enc .)) }}
  {{- end }}
  {{- $_ := set .Release $cacheKey $all }}
{{- end }}
{{- get .Release $cacheKey | toJson }}
{{- end }}
