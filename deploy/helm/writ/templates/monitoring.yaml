{{- $name := include "writ.name" . }}
{{- if .Values.metrics.serviceMonitor }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ $name }}
  namespace: {{ quote $.Release.Namespace }}
  labels:
    {{- include "writ.chartLabels" . | nindent 4 }}
    {{- with include "writ.userLabels" (list .Values.metrics.labels .Values.commonLabels) }}{{ . | nindent 4 }}{{ end }}
spec:
  selector:
    matchLabels: {{- include "writ.selector" . | nindent 6 }}
  endpoints:
    - port: admin
      interval: {{ .Values.metrics.interval }}
      {{- if include "writ.tlsSecret" . }}
      scheme: https
      tlsConfig:
        serverName: {{ include "writ.service" . }}
        {{- with .Values.tls.caKey }}
        ca: {secret: {name: {{ include "writ.tlsSecret" $ }}, key: {{ . }}}}
        {{- end }}
      {{- end }}
      {{- with .Values.metrics.tokenSecret }}
      authorization: {credentials: {name: {{ . }}, key: token}}
      {{- end }}
      relabelings:
        # The rules aggregate by job, so each release has its own.
        - {action: replace, targetLabel: job, replacement: {{ .Release.Namespace }}/{{ $name }}}
        - {action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name]}
{{- end }}
{{- if .Values.metrics.rules }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name }}
  namespace: {{ quote $.Release.Namespace }}
  labels:
    {{- include "writ.chartLabels" . | nindent 4 }}
    {{- with include "writ.userLabels" (list .Values.metrics.labels .Values.commonLabels) }}{{ . | nindent 4 }}{{ end }}
spec:
  {{- .Files.Get "files/alarms.yaml" | replace "job=\"writ\"" (printf "job=\"%s/%s\"" .Release.Namespace $name) | fromYaml | toYaml | nindent 2 }}
{{- end }}
