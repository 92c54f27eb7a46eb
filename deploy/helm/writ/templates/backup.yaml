{{- with .Values.backup }}
{{- if or .enabled $.Values.production }}
{{- $location := .location | default "/backup/writ" }}
{{- if not (or (hasPrefix "s3://" $location) (hasPrefix "/backup/" $location)) }}
{{- fail "backup.location must be s3://BUCKET/PREFIX, or a directory below /backup" }}
{{- end }}
{{- $hasOwnClaim := and (not .existingClaim) (hasPrefix "/backup/" $location) }}
{{- $claim := $hasOwnClaim | ternary (printf "%s-backup" (include "writ.name" $)) .existingClaim }}
{{- $job := dict "root" $ "component" "backup" "environmentSecret" .environmentSecret "serviceAccountName" (include "writ.name" $) }}
{{- $command := list "writ" "backup" $location }}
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
{{- with $claim }}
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
{{- if $hasOwnClaim }}
{{- /* A claim cannot shrink or change its class, so one that exists keeps both. */}}
{{- $existing := (lookup "v1" "PersistentVolumeClaim" $.Release.Namespace $claim).spec | default dict }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ $claim }}
  namespace: {{ quote $.Release.Namespace }}
  labels: {{- include "writ.labels" $ | nindent 4 }}
  annotations: # the backup outlasts the release, as the nodes' volumes do
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
spec:
  accessModes: [ReadWriteOnce]
  {{- if hasKey $existing "storageClassName" }}
  storageClassName: {{ quote $existing.storageClassName }}
  {{- else if $.Values.persistence.storageClass }}
  storageClassName: {{ eq $.Values.persistence.storageClass "-" | ternary "" $.Values.persistence.storageClass | quote }}
  {{- end }}
  resources:
    requests:
      storage: {{ dig "resources" "requests" "storage" $.Values.persistence.size $existing | toJson }}
{{- if not $existing.volumeName }}
{{- /* Most classes bind a claim only for a pod, and helm --wait would wait for the first backup. */}}
{{- $binder := dict "root" $ "component" "backup-volume" "command" (list "writ" "version") }}
{{- $_ := set $binder "mounts" (list (dict "name" "backup" "mountPath" "/backup")) }}
{{- $_ := set $binder "volumes" (list (dict "name" "backup" "persistentVolumeClaim" (dict "claimName" $claim))) }}
{{- $pod := include "writ.jobPod" $binder }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- /* The pod of a Job cannot change, so another pod gets another name. */}}
  name: {{ include "writ.name" $ }}-bind-{{ sha256sum $pod | trunc 5 }}
  namespace: {{ quote $.Release.Namespace }}
  labels: {{- include "writ.labels" $ | nindent 4 }}
spec:
  template: {{- $pod | nindent 4 }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
