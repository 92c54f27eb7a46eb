apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "writ.name" . }}
  namespace: {{ quote $.Release.Namespace }}
  labels: {{- include "writ.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "writ.selector" . | nindent 6 }}
