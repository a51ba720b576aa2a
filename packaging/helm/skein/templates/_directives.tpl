{{/* The directives that the rest of the chart depends on. */}}
{{- define "skein.requiredDirectives" }}
metrics-port: 9121
{{- if ne .Values.mode "single" }}
cluster-seeds: {{ include "skein.domain" . }}:6379
cluster-announce-hostname: $(POD_NAME).{{ include "skein.domain" . }}
{{- end }}
{{- if eq .Values.mode "cluster" }}
cluster-enabled: "yes"
{{- /* The number comes from the ConfigMap, so that changing it restarts no pod. */}}
cluster-shards: {{ ternary .Values.cluster.shards "$(SHARDS)" .Values.plainManifest }}
cluster-replicas: {{ .Values.cluster.replicas }}
{{- else if eq .Values.mode "group" }}
group-name: {{ quote .Values.group.name }}
group-discovery-port: 26379
cluster-replicas: {{ sub .Values.group.size 1 }}
{{- end }}
{{- if .Values.tls.enabled }}
{{ include "skein.tlsDirectives" . }}
tls-cluster: "yes"
tls-auth-clients: {{ ternary "yes" "no" .Values.tls.authClients | quote }}
metrics-tls: "yes"
{{- end }}
{{- if .Values.configSecret }}
include: /etc/skein/config/*.conf
{{- end }}
{{- end }}

{{/* The directives that `config` may override. */}}
{{- define "skein.defaultDirectives" }}
metrics-bind: "* -::*"
shutdown-timeout: {{ div (mul .Values.terminationGracePeriodSeconds 4) 5 }}
{{- /* Skein 0.1.0 tells workers apart only by this directive. */}}
availability-zone: {{ ternary "$(NODE_NAME)" "$(ZONE)" .Values.plainManifest }}
{{- if not .Values.auth.enabled }}
metrics-hosts: {{ include "skein.serviceNames" . }}
{{- end }}
{{- if ne .Values.mode "single" }}
cluster-host-name: $(NODE_NAME)
{{- if .Values.tls.enabled }}
cluster-preferred-endpoint-type: hostname
{{- end }}
{{- end }}
{{- if eq .Values.mode "cluster" }}
sync-replication: "yes"
cluster-failback: "yes"
cluster-replica-exchange: "yes"
{{- if not .Values.plainManifest }}
cluster-quorum: nodes
{{- end }}
{{- else if eq .Values.mode "group" }}
min-sync-replicas: 1
{{- end }}
{{- end }}

{{/* The server's options, as the items of a YAML flow sequence. */}}
{{- define "skein.options" }}
{{- $config := .Values.config | default dict }}
{{- range $name, $value := print (include "skein.requiredDirectives" .) (include "skein.defaultDirectives" .) | fromYaml }}
{{- if not (hasKey $config $name) }}
--{{ $name }}, {{ quote $value }},
{{- end }}
{{- end }}
{{- range $name, $values := $config }}
{{- range $value := ternary $values (list $values) (kindIs "slice" $values) }}
{{- if kindIs "bool" $value }}
--{{ $name }}, {{ ternary "yes" "no" $value | quote }},
{{- else if kindIs "invalid" $value }}
{{- else if not (kindIs "string" $value) }}
--{{ $name }}, {{ int64 $value | quote }},
{{- else if regexMatch "[ \"']" $value }}
{{- /* The server parses a single argument with spaces as a line of its configuration. */}}
{{ printf "--%s %s" $name $value | quote }},
{{- else }}
--{{ $name }}, {{ quote $value }},
{{- end }}
{{- end }}
{{- end }}
{{- end }}
