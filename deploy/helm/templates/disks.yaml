{{- /* A directory on each of nodes.servers, reserved for one node's claim. It ties the node to that server. */}}
{{- if not .Values.external.endpoints }}
{{- range $i, $server := .Values.nodes.servers }}
{{- $node := printf "%s-%d" $.Release.Name $i }}
{{- $found := lookup "v1" "Node" "" $server }}
{{- $name := printf "%s.%s.%s" $.Release.Namespace $node $server }}
{{- $old := lookup "v1" "PersistentVolume" "" $name }}
{{- if and (not $found) (not $old) (lookup "v1" "Namespace" "" "kube-system") }}
  {{- fail (printf "nodes.servers names %s, which 'kubectl get nodes' does not list" $server) }}
{{- end }}
---
apiVersion: v1
kind: PersistentVolume
metadata:
  name: {{ quote $name }}
  labels: {{- include "trivet.labels" (list $ "node") | nindent 4 }}
  annotations: {helm.sh/resource-policy: keep}
spec:
  accessModes: [ReadWriteOnce]
  capacity: {storage: {{ quote $.Values.nodes.size }}}
  persistentVolumeReclaimPolicy: Retain
  claimRef: {namespace: {{ quote $.Release.Namespace }}, name: data-{{ $node }}}
  hostPath:
    path: {{ printf "%s/%s/%s" $.Values.nodes.path $.Release.Namespace $node | clean | quote }}
    type: DirectoryOrCreate
  {{- if $old }}
  nodeAffinity: {{ toJson $old.spec.nodeAffinity }}
  {{- else }}
  nodeAffinity:
    required:
      nodeSelectorTerms:
        - matchExpressions:
            - key: kubernetes.io/hostname
              operator: In
              values: [{{ dig "metadata" "labels" "kubernetes.io/hostname" $server $found | quote }}]
  {{- end }}
{{- end }}
{{- end }}
