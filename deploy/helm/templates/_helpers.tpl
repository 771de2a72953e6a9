{{/* The labels that select a component's pods. Takes (list $ COMPONENT). */}}
{{- define "trivet.labels" -}}
app.kubernetes.io/name: trivet
app.kubernetes.io/instance: {{ (first .).Release.Name | quote }}
app.kubernetes.io/component: {{ last . }}
{{- end }}

{{/* A namespaced object's name and labels. Takes (list $ COMPONENT NAME_SUFFIX). */}}
{{- define "trivet.metadata" -}}
name: {{ (first .).Release.Name }}{{ last . }}
namespace: {{ (first .).Release.Namespace | quote }}
labels: {{- include "trivet.labels" (initial .) | nindent 2 }}
{{- end }}

{{- define "trivet.replicas" -}}
{{ .Values.nodes.replicas | int | default (len .Values.nodes.servers) | default 3 }}
{{- end }}

{{/* The name of a node's Service. Takes (list $ ORDINAL). */}}
{{- define "trivet.host" -}}
{{ (first .).Release.Name }}-{{ last . }}.{{ (first .).Release.Namespace }}.svc
{{- end }}

{{/* This and the endpoints name only the first three nodes, so that adding one restarts nothing. */}}
{{- define "trivet.initialCluster" -}}
{{- range $i := until 3 }}
{{- $host := include "trivet.host" (list $ $i) }}
{{- if $i }},{{ end }}{{ $.Release.Name }}-{{ $i }}={{ $host }}:2380/{{ $host }}:2381/{{ $host }}:2379
{{- end }}
{{- end }}

{{- define "trivet.endpoints" -}}
{{- if .Values.external.endpoints }}
{{- join "," .Values.external.endpoints }}
{{- else }}
{{- range $i := until 3 }}{{ if $i }},{{ end }}{{ include "trivet.host" (list $ $i) }}:2379{{ end }}
{{- end }}
{{- end }}

{{- define "trivet.authSecret" -}}
{{ .Values.auth.existingSecret | default (print .Release.Name "-auth") }}
{{- end }}

{{/* Empty for an external cluster without TLS. */}}
{{- define "trivet.tlsSecret" -}}
{{- if or .Values.external.tls (not .Values.external.endpoints) }}
{{- .Values.tls.existingSecret | default (print .Release.Name "-tls") }}
{{- end }}
{{- end }}

{{/* The variables with which a command connects. Takes (list $ USER PASSWORD_KEY). */}}
{{- define "trivet.clientEnv" -}}
- {name: TRIVET_ENDPOINTS, value: {{ include "trivet.endpoints" (first .) | quote }}}
- {name: TRIVET_USER, value: {{ index . 1 | quote }}}
- {name: TRIVET_PASSWORD_FILE, value: /etc/trivet/{{ last . }}}
{{- if include "trivet.tlsSecret" (first .) }}
- {name: TRIVET_CACERT, value: /etc/trivet/ca.crt}
{{- end }}
{{- end }}

{{/* A pod's /tmp, and only those secrets that it needs. Takes (list $ AUTH_KEYS TLS_KEYS). */}}
{{- define "trivet.volumes" -}}
- {name: tmp, emptyDir: {}}
- name: secrets
  projected:
    defaultMode: 0440
    sources:
      - secret:
          name: {{ include "trivet.authSecret" (first .) | quote }}
          items:
            {{- range index . 1 }}
            - {key: {{ . }}, path: {{ . }}}
            {{- end }}
      {{- if include "trivet.tlsSecret" (first .) }}
      - secret:
          name: {{ include "trivet.tlsSecret" (first .) | quote }}
          items:
            {{- range last . }}
            - {key: {{ . }}, path: {{ . }}}
            {{- end }}
      {{- end }}
{{- end }}

{{- define "trivet.volumeMounts" -}}
- {name: tmp, mountPath: /tmp}
- {name: secrets, mountPath: /etc/trivet, readOnly: true}
{{- end }}

{{/* Service links would become TRIVET_* variables, which are settings. */}}
{{- define "trivet.pod" -}}
enableServiceLinks: false
imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
{{- end }}

{{- define "trivet.unprivilegedPod" -}}
{{ include "trivet.pod" . }}
automountServiceAccountToken: false
securityContext:
  runAsNonRoot: true
  runAsUser: 2379
  runAsGroup: 2379
  fsGroup: 2379
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
{{- end }}

{{- define "trivet.image" -}}
image: {{ .Values.image | quote }}
imagePullPolicy: {{ .Values.imagePullPolicy }}
{{- end }}

{{- define "trivet.unprivileged" -}}
securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
{{- end }}

{{/* The driver and its keeper run on the same servers. */}}
{{- define "trivet.driverPlacement" -}}
priorityClassName: system-node-critical
nodeSelector: {{ merge (dict "kubernetes.io/os" "linux") .Values.driver.nodeSelector | toJson }}
tolerations: {{ toJson .Values.driver.tolerations }}
{{- end }}

{{- define "trivet.stateDir" -}}
/run/{{ .Values.driver.name }}
{{- end }}

{{/* Annotations and parameters must be strings, but --set makes numbers and booleans. */}}
{{- define "trivet.strings" -}}
{{- $strings := dict }}
{{- range $key, $value := . }}{{ $_ := set $strings $key (toString $value) }}{{ end }}
{{- toJson $strings }}
{{- end }}
