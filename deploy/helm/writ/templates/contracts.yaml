{{- $name := printf "%s-contracts" (include "writ.name" .) }}
{{- with .Values.contracts }}
{{- if and .files .existingConfigMap }}{{ fail "set only one of contracts.files and contracts.existingConfigMap" }}{{ end }}
{{- if .files }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  namespace: {{ quote $.Release.Namespace }}
  labels: {{- include "writ.labels" $ | nindent 4 }}
data: {{- toYaml .files | nindent 2 }}
{{- end }}
{{- if and (or .files .existingConfigMap) (not $.Values.maintenance) (ne (toString $.Values.formCluster) "restore") }}
{{- $nodes := ternary (int $.Values.replicas) 0 $.Release.IsInstall }}
{{- $job := dict "root" $ "component" "contracts" }}
{{- $_ := set $job "command" (concat (list "sh" "-c" ($.Files.Get "files/apply.sh") "apply" (toString $nodes)) .arguments) }}
{{- $_ := set $job "mounts" (list (dict "name" "contracts" "mountPath" "/contracts" "readOnly" true)) }}
{{- $_ := set $job "volumes" (list (dict "name" "contracts" "configMap" (dict "name" (.existingConfigMap | default $name)))) }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}
  namespace: {{ quote $.Release.Namespace }}
  labels: {{- include "writ.labels" $ | nindent 4 }}
  annotations:
    helm.sh/hook: post-install,post-upgrade
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  backoffLimit: 2
  activeDeadlineSeconds: {{ int $.Values.jobs.timeoutSeconds }}
  template: {{- include "writ.jobPod" $job | nindent 4 }}
{{- end }}
{{- end }}
