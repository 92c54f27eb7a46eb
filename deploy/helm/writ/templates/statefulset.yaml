{{- $name := include "writ.name" . }}
{{- $rack := include "writ.rackSource" . }}
{{- $tier := .Values.tier | default dict }}
{{- $identity := ternary dict .Values.webIdentity (empty (.Values.webIdentity).roleArn) }}
{{- $scheme := ternary "HTTP" "HTTPS" (empty (include "writ.tlsSecret" .)) }}
{{- $listener := ternary (omit .Values.external "annotations" "loadBalancerSourceRanges") dict .Values.external.enabled }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  namespace: {{ quote $.Release.Namespace }}
  labels: {{- include "writ.labels" . | nindent 4 }}
spec:
  replicas: {{ int .Values.replicas }}
  serviceName: {{ $name }}-nodes
  # No node is ready before a majority is running. Updates still go one pod at a time.
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels: {{- include "writ.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "writ.selector" . | nindent 8 }}
        {{- with include "writ.userLabels" (list .Values.podLabels .Values.commonLabels) }}{{ . | nindent 8 }}{{ end }}
      annotations:
        checksum/settings: {{ print (include "writ.settings" .) (toJson $listener) | sha256sum }}
        {{- with .Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      {{- include "writ.pod" . | nindent 6 }}
      serviceAccountName: {{ $name }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      terminationGracePeriodSeconds: 90
      affinity:
        {{- with .Values.affinity }}{{ toYaml . | nindent 8 }}{{ end }}
        {{- if not (hasKey (.Values.affinity | default dict) "podAntiAffinity") }}
        podAntiAffinity:
          {{- if eq .Values.antiAffinity "required" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{- include "writ.selector" . | nindent 18 }}
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- include "writ.selector" . | nindent 20 }}
          {{- end }}
        {{- end }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: {{ .Values.rack.label }}
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "writ.selector" . | nindent 14 }}
      {{- if or (eq $rack "node") .Values.extraInitContainers }}
      initContainers:
        {{- if eq $rack "node" }}
        - name: rack
          {{- include "writ.container" . | nindent 10 }}
          command: [bash, -c, {{ print (.Files.Get "files/request.sh") (.Files.Get "files/rack.sh") | quote }}]
          resources: {{ toJson .Values.jobs.resources }}
          env:
            - {name: RACK_LABEL, value: {{ .Values.rack.label }}}
            - name: NODE_NAME
              valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
          volumeMounts:
            - {name: rack, mountPath: /etc/writ/rack}
            - {name: kubernetes, mountPath: /etc/writ/kubernetes, readOnly: true}
        {{- end }}
        {{- with .Values.extraInitContainers }}{{ toYaml . | nindent 8 }}{{ end }}
      {{- end }}
      containers:
        - name: writ
          {{- include "writ.container" . | nindent 10 }}
          {{- if .Values.maintenance }}
          command: [sh, -c, "trap exit TERM; sleep infinity & wait"]
          {{- else }}
          args:
            {{- if eq $rack "node" }}
            - --config=/etc/writ/rack/rack.conf
            {{- end }}
            - --config=/etc/writ/config/formation.conf
            - --config=/etc/writ/config/writ.conf
            {{- if .Values.external.enabled }}
            - --config=/etc/writ/config/$(POD_NAME).conf
            {{- end }}
          # The admin listener opens when the node has found its cluster, and before it recovers its log.
          startupProbe:
            httpGet: {path: /healthz, port: admin, scheme: {{ $scheme }}}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 900
          livenessProbe:
            httpGet: {path: /healthz, port: admin, scheme: {{ $scheme }}}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /syncz, port: admin, scheme: {{ $scheme }}}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 3
          lifecycle:
            preStop:
              exec:
                command: [writ, node, turn, --wait, --timeout, 60s, --data, /var/lib/writ]
          {{- end }}
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - {name: WRIT_NODE_FROM_HOSTNAME, value: "on"}
            - {name: WRIT_MEMORY_FROM_CGROUP, value: "on"}
            - {name: WRIT_ADVERTISE_HOST, value: "$(POD_NAME).{{ include "writ.domain" . }}"}
            - {name: WRIT_CLUSTER_SECRET_FILE, value: /etc/writ/secret/cluster-secret}
            - {name: WRIT_ADMIN_TOKEN_FILE, value: /etc/writ/secret/admin-token}
            {{- /* A variable, because a pod of release 0.7.0 that restarts during an upgrade would reject the key in its file. */}}
            {{- if eq (toString .Values.production) "false" }}
            - {name: WRIT_OPEN, value: "on"}
            {{- end }}
            {{- if eq $rack "podLabel" }}
            - name: WRIT_RACK
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['{{ .Values.rack.label }}']"}}
            {{- end }}
            {{- with $identity }}{{ include "writ.identityEnv" . | nindent 12 }}{{ end }}
            {{- with .Values.extraEnv }}{{ toYaml . | nindent 12 }}{{ end }}
          {{- with $tier.environmentSecret }}
          envFrom:
            - secretRef: {name: {{ quote . }}}
          {{- end }}
          ports:
            {{- include "writ.kafkaPorts" . | replace "port:" "containerPort:" | trim | nindent 12 }}
            {{- if .Values.external.enabled }}
            - {name: external, containerPort: 9094}
            {{- end }}
            - {name: admin, containerPort: 9192}
            - {name: peer, containerPort: 9292}
            - {name: replica, containerPort: 9392}
            - {name: formation, containerPort: 9592}
          resources: {{ toJson .Values.resources }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/writ}
            - {name: tmp, mountPath: /tmp}
            - {name: config, mountPath: /etc/writ/config, readOnly: true}
            - {name: formed, mountPath: /etc/writ/formed, readOnly: true}
            - {name: secret, mountPath: /etc/writ/secret, readOnly: true}
            {{- if eq $rack "node" }}
            - {name: rack, mountPath: /etc/writ/rack, readOnly: true}
            {{- end }}
            {{- if include "writ.tlsSecret" . }}
            - {name: tls, mountPath: /etc/writ/tls, readOnly: true}
            {{- end }}
            {{- if $tier.credentialsSecret }}
            - {name: tier-credentials, mountPath: /etc/writ/tier, readOnly: true}
            {{- end }}
            {{- if $tier.existingClaim }}
            - {name: tier-store, mountPath: /tier}
            {{- end }}
            {{- if $identity }}
            - {name: web-identity, mountPath: /etc/writ/identity, readOnly: true}
            {{- end }}
            {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
        {{- with .Values.extraContainers }}{{ toYaml . | nindent 8 }}{{ end }}
      volumes:
        - {name: tmp, emptyDir: {}}
        - {name: config, configMap: {name: {{ $name }}}}
        - {name: formed, configMap: {name: {{ $name }}-formed, optional: true}}
        - {name: secret, secret: {secretName: {{ include "writ.secret" . }}, defaultMode: 288}} # 0440
        {{- if eq $rack "node" }}
        - {name: rack, emptyDir: {}}
        - {{ include "writ.kubernetesVolume" . }}
        {{- end }}
        {{- with include "writ.tlsSecret" . }}
        - {name: tls, secret: {secretName: {{ quote . }}, defaultMode: 288}}
        {{- end }}
        {{- with $tier.credentialsSecret }}
        - {name: tier-credentials, secret: {secretName: {{ quote . }}, defaultMode: 288}}
        {{- end }}
        {{- with $tier.existingClaim }}
        - {name: tier-store, persistentVolumeClaim: {claimName: {{ quote . }}}}
        {{- end }}
        {{- with $identity }}{{ include "writ.identityVolume" . | nindent 8 }}{{ end }}
        {{- with .Values.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
  # Kubernetes forbids changes here, so there are no labels that depend on the version.
  volumeClaimTemplates:
    - apiVersion: v1 # the API server adds these two, which Argo CD would report as a difference
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ eq . "-" | ternary "" . | quote }}
        {{- end }}
        resources:
          requests:
            storage: {{ toJson .Values.persistence.size }}
