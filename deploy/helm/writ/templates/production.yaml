{{- if .Values.production }}
{{- $name := include "writ.name" . }}
{{- $settings := .Values.settings | default dict }}
{{- $external := .Values.external }}
{{- if and (has (toString .Values.formCluster) (list "on" "true")) (or (lt (int .Values.replicas) 3) (lt (int .Values.initialVoters) 3)) }}
{{- fail "production needs at least three replicas and three initialVoters" }}
{{- end }}
{{- if .Values.tls.plaintext }}{{ fail "production cannot be combined with tls.plaintext" }}{{ end }}
{{- range list "kafka-listen" "admin-tls" "cluster-tls" "form-production" }}
{{- if hasKey $settings . }}{{ fail (printf "with production, settings.%s is managed by the chart" .) }}{{ end }}
{{- end }}
{{- $kafka := list }}
{{- with $settings.listener }}{{ $kafka = kindIs "slice" . | ternary . (list .) }}{{ end }}
{{- if $external.enabled }}{{ $kafka = append $kafka $external.options }}{{ end }}
{{- with .Values.tls.options }}{{ if contains "certificates=" . }}{{ $kafka = append $kafka (print "tls=on " .) }}{{ end }}{{ end }}
{{- range $kafka }}
{{- if not (and (contains "tls=on" .) (regexMatch "login=|certificates=(optional|required)" .)) }}
{{- fail (printf "with production, every listener needs tls=on, and login= or certificates=, unlike %q" .) }}
{{- end }}
{{- end }}
{{- $events := get $settings "events-listen" | default list }}
{{- range kindIs "slice" $events | ternary $events (list $events) }}
{{- if or (not (contains "tls=on" .)) (contains "anonymous=on" .) }}
{{- fail "with production, settings.events-listen needs tls=on, without anonymous=on" }}
{{- end }}
{{- end }}
{{- if and .Values.metrics.serviceMonitor (not .Values.metrics.tokenSecret) (not (hasKey $settings "metrics-login")) }}
{{- fail "with production, metrics need a login: set metrics.tokenSecret, and create that Secret after the installation" }}
{{- end }}
{{- if not .Values.tls.secretName }}
{{- if .Values.existingSecret }}
{{- fail "production with existingSecret needs tls.secretName, because a generated authority could change at each rendering" }}
{{- end }}
{{- if ne (toString .Values.tls.caKey) "ca.crt" }}{{ fail "tls.caKey needs tls.secretName" }}{{ end }}

{{- /* localhost is for kubectl port-forward. */}}
{{- $short := printf "%s.%s" $name .Release.Namespace }}
{{- $hosts := list (include "writ.service" .) (printf "*.%s" (include "writ.domain" .)) $name $short (print $short ".svc") "localhost" }}
{{- $addresses := list "127.0.0.1" }}
{{- if $external.enabled }}
{{- with $external.domain }}{{ $hosts = concat $hosts (list . (print "*." .)) }}{{ end }}
{{- range $external.addresses }}
{{- $host := regexReplaceAll ":[0-9]+$" . "" | trimAll "[]" }}
{{- if regexMatch "^[0-9.]+$|:" $host }}{{ $addresses = append $addresses $host }}{{ else }}{{ $hosts = append $hosts $host }}{{ end }}
{{- end }}
{{- end }}
{{- $names := concat $hosts $addresses | join "," }}

{{- $oldAuthority := (lookup "v1" "Secret" .Release.Namespace (print $name "-authority")).data }}
{{- $authority := "" }}
{{- if $oldAuthority }}{{ $authority = buildCustomCert (get $oldAuthority "ca.crt") (get $oldAuthority "ca.key") }}
{{- else }}{{ $authority = genCA (print "Writ " $name) 7300 }}
{{- end }}

{{- /* An upgrade issues a new certificate if the names have changed, or after half of its two years. */}}
{{- $old := lookup "v1" "Secret" .Release.Namespace (print $name "-tls") }}
{{- $issued := dig "metadata" "annotations" "writ/issued" "0" $old | int64 }}
{{- $data := $old.data | default dict }}
{{- if or (ne (get $data "ca.crt") (b64enc $authority.Cert)) (ne (dig "metadata" "annotations" "writ/names" "" $old) $names)
          (gt (sub (now | unixEpoch) $issued) (mul 365 86400)) }}
{{- $certificate := genSignedCert $name $addresses $hosts 730 $authority }}
{{- $data = dict "ca.crt" (b64enc $authority.Cert) "tls.crt" (b64enc $certificate.Cert) "tls.key" (b64enc $certificate.Key) }}
{{- $issued = now | unixEpoch }}
{{- end }}
# No pod mounts this Secret. Only Helm reads it, to issue the next certificate.
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}-authority
  namespace: {{ quote $.Release.Namespace }}
  labels: {{- include "writ.labels" . | nindent 4 }}
  annotations:
    # The clients trust this authority, also after a reinstallation.
    helm.sh/resource-policy: keep
data:
  ca.crt: {{ b64enc $authority.Cert }}
  ca.key: {{ b64enc $authority.Key }}
---
apiVersion: v1
kind: Secret
type: kubernetes.io/tls
metadata:
  name: {{ $name }}-tls
  namespace: {{ quote $.Release.Namespace }}
  labels: {{- include "writ.labels" . | nindent 4 }}
  annotations:
    writ/names: {{ quote $names }}
    writ/issued: {{ quote $issued }}
data: {{- toYaml $data | nindent 2 }}
{{- end }}
{{- end }}
