{{- if .Values.driver.enabled }}
{{- $pod := include "trivet.keeperPod" . }}
apiVersion: apps/v1
kind: DaemonSet
metadata: {{- include "trivet.metadata" (list . "keeper" "-keeper") | nindent 2 }}
spec:
  # A running driver gives its mounts to each new keeper, and a new driver waits for its server's new keeper. All keepers are
  # replaced at once, so that a server that is down holds up no other.
  updateStrategy:
    type: RollingUpdate
    rollingUpdate: {maxUnavailable: 100%}
  selector:
    matchLabels: {{- include "trivet.labels" (list . "keeper") | nindent 6 }}
  template:
    metadata:
      labels: {{- include "trivet.labels" (list . "keeper") | nindent 8 }}
      annotations: {trivet.dev/pod-checksum: {{ sha256sum $pod | quote }}}
    spec: {{- $pod | nindent 6 }}
{{- end }}
