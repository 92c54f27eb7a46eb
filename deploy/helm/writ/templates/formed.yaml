{{- /* The nodes form no cluster while the ConfigMap NAME-formed exists. A job creates it, so it is no part of the release,
       and outlasts it as the volumes do. The job is no hook, because --no-hooks must not skip it. */}}
{{- $name := printf "%s-formed" (include "writ.name" .) }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  namespace: {{ quote $.Release.Namespace }}
  labels: {{- include "writ.labels" . | nindent 4 }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  namespace: {{ quote $.Release.Namespace }}
  labels: {{- include "writ.labels" . | nindent 4 }}
rules:
  - {apiGroups: [""], resources: [configmaps], resourceNames: [{{ $name }}], verbs: [create, patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
  namespace: {{ quote $.Release.Namespace }}
  labels: {{- include "writ.labels" . | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}, namespace: {{ .Release.Namespace | quote }}}
{{- if not .Values.maintenance }}
{{- $job := dict "root" . "component" "formed" "serviceAccountName" $name }}
{{- $_ := set $job "command" (list "bash" "-c" (print (.Files.Get "files/request.sh") (.Files.Get "files/formed.sh")) "formed" .Release.Namespace $name) }}
{{- $_ := set $job "mounts" (list (dict "name" "kubernetes" "mountPath" "/etc/writ/kubernetes" "readOnly" true)) }}
{{- $_ := set $job "volumes" (list (include "writ.kubernetesVolume" . | fromYaml)) }}
{{- $pod := include "writ.jobPod" $job }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- /* A job cannot be changed, and each revision runs one. */}}
  name: {{ $name }}-{{ print $pod .Release.Revision .Values.formCluster | sha256sum | trunc 6 }}
  namespace: {{ quote $.Release.Namespace }}
  labels: {{- include "writ.labels" . | nindent 4 }}
spec:
  template: {{- $pod | nindent 4 }}
{{- end }}
