{{- $name := include "skein.name" . }}
{{- $plain := .Values.plainManifest }}
{{- $scheme := ternary "HTTPS" "HTTP" .Values.tls.enabled }}
{{- $secrets := dict "internal" (include "skein.internalSecret" .) }}
{{- if .Values.auth.enabled }}{{ $_ := set $secrets "auth" (include "skein.authSecret" .) }}{{ end }}
{{- if .Values.tls.enabled }}{{ $_ := set $secrets "tls" (include "skein.tlsSecret" .) }}{{ end }}
{{- if include "skein.passwordLines" . }}{{ $_ := set $secrets "passwords" (print $name "-config-passwords") }}{{ end }}
{{- if .Values.configSecret }}{{ $_ := set $secrets "config" .Values.configSecret }}{{ end }}
{{- /* The size that Helm has set. The ConfigMap has another one if Kubernetes rejected the last change of this object. */}}
{{- $annotations := ternary dict (dict "skein/pods" (include "skein.pods" .)) $plain -}}
apiVersion: apps/v1
kind: StatefulSet
metadata: {{- include "skein.metadata" (list . "" (dict "annotations" $annotations)) }}
spec:
  serviceName: {{ $name }}
  replicas: {{ include "skein.pods" . }}
  # With the default policy, the second pod would wait for the first, which waits for all the others.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      {{ include "skein.selector" . }}
  template:
    metadata:
      labels: {{- include "skein.labels" (list .Values.commonLabels .Values.podLabels (include "skein.selector" . | fromYaml)) | nindent 8 }}
      {{- if not $plain }}
      annotations:
        checksum/credentials: {{ include "skein.credentials" . | sha256sum | quote }}
        {{- with .Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
      {{- end }}
    spec:
      # A primary has up to --shutdown-timeout to hand over to a replica, and then saves.
      terminationGracePeriodSeconds: {{ int .Values.terminationGracePeriodSeconds }}
      {{- include "skein.pod" . | nindent 6 }}
      {{- with include "skein.serviceAccount" . }}{{ include "skein.accountFields" . | nindent 6 }}{{ end }}
      topologySpreadConstraints:
        {{- $keys := list }}
        {{- range .Values.topologySpreadConstraints }}
        {{- $keys = append $keys .topologyKey }}
        {{- $selector := .labelSelector | default (dict "matchLabels" (include "skein.selector" $ | fromYaml)) }}
        {{- list (set (deepCopy .) "labelSelector" $selector) | toYaml | nindent 8 }}
        {{- end }}
        {{- if not (has "kubernetes.io/hostname" $keys) }}
        {{- include "skein.workerSpread" (list . (include "skein.selector" .)) | nindent 8 }}
        {{- end }}
      affinity:
        {{- with .Values.affinity }}{{ toYaml . | nindent 8 }}{{ else }}
        {{- include "skein.zoneAffinity" (include "skein.selector" .) | nindent 8 }}
        {{- end }}
      {{- with .Values.initContainers }}
      initContainers: {{- toYaml . | nindent 8 }}
      {{- end }}
      containers:
        - name: skein
          {{- include "skein.container" (list . .Values.image) | nindent 10 }}
          args: [
            {{ ternary "/etc/skein/auth.conf" "sh, /etc/skein/chart/start.sh" $plain }},
            {{- include "skein.options" . | trim | nindent 12 }}
          ]
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
            {{- if not $plain }}
            - {name: PASSWORD_KEY, value: {{ include "skein.passwordKey" . | quote }}}
            {{- end }}
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            - {name: ZONE, valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}}
            {{- if and (eq .Values.mode "cluster") (not $plain) }}
            - {name: SHARDS, valueFrom: {configMapKeyRef: {name: {{ $name }}, key: shards}}}
            {{- end }}
            {{- with .Values.extraEnv }}{{ toYaml . | nindent 12 }}{{ end }}
          ports:
            - {name: redis, containerPort: 6379}
            {{- if ne .Values.mode "single" }}
            - {name: bus, containerPort: 16379}
            {{- end }}
            {{- if eq .Values.mode "group" }}
            - {name: discovery, containerPort: 26379}
            {{- end }}
            - {name: metrics, containerPort: 9121}
          readinessProbe:
            httpGet: {path: /readyz, port: metrics, scheme: {{ $scheme }}}
            {{- with include "skein.staleNameSeconds" . }}
            # A rollout or drain must not make this pod a primary while DNS caches have its old address.
            initialDelaySeconds: {{ add . 2 }}
            {{- end }}
            periodSeconds: 2
            timeoutSeconds: 2
          # This probe passes during loading and long scripts, so no startup probe is needed.
          livenessProbe:
            httpGet: {path: /healthz, port: metrics, scheme: {{ $scheme }}}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # The memory above maxmemory is for buffers, fragmentation and snapshots.
          resources: {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /data}
      {{- if $plain }}
            - {name: auth, mountPath: /etc/skein, readOnly: true}
      volumes:
        - name: auth
          secret: {secretName: {{ $name }}}
      {{- else }}
            {{- range append (keys $secrets | sortAlpha) "chart" }}
            - {name: {{ . }}, mountPath: /etc/skein/{{ . }}, readOnly: true}
            {{- end }}
            {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
        {{- with .Values.sidecars }}{{ toYaml . | nindent 8 }}{{ end }}
      volumes:
        {{- range $volume, $secret := $secrets }}
        - name: {{ $volume }}
          secret: {secretName: {{ quote $secret }}}
        {{- end }}
        - name: chart
          configMap: {name: {{ $name }}}
        {{- with .Values.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
      {{- end }}
  {{- if not .Values.persistence.enabled }}
        - name: data
          emptyDir: {}
  {{- else }}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ .Values.persistence.size }}}
  {{- end }}
