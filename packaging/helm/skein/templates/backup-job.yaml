{{- define "skein.backupEnv" }}
- {name: ADDRESS, value: "{{ include "skein.name" . }}-client.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}:6379"}
- {name: DIRECTORY, value: /backups/{{ include "skein.name" . }}}
- {name: KEEP, value: {{ int .Values.backup.keep | quote }}}
{{- end }}

{{- if .Values.backup.enabled -}}
apiVersion: batch/v1
kind: CronJob
metadata: {{- include "skein.metadata" (list . "-backup") }}
spec:
  schedule: {{ quote .Values.backup.schedule }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      # A backup fails during a failover or a resize, so it is retried.
      backoffLimit: 6
      activeDeadlineSeconds: {{ int .Values.backup.timeoutSeconds }}
      template:
        {{- include "skein.jobPod" (dict "root" . "name" "backup" "env" (include "skein.backupEnv" .) "account" (include "skein.serviceAccount" .) "claim" .Values.backup.claimName) | nindent 8 }}
{{- end }}
