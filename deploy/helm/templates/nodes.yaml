{{- if not .Values.external.endpoints }}
{{- $labels := include "trivet.labels" (list . "node") }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "trivet.metadata" (list . "node" "") | nindent 2 }}
  annotations: {trivet.dev/pod-checksum: {{ include "trivet.nodePod" . | sha256sum | quote }}}
spec:
  replicas: {{ include "trivet.replicas" . }}
  serviceName: {{ .Release.Name }}-nodes
  # No node is ready until a majority runs. Updates still replace one at a time.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- $labels | nindent 6 }}
  template: {{- include "trivet.nodePod" . | nindent 4 }}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        storageClassName: {{ quote .Values.nodes.storageClass }}
        resources: {requests: {storage: {{ quote .Values.nodes.size }}}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {{- include "trivet.metadata" (list . "node" "") | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- $labels | nindent 6 }}
{{- end }}
