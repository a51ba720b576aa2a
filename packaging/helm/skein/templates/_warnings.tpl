{{/* The bytes of a size, given a list of the size and the factors of its units. It is 0 for anything else, such as $(NAME). */}}
{{- define "skein.bytes" }}
{{- $text := first . | toString }}
{{- $number := regexFind "^[0-9.]+([eE][+]?[0-9]+)?" $text }}
{{- mulf (float64 $number) (get (last .) (trimPrefix $number $text) | default 0) | int64 }}
{{- end }}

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

{{- $maxmemory := dig "maxmemory" "" (.Values.config | default dict) | toString | lower }}
{{- $limit := ((.Values.resources).limits).memory }}
{{- $wanted := include "skein.bytes" (list $maxmemory (dict "" 1 "b" 1 "k" 1e3 "m" 1e6 "g" 1e9 "kb" 1024 "mb" 1048576 "gb" 1073741824)) | int64 }}
{{- $allowed := include "skein.bytes" (list $limit (dict "" 1 "m" 0.001 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776)) | int64 }}
{{- if and $allowed (ge $wanted $allowed) }}

WARNING: config.maxmemory ({{ div $wanted 1048576 }} MiB) is not below resources.limits.memory ({{ div $allowed 1048576 }} MiB), so a pod that fills up is killed. Keep the limit at about twice maxmemory.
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
