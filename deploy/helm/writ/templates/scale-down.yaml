{{- $name := include "writ.name" . }}
{{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- /* A rollback runs the hook that was stored with the old revision, and Argo CD renders without access to the
       cluster. In both cases the job itself finds out whether there is anything to do. */}}
{{- $hooks := list (dict "name" "rollback" "event" "pre-rollback" "need" "unknown") }}
{{- if or (not $running) (gt (int $running.spec.replicas) (int .Values.replicas)) }}
{{- $hooks = append $hooks (dict "name" "scale-down" "event" "pre-upgrade" "need" (ternary "unknown" "needed" (empty $running))) }}
{{- end }}
{{- range $hooks }}
{{- /* Argo CD also runs the hook before the first installation, when the Secrets may not exist. */}}
{{- $job := dict "root" $ "component" "scale-down" "optional" true }}
{{- $_ := set $job "command" (list "sh" "-c" ($.Files.Get "files/scale-down.sh") "scale-down" $name (include "writ.domain" $) (toString (int $.Values.replicas)) .need) }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-{{ .name }}
  namespace: {{ quote $.Release.Namespace }}
  labels: {{- include "writ.labels" $ | nindent 4 }}
  annotations:
    helm.sh/hook: {{ .event }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 1
  activeDeadlineSeconds: {{ int $.Values.jobs.timeoutSeconds }}
  template: {{- include "writ.jobPod" $job | nindent 4 }}
{{- end }}
