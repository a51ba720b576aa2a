{{- /* One address that leads to a group's primary, for clients without Sentinel support. */}}
{{- if .Values.primaryService.enabled }}
{{- $values := .Values.primaryService }}
{{- $image := deepCopy $values.image }}
{{- /* CRI-O can refuse a name without a registry. The default value has none, so that global.imageRegistry applies to it. */}}
{{- if and (eq $image.repository "haproxy") (not (.Values.global).imageRegistry) }}
  {{- $_ := set $image "repository" "docker.io/library/haproxy" }}
{{- end }}
{{- $selector := include "skein.proxySelector" . -}}
apiVersion: v1
kind: Service
metadata: {{- include "skein.metadata" (list . "-primary" (pick $values "annotations")) }}
spec:
  {{- include "skein.exposure" $values }}
  selector:
    {{ $selector }}
  ports:
    - {{ include "skein.servicePort" $values }}
---
apiVersion: v1
kind: ConfigMap
metadata: {{- include "skein.metadata" (list . "-primary") }}
data:
  haproxy.cfg: | {{- include "skein.proxyConfig" . | nindent 4 }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {{- include "skein.metadata" (list . "-primary") }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      {{ $selector }}
---
apiVersion: apps/v1
kind: Deployment
metadata: {{- include "skein.metadata" (list . "-primary") }}
spec:
  replicas: {{ int $values.replicas }}
  strategy:
    rollingUpdate: {maxSurge: 1, maxUnavailable: 0}
  selector:
    matchLabels:
      {{ $selector }}
  template:
    metadata:
      labels: {{- include "skein.labels" (list .Values.commonLabels (fromYaml $selector)) | nindent 8 }}
      {{- $checksum := dict "checksum/config" (include "skein.proxyConfig" . | sha256sum) }}
      annotations: {{- merge $checksum ($values.podAnnotations | default dict) | toYaml | nindent 8 }}
    spec:
      {{- include "skein.pod" . | nindent 6 }}
      {{- with include "skein.serviceAccount" . }}{{ include "skein.accountFields" . | nindent 6 }}{{ end }}
      topologySpreadConstraints:
        {{- include "skein.workerSpread" (list . $selector) | nindent 8 }}
          # A rollout does not count the pods that it is about to remove.
          matchLabelKeys: [pod-template-hash]
      affinity: {{- include "skein.zoneAffinity" $selector | nindent 8 }}
      containers:
        - name: haproxy
          {{- include "skein.container" (list . $image) | nindent 10 }}
          command: [haproxy, -W, -db, -f, /etc/haproxy/haproxy.cfg]
          env:
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
          ports:
            - {name: redis, containerPort: 6379}
            - {name: probes, containerPort: 8404}
          readinessProbe:
            httpGet: {path: /healthz, port: probes}
            # HAProxy takes every server for the primary until it has checked them.
            initialDelaySeconds: 2
            periodSeconds: 2
            timeoutSeconds: 2
          livenessProbe:
            httpGet: {path: /healthz, port: probes}
            periodSeconds: 10
            timeoutSeconds: 5
          lifecycle:
            # New connections arrive until every worker has removed this pod from the Service.
            preStop: {exec: {command: [sleep, "5"]}}
          resources: {{- toYaml $values.resources | nindent 12 }}
          volumeMounts:
            - {name: config, mountPath: /etc/haproxy, readOnly: true}
      volumes:
        - name: config
          configMap: {name: {{ include "skein.name" . }}-primary}
{{- end }}
