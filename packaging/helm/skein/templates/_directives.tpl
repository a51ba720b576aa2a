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

{{/* The directives of this mode's production file, except for those that `group`, `auth` and `config` in values.yaml cover. */}}
{{- define "skein.productionDirectives" }}
{{- $file := printf "files/production-%s.conf" .Values.mode }}
{{- $directives := regexReplaceAll "(?m)^([-a-z]+) (.*)$" (.Files.Get $file) "${1}: '${2}'" | fromYaml }}
{{- $_ := required (print $file " has no directives. Copy the chart with cp -rL") $directives.appendonly }}
{{- omit $directives "cluster-enabled" "group-name" "group-discovery-port" "protected-mode" "cluster-bus-port-protected-mode" "appendonly" | toYaml }}
{{- end }}

{{/* The seconds for which clients may still be sent to a new pod's old address. It is empty unless they or the proxy use DNS names. */}}
{{- define "skein.staleNameSeconds" }}
{{- $type := dig "cluster-preferred-endpoint-type" (ternary "hostname" "ip" .Values.tls.enabled) (.Values.config | default dict) }}
{{- if or .Values.primaryService.enabled (and (ne .Values.mode "single") (eq (toString $type) "hostname")) }}
{{- .Values.dnsCacheSeconds | default "" }}
{{- end }}
{{- end }}

{{/* The directives that `config` may override. */}}
{{- define "skein.defaultDirectives" }}
metrics-bind: "* -::*"
shutdown-timeout: {{ div (mul .Values.terminationGracePeriodSeconds 4) 5 }}
availability-zone: $(ZONE)
{{- if not .Values.auth.enabled }}
metrics-hosts: {{ include "skein.serviceNames" (list . "" "-client") }}
{{- end }}
{{- if ne .Values.mode "single" }}
cluster-host-name: $(NODE_NAME)
{{- /* Behind a sidecar proxy, a connection's source address is not that of the peer. */}}
cluster-announce-ip: $(POD_IP)
{{- if .Values.tls.enabled }}
cluster-preferred-endpoint-type: hostname
{{- end }}
{{- if not .Values.persistence.enabled }}
cluster-replace-by-hostname: "yes"
{{- end }}
{{- $production := include "skein.productionDirectives" . | fromYaml }}
{{- /* A failback would promote a new pod before clients can resolve it. If replicas vote, it only spreads the load. */}}
{{- $quorum := dig "cluster-quorum" (get $production "cluster-quorum") (.Values.config | default dict) }}
{{- if and (include "skein.staleNameSeconds" .) (eq (toString $quorum) "nodes") }}
{{- $_ := set $production "cluster-failback" "no" }}
{{- end }}
{{ toYaml $production }}
{{- end }}
{{- end }}

{{- define "skein.passwordDirectives" -}}
user group-discovery-pass tls-key-file-pass tls-client-key-file-pass
{{- end }}

{{/* The entries of `config` that can contain a password, as a configuration file. They go into a Secret instead of the arguments. */}}
{{- define "skein.passwordLines" }}
{{- range $name := include "skein.passwordDirectives" . | splitList " " }}
{{- $values := dig $name nil ($.Values.config | default dict) }}
{{- range $value := ternary $values (list $values) (kindIs "slice" $values) }}
{{- if not (kindIs "invalid" $value) }}
{{- /* Kubernetes reduces $$ to $ in arguments, so $$ has that meaning in all of `config`. */}}
{{- $text := include "skein.directiveValue" $value | replace "$$" "$" }}
{{ $name }} {{ ternary $text (quote $text) (regexMatch "[ \"']" $text) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- define "skein.directiveValue" }}
{{- if kindIs "bool" . }}{{ ternary "yes" "no" . }}{{ else if kindIs "string" . }}{{ . }}{{ else }}{{ int64 . }}{{ end }}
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
{{- if or (kindIs "invalid" $value) (has $name (include "skein.passwordDirectives" $ | splitList " ")) }}
{{- else if regexMatch "[ \"']" (toString $value) }}
{{- /* The server parses a single argument with spaces as a line of its configuration. */}}
{{ printf "--%s %s" $name $value | quote }},
{{- else }}
--{{ $name }}, {{ include "skein.directiveValue" $value | quote }},
{{- end }}
{{- end }}
{{- end }}
{{- if include "skein.passwordLines" . }}
--include, /etc/skein/passwords/passwords.conf,
{{- end }}
{{- end }}
