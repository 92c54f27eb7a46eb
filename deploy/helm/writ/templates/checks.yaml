{{- /* Refuses an installation or an upgrade before it changes anything. It renders no object. */}}
{{- $name := include "writ.name" . }}

{{- /* A default of true would lock out the clients of an existing cluster, because Argo CD renders an upgrade as an
       installation. An upgrade that Helm knows as one may omit the value: its nodes then form no new cluster. */}}
{{- if not (kindIs "bool" .Values.production) }}
{{- if not .Release.IsUpgrade }}
{{- fail "state production: true for TLS, logins and access control, or production: false for a cluster that every pod can use without a login. For an existing cluster that was installed without this value, state false" }}
{{- end }}
{{- if contains "form-production" (dig "data" "formation.conf" "" (lookup "v1" "ConfigMap" .Release.Namespace $name)) }}
{{- fail "this release has production: true; state it again, or use --reuse-values" }}
{{- end }}
{{- end }}

{{- /* The values of release 0.7.0 that state what Writ now always does are dropped. */}}
{{- if ne (.Values.edition | default "2027" | toString) "2027" }}
{{- fail "remove the value edition: every cluster now has the safe defaults, and existing topics keep their values" }}
{{- end }}
{{- if ne (get (.Values.settings | default dict) "join-role" | default "administrator" | toString) "administrator" }}
{{- fail "remove settings.join-role: only administrators add and replace nodes" }}
{{- end }}

{{- /* Nodes before 0.7.0 cannot run beside this release's. The image's tag gives the version, or else the chart's label. */}}
{{- $early := "^v?0\\.[1-6]\\." }}
{{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- if and (dig "status" "readyReplicas" 0 $running) (not .Values.maintenance) (not (regexMatch $early (.Values.image.tag | default ""))) }}
{{- $container := first $running.spec.template.spec.containers }}
{{- $version := regexFind ":v?[0-9]+\\.[0-9]+\\.[0-9]+[^:/]*(@|$)" $container.image | trimAll ":@" | default (dig "metadata" "labels" "app.kubernetes.io/version" "" $running) }}
{{- if and (regexMatch $early $version) (not $container.command) }}
{{- fail (printf "the nodes run release %s: upgrade to 0.7.0 first, or stop all nodes with maintenance=true and then set it to false" $version) }}
{{- end }}
{{- end }}
