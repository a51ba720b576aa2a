{{/* With the servers' label, the headless Service would list the proxies as seeds. */}}
{{- define "skein.proxySelector" -}}
{{ include "skein.selector" . }}-primary
{{- end }}

{{- define "skein.proxyConfig" }}
{{- $clients := dig "maxclients" 0 (.Values.config | default dict) | int64 | default 10000 -}}
global
    # The additional connections are for the probes.
    maxconn {{ add $clients 16 }}
    no strict-limits
    # The image's stop signal waits for clients to disconnect, which Redis clients never do.
    hard-stop-after 1s
resolvers dns
    parse-resolv-conf
    hold valid 1s
    # By default, HAProxy would drop the addresses that it knows after 30 s without a working DNS server.
    hold timeout 1d
    hold refused 1d
    hold other 1d
# The probes do not depend on a primary, because every failover would otherwise empty the Service.
frontend probes
    bind "${POD_IP}:8404"
    mode http
    timeout client 5s
    monitor-uri /healthz
listen skein
    bind "${POD_IP}:6379"
    bind 127.0.0.1:6379
    maxconn {{ $clients }}
    # A retry would wait for a primary that has stopped.
    retries 0
    # A connection to a primary whose address has vanished waits this long, even after a check has failed.
    timeout connect 250ms
    # By default, a check would fail after 250 ms, and a slow command would close every connection.
    timeout check 1s
    timeout client 1h
    timeout server 1h
    # Keepalives detect a vanished client, and keep a load balancer from dropping an idle one. Linux would wait two hours.
    option clitcpka
    clitcpka-idle 60s
    option httpchk GET /primary
    default-server check port 9121 inter 250ms fall 2 rise 1 on-marked-down shutdown-sessions resolvers dns init-addr none
    {{- if .Values.tls.enabled }}
    # The check sends no secret. Clients verify the server themselves, because their TLS passes through.
    default-server check-ssl verify none
    {{- end }}
    {{- range until (int .Values.group.size) }}
    {{- $pod := printf "%s-%d" (include "skein.name" $) . }}
    server {{ $pod }} {{ $pod }}.{{ include "skein.domain" $ }}:6379
    {{- end }}
{{- end }}
