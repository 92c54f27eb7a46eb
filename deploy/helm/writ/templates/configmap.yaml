{{- $name := include "writ.name" . }}
{{- $external := .Values.external }}
{{- $addresses := $external.addresses | default list }}
{{- $replicas := int .Values.replicas }}
{{- range list "data" "node" "open" "cluster-nodes" "form-cluster" "initial-voters" "advertise-host" "admin-listen" }}
{{- if hasKey ($.Values.settings | default dict) . }}{{ fail (printf "settings.%s is managed by the chart" .) }}{{ end }}
{{- end }}
{{- with .Values.tier }}
{{- if and .bucket .existingClaim }}{{ fail "set either tier.bucket or tier.existingClaim" }}{{ end }}
{{- if and (not .bucket) (or .endpoint .region .credentialsSecret .environmentSecret) }}
{{- fail "tier.endpoint, tier.region and the tier's Secrets need tier.bucket" }}
{{- end }}
{{- end }}
{{- if $external.enabled }}
{{- if and (contains "tls=on" $external.options) (not (include "writ.tlsSecret" .)) }}
{{- fail "external.options has tls=on, which needs tls.secretName" }}
{{- end }}
{{- if and $external.loadBalancerSourceRanges (ne $external.type "LoadBalancer") }}
{{- fail "external.loadBalancerSourceRanges needs the type LoadBalancer" }}
{{- end }}
{{- if and (not $external.domain) (lt (len $addresses) $replicas) }}
{{- fail "external needs a domain, or one of external.addresses for each replica" }}
{{- end }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  namespace: {{ quote $.Release.Namespace }}
  labels: {{- include "writ.labels" . | nindent 4 }}
data:
  writ.conf: |
    {{- include "writ.settings" . | trim | nindent 4 }}
  # Only a node with an empty volume needs these, so a change restarts no pod.
  formation.conf: |
    form-cluster: {{ include "writ.value" .Values.formCluster }}
    initial-voters: {{ int .Values.initialVoters }}
    {{- if .Values.production }}
    form-production: "on"
    first-password-file: /etc/writ/secret/administrator-password
    {{- end }}
    cluster-nodes:
      {{- range until $replicas }}
      - {{ $name }}-{{ . }}.{{ include "writ.domain" $ }}
      {{- end }}
  {{- if $external.enabled }}
  {{- range $i := until $replicas }}
  {{- $port := eq $external.type "NodePort" | ternary (add $external.firstNodePort $i) (int64 $external.port) }}
  {{- $address := printf "%s-%d.%s:%d" $name $i $external.domain $port }}
  {{- if lt $i (len $addresses) }}{{ $address = index $addresses $i }}{{ end }}
  {{ $name }}-{{ $i }}.conf: |
    listener: {{ printf "external=*:9094 advertise=%s %s" $address $external.options | trim | quote }}
  {{- end }}
  {{- end }}
