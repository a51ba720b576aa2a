{{- define "skein.resizeEnv" }}
{{- $name := include "skein.name" . }}
- {name: NAME, value: {{ $name }}}
- {name: DOMAIN, value: {{ include "skein.domain" . }}}
- {name: SHARDS, value: {{ quote .Values.cluster.shards }}}
- {name: STALL_SECONDS, value: {{ quote .Values.cluster.resizeStallSeconds }}}
- {name: PODS, value: {{ include "skein.pods" . | quote }}}
- {name: REVISION, value: {{ include "skein.revision" . | quote }}}
- {name: APPLIED_SHARDS, valueFrom: {configMapKeyRef: {name: {{ $name }}, key: shards, optional: true}}}
- {name: APPLIED_PODS, valueFrom: {configMapKeyRef: {name: {{ $name }}, key: pods, optional: true}}}
- {name: APPLIED_REVISION, valueFrom: {configMapKeyRef: {name: {{ $name }}, key: revision, optional: true}}}
{{- end }}

{{- if and (eq .Values.mode "cluster") (not .Values.plainManifest) }}
{{- /*
A rollback reuses the hooks of an old revision, so every revision has this job, and it decides at run time what to do.
Under Helm, all four hooks share one name, so that each run stops a job that an interrupted command has left behind.
Argo CD also syncs an unchanged revision, where one job could not tell whether it runs before or after the sync.
*/}}
{{- $jobs := dict "-resize" "pre-upgrade,post-upgrade,pre-rollback,post-rollback" }}
{{- if not (include "skein.canLookUp" .) }}
  {{- $jobs = dict "-presync" "pre-upgrade,pre-rollback" "-resize" "post-upgrade,post-rollback" }}
{{- end }}
{{- /* A hook can run before the chart has created its service account. */}}
{{- $account := ternary "" (include "skein.serviceAccount" .) .Values.serviceAccount.create }}
{{- range $suffix, $hooks := $jobs }}
{{- $env := print (include "skein.resizeEnv" $) (ternary "\n- {name: PRESYNC, value: 'yes'}" "" (eq $suffix "-presync")) }}
{{- $annotations := dict "helm.sh/hook" $hooks "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" }}
---
apiVersion: batch/v1
kind: Job
metadata: {{- include "skein.metadata" (list $ $suffix (dict "annotations" $annotations)) }}
spec:
  backoffLimit: 0
  ttlSecondsAfterFinished: 86400
  template: {{- include "skein.jobPod" (dict "root" $ "name" "resize" "env" $env "account" $account) | nindent 4 }}
{{- end }}
{{- end }}
