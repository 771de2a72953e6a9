{{- if .Values.serviceMonitor.enabled }}
{{- $labels := include "trivet.strings" .Values.serviceMonitor.labels }}
{{- if not .Values.external.endpoints }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: {name: {{ .Release.Name }}, namespace: {{ quote .Release.Namespace }}, labels: {{ $labels }}}
spec:
  # The alerts in deploy/monitoring expect the job "trivet".
  jobLabel: app.kubernetes.io/name
  selector:
    matchLabels: {{- include "trivet.labels" (list . "node") | nindent 6 }}
  endpoints:
    - port: metrics
      scheme: https
      tlsConfig:
        serverName: {{ include "trivet.host" (list . 0) }}
        ca: {secret: {name: {{ include "trivet.tlsSecret" . | quote }}, key: ca.crt}}
{{- end }}
{{- if .Values.driver.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata: {name: {{ .Release.Name }}-driver, namespace: {{ quote .Release.Namespace }}, labels: {{ $labels }}}
spec:
  selector:
    matchLabels: {{- include "trivet.labels" (list . "driver") | nindent 6 }}
  podMetricsEndpoints:
    - port: metrics
      relabelings: [{targetLabel: job, replacement: trivet-driver}]
{{- end }}
{{- end }}
