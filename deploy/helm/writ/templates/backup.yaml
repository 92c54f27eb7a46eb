{{- with .Values.backup }}
{{- if or .enabled (and $.Values.production .location) }}
{{- if not (or (hasPrefix "s3://" .location) (and .existingClaim (hasPrefix "/backup/" .location))) }}
{{- fail "backup.location must be s3://BUCKET/PREFIX, or a directory below /backup with backup.existingClaim" }}
{{- end }}
{{- $job := dict "root" $ "component" "backup" "environmentSecret" .environmentSecret "serviceAccountName" (include "writ.name" $) }}
{{- $command := list "writ" "backup" .location }}
{{- with .addressing }}{{ $command = concat $command (list "--s3-addressing" .) }}{{ end }}
{{- with .encryption }}{{ $command = concat $command (list "--s3-encryption" .) }}{{ end }}
{{- with .credentialsCommand }}{{ $command = concat $command (list "--s3-credentials-command" .) }}{{ end }}
{{- $mounts := list }}
{{- $volumes := list }}
{{- if not (has "--secrets" (.arguments | default list)) }}
{{- /* The chart cannot see the keys of an existingSecret, and a missing one must not stop the backups. */}}
{{- $isOptional := not (empty $.Values.existingSecret) }}
{{- if $isOptional }}{{ $command = concat (list "sh" "-c" ($.Files.Get "files/backup.sh") "backup") $command }}
{{- else }}{{ $command = concat $command (list "--secrets" "--passphrase-file" "/etc/writ/backup/passphrase") }}
{{- end }}
{{- $mounts = append $mounts (dict "name" "passphrase" "mountPath" "/etc/writ/backup" "readOnly" true) }}
{{- $items := list (dict "key" "backup-passphrase" "path" "passphrase") }}
{{- $volumes = append $volumes (dict "name" "passphrase" "secret" (dict "secretName" (include "writ.secret" $ | trimAll "\"") "items" $items "optional" $isOptional)) }}
{{- end }}
{{- $_ := set $job "command" (concat $command .arguments) }}
{{- if ($.Values.webIdentity).roleArn }}{{ $_ := set $job "identity" $.Values.webIdentity }}{{ end }}
{{- with .existingClaim }}
{{- $mounts = append $mounts (dict "name" "backup" "mountPath" "/backup") }}
{{- $volumes = append $volumes (dict "name" "backup" "persistentVolumeClaim" (dict "claimName" .)) }}
{{- end }}
{{- $_ := set $job "mounts" $mounts }}
{{- $_ := set $job "volumes" $volumes }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ include "writ.name" $ }}-backup
  namespace: {{ quote $.Release.Namespace }}
  labels: {{- include "writ.labels" $ | nindent 4 }}
spec:
  schedule: {{ .schedule | quote }}
  concurrencyPolicy: Forbid
  suspend: {{ or $.Values.maintenance (eq (toString $.Values.formCluster) "restore") }}
  jobTemplate:
    spec:
      backoffLimit: 2
      activeDeadlineSeconds: {{ int .timeoutSeconds }}
      template: {{- include "writ.jobPod" $job | nindent 8 }}
{{- end }}
{{- end }}
