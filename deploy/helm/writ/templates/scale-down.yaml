{{- $name := include "writ.name" . }}
{{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- /* Without access to the cluster, the job itself finds out whether there is anything to do. */}}
{{- if or (not $running) (gt (int $running.spec.replicas) (int .Values.replicas)) }}
{{- $job := dict "root" . "component" "scale-down" }}
{{- $_ := set $job "command" (list "sh" "-c" (.Files.Get "files/scale-down.sh") "scale-down" $name (toString (int .Values.replicas)) (ternary "unknown" "needed" (empty $running))) }}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-scale-down
  labels: {{- include "writ.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 1
  activeDeadlineSeconds: {{ int .Values.jobs.timeoutSeconds }}
  template: {{- include "writ.jobPod" $job | nindent 4 }}
{{- end }}
