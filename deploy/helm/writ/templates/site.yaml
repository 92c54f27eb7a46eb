{{- with .Values.otherSite }}
{{- if ne (empty .servers) (empty .tokenSecret) }}{{ fail "set both otherSite.servers and otherSite.tokenSecret" }}{{ end }}
{{- if and .servers (not $.Values.maintenance) (ne (toString $.Values.formCluster) "restore") }}
{{- $source := dict "kind" "writ" "servers" .servers }}
{{- if hasPrefix "http://" (first .servers) }}{{ $_ := set $source "tls" "off" }}{{ end }}
{{- with .ca }}{{ $_ := set $source "tls" (dict "ca" .) }}{{ end }}
{{- $link := dict "kind" "Link" "name" "site" "source" $source }}
{{- $nodes := ternary (int $.Values.replicas) 0 $.Release.IsInstall }}
{{- $job := dict "root" $ "component" "site" }}
{{- $_ := set $job "command" (list "sh" "-c" ($.Files.Get "files/site.sh") "site" (toString $nodes) (toJson $link)) }}
{{- $_ := set $job "mounts" (list (dict "name" "site" "mountPath" "/site" "readOnly" true)) }}
{{- $_ := set $job "volumes" (list (dict "name" "site" "secret" (dict "secretName" .tokenSecret "defaultMode" 288))) }}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "writ.name" $ }}-site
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
