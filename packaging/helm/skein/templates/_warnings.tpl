{{/* The warnings for NOTES.txt. These values are not refused, because a release that has them must still be able to upgrade. */}}
{{- define "skein.warnings" }}
{{- range $key, $_ := (include "skein.credentials" . | fromJson).config }}
{{- if not (regexMatch "^[^.].*\\.conf$" $key) }}

WARNING: The key {{ $key }} of configSecret is not read as configuration, because its name does not match *.conf.
{{- end }}
{{- end }}

{{- range $key, $class := pick (.Values.global | default dict) "storageClass" "defaultStorageClass" }}
{{- if and $class $.Values.persistence.enabled (not $.Values.persistence.storageClass) }}

WARNING: global.{{ $key }} is ignored, so the volumes have the default class. Set persistence.storageClass when you install a release.
{{- end }}
{{- end }}

{{- if and .Values.tls.enabled (not .Values.tls.existingSecret) }}
{{- with (lookup "v1" "Secret" .Release.Namespace (include "skein.tlsSecret" .)).data }}
{{- /* A certificate has its DNS names as plain text. */}}
{{- $certificate := regexReplaceAll "-----[A-Z ]+-----|\\s" (get . "tls.crt" | b64dec) "" | b64dec }}
{{- $names := (include "skein.extraTlsNames" $ | fromYaml).dns }}
{{- if $.Values.primaryService.enabled }}{{ $names = append $names (printf "%s-primary.%s.svc.%s" (include "skein.name" $) $.Release.Namespace $.Values.clusterDomain) }}{{ end }}
{{- range $names }}
{{- if not (contains . $certificate) }}

WARNING: The release keeps its generated certificate, which lacks the name {{ . }}. For clients that verify that name, set tls.existingSecret.
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
