{{/* Valid for a Service, and short enough for the suffixes of pods, jobs and revisions. The digest keeps
     long names distinct. */}}
{{- define "writ.name" -}}
{{- $name := .Release.Name | replace "." "-" }}
{{- if .Values.fullnameOverride }}{{ $name = .Values.fullnameOverride }}
{{- else if regexMatch "^[0-9]" $name }}{{ $name = print "writ-" $name }}
{{- else if not (contains "writ" $name) }}{{ $name = print $name "-writ" }}
{{- end }}
{{- if gt (len $name) 42 }}{{ $name = printf "%s-%s" (trunc 35 $name | trimAll "-") (sha256sum $name | trunc 6) }}{{ end }}
{{- $name }}
{{- end }}

{{- define "writ.instance" -}}
app.kubernetes.io/name: writ
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "writ.selector" -}}
{{ include "writ.instance" . }}
app.kubernetes.io/component: node
{{- end }}

{{- define "writ.chartLabels" -}}
{{ include "writ.instance" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{/* The argument is a list of maps. If a label is in several, the first one counts. */}}
{{- define "writ.userLabels" -}}
{{- $labels := dict }}
{{- range reverse . }}{{ range $key, $value := . }}{{ $_ := set $labels $key $value }}{{ end }}{{ end }}
{{- with $labels }}{{ toYaml . }}{{ end }}
{{- end }}

{{- define "writ.labels" -}}
{{ include "writ.chartLabels" . }}
{{- with .Values.commonLabels }}{{ toYaml . | nindent 0 }}{{ end }}
{{- end }}

{{- define "writ.domain" -}}
{{ include "writ.name" . }}-nodes.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{- define "writ.service" -}}
{{ include "writ.name" . }}.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{- define "writ.secret" -}}
{{ .Values.existingSecret | default (include "writ.name" .) | quote }}
{{- end }}

{{/* The Secret with the nodes' certificate. Empty: there is no TLS. */}}
{{- define "writ.tlsSecret" -}}
{{- if .Values.tls.secretName }}{{ .Values.tls.secretName }}
{{- else if .Values.production }}{{ include "writ.name" . }}-tls
{{- end -}}
{{- end }}

{{/* What all containers have in common. */}}
{{- define "writ.container" -}}
image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}{{ with .Values.image.digest }}@{{ . }}{{ end }}"
imagePullPolicy: {{ .Values.image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext: {{ toJson .Values.securityContext }}
{{- end }}

{{/* What all pods have in common. */}}
{{- define "writ.pod" -}}
enableServiceLinks: false
securityContext: {{ toJson .Values.podSecurityContext }}
nodeSelector: {{ toJson .Values.nodeSelector }}
tolerations: {{ toJson .Values.tolerations }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
{{- range . }}
  - {{ kindIs "map" . | ternary . (dict "name" .) | toJson }}
{{- end }}
{{- end }}
{{- end }}

{{- define "writ.rackSource" -}}
{{- if ne .Values.rack.source "auto" -}}
{{ .Values.rack.source }}
{{- else if and (semverCompare ">=1.35.0-0" .Capabilities.KubeVersion.Version) (eq .Values.rack.label "topology.kubernetes.io/zone") -}}
podLabel
{{- else -}}
node
{{- end -}}
{{- end }}

{{/* Helm reads on and off as booleans. It reads numbers as floating point, which toJson prints without an exponent. */}}
{{- define "writ.value" -}}
{{- if kindIs "bool" . }}{{ ternary "on" "off" . | quote }}
{{- else }}{{ toJson . }}
{{- end -}}
{{- end }}

{{- define "writ.settings" -}}
{{- $settings := dict }}
{{- $options := .Values.tls.options | default "" }}
{{- if .Values.production }}
{{- $_ := set $settings "metrics-login" "on" }}
{{- $_ := set $settings "replace-after" "10m" }}
{{- if not (regexMatch "login=|certificates=" $options) }}{{ $options = print $options " login=scram-sha-512,scram-sha-256" | trim }}{{ end }}
{{- end }}
{{- $listeners := list }}
{{- with (.Values.settings).listener }}{{ $listeners = kindIs "slice" . | ternary . (list .) }}{{ end }}
{{- if include "writ.tlsSecret" . }}
{{- $_ := set $settings "tls-certificate" "/etc/writ/tls/tls.crt" }}
{{- $_ := set $settings "tls-key" "/etc/writ/tls/tls.key" }}
{{- $_ := set $settings "admin-tls" (ternary "optional" "on" .Values.tls.plaintext) }}
{{- if not .Values.tls.plaintext }}{{ $_ := set $settings "kafka-listen" "off" }}{{ end }}
{{- $listeners = prepend $listeners (printf "tls=*:9093 tls=on %s" $options | trim) }}
{{- end }}
{{- with .Values.tier }}
{{- with .bucket }}{{ $_ := set $settings "tier-store" . }}{{ end }}
{{- with .endpoint }}{{ $_ := set $settings "tier-endpoint" . }}{{ end }}
{{- with .region }}{{ $_ := set $settings "tier-region" . }}{{ end }}
{{- with .addressing }}{{ $_ := set $settings "tier-addressing" . }}{{ end }}
{{- with .encryption }}{{ $_ := set $settings "tier-encryption" . }}{{ end }}
{{- with .credentialsCommand }}{{ $_ := set $settings "tier-credentials-command" . }}{{ end }}
{{- if and .credentialsCommand .credentialsSecret }}{{ fail "set only one of tier.credentialsCommand and tier.credentialsSecret" }}{{ end }}
{{- if .credentialsSecret }}{{ $_ := set $settings "tier-credentials-file" "/etc/writ/tier/credentials" }}{{ end }}
{{- if .existingClaim }}{{ $_ := set $settings "tier-store" "/tier" }}{{ end }}
{{- end }}
{{- range $key, $value := omit (.Values.settings | default dict) "join-role" }}
{{- if not (kindIs "invalid" $value) }}{{ $_ := set $settings $key $value }}{{ end }}
{{- end }}
{{- $_ := set $settings "listener" $listeners }}
{{- range $key, $value := $settings }}
{{ $key }}: {{ include "writ.value" $value }}
{{- end }}
{{- end }}

{{/* The variables and the volume for a webIdentity that has a roleArn. */}}
{{- define "writ.identityEnv" -}}
- {name: AWS_ROLE_ARN, value: {{ quote .roleArn }}}
- {name: AWS_WEB_IDENTITY_TOKEN_FILE, value: /etc/writ/identity/token}
{{- with .endpoint }}
- {name: AWS_ENDPOINT_URL_STS, value: {{ quote . }}}
{{- end }}
{{- end }}

{{- define "writ.identityVolume" -}}
- name: web-identity
  projected:
    sources:
      - serviceAccountToken: {path: token, audience: {{ .audience | default "sts.amazonaws.com" | quote }}, expirationSeconds: 3600}
{{- end }}

{{/* The credentials for files/request.sh. */}}
{{- define "writ.kubernetesVolume" -}}
{name: kubernetes, projected: {sources: [{serviceAccountToken: {path: token}}, {configMap: {name: kube-root-ca.crt}}]}}
{{- end }}

{{- define "writ.kafkaPorts" -}}
{{- if or (not (include "writ.tlsSecret" .)) .Values.tls.plaintext }}
- {name: kafka, port: 9092}
{{- end }}
{{- if include "writ.tlsSecret" . }}
- {name: kafka-tls, port: 9093}
{{- end }}
{{- end }}

{{/* The pod of a job that runs writ commands as the administrator. The argument has the keys root,
     component, command, and optionally mounts, volumes, serviceAccountName, environmentSecret, identity,
     and optional if the pod must start without the Secrets. */}}
{{- define "writ.jobPod" -}}
{{- $values := .root.Values }}
{{- $trusts := and (include "writ.tlsSecret" .root) $values.tls.caKey -}}
metadata:
  labels:
    {{- include "writ.chartLabels" .root | nindent 4 }}
    app.kubernetes.io/component: {{ .component }}
    {{- with include "writ.userLabels" (list $values.jobs.podLabels $values.commonLabels) }}{{ . | nindent 4 }}{{ end }}
  {{- with $values.jobs.podAnnotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  {{- include "writ.pod" .root | nindent 2 }}
  {{- with .serviceAccountName }}
  serviceAccountName: {{ . }}
  {{- end }}
  automountServiceAccountToken: false
  restartPolicy: Never
  containers:
    - name: writ
      {{- include "writ.container" .root | nindent 6 }}
      command: {{ toJson .command }}
      resources: {{ toJson $values.jobs.resources }}
      env:
        - name: WRIT_SERVER
          value: {{ if include "writ.tlsSecret" .root }}https{{ else }}http{{ end }}://{{ include "writ.service" .root }}:9192
        - name: WRIT_TOKEN
          valueFrom:
            secretKeyRef: {name: {{ include "writ.secret" .root }}, key: admin-token, optional: {{ not (empty .optional) }}}
        {{- if $trusts }}
        - {name: WRIT_CA, value: /etc/writ/tls/ca.crt}
        {{- end }}
        {{- with .identity }}{{ include "writ.identityEnv" . | nindent 8 }}{{ end }}
      {{- with .environmentSecret }}
      envFrom:
        - secretRef: {name: {{ quote . }}}
      {{- end }}
      volumeMounts:
        - {name: tmp, mountPath: /tmp}
        {{- if $trusts }}
        - {name: authority, mountPath: /etc/writ/tls, readOnly: true}
        {{- end }}
        {{- if .identity }}
        - {name: web-identity, mountPath: /etc/writ/identity, readOnly: true}
        {{- end }}
        {{- range .mounts }}
        - {{ toJson . }}
        {{- end }}
  volumes:
    - {name: tmp, emptyDir: {}}
    {{- if $trusts }}
    - name: authority
      secret:
        secretName: {{ quote (include "writ.tlsSecret" .root) }}
        optional: {{ not (empty .optional) }}
        items: [{key: {{ $values.tls.caKey }}, path: ca.crt}]
    {{- end }}
    {{- with .identity }}{{ include "writ.identityVolume" . | nindent 4 }}{{ end }}
    {{- range .volumes }}
    - {{ toJson . }}
    {{- end }}
{{- end }}
