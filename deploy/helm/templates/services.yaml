{{- if not .Values.external.endpoints }}
{{- $labels := include "trivet.labels" (list . "node") }}
apiVersion: v1
kind: Service
metadata: {{- include "trivet.metadata" (list . "node" "-nodes") | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- $labels | nindent 4 }}
  ports: [{name: metrics, port: 2379}]
{{- range $i := until (include "trivet.replicas" . | int) }}
---
# Gives the node an address that outlives its pod. DNS caches would keep a pod's old address while an update stops the next node.
apiVersion: v1
kind: Service
metadata: {{- include "trivet.metadata" (list $ "member" (printf "-%d" $i)) | nindent 2 }}
spec:
  publishNotReadyAddresses: true
  selector: {statefulset.kubernetes.io/pod-name: {{ $.Release.Name }}-{{ $i }}}
  ports: [{name: client, port: 2379}, {name: raft, port: 2380}, {name: peer, port: 2381}]
{{- end }}
{{- range $name, $port := dict "console" 2379 "s3" 9000 }}
{{- $service := get $.Values.services $name }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "trivet.metadata" (list $ $name (print "-" $name)) | nindent 2 }}
  annotations: {{ include "trivet.strings" $service.annotations }}
spec:
  type: {{ $service.type }}
  selector: {{- $labels | nindent 4 }}
  ports: [{name: https, port: {{ $port }}}]
{{- end }}
{{- end }}
