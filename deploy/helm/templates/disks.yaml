{{- /* A directory on each of nodes.servers, reserved for one node's claim. It ties the node to that server. */}}
{{- if not .Values.external.endpoints }}
{{- $released := list }}
{{- range $i, $server := .Values.nodes.servers }}
{{- $node := printf "%s-%d" $.Release.Name $i }}
{{- $found := lookup "v1" "Node" "" $server }}
{{- $name := printf "%s.%s.%s" $.Release.Namespace $node $server }}
{{- $old := lookup "v1" "PersistentVolume" "" $name }}
{{- if and (not $found) (not $old) (lookup "v1" "Namespace" "" "kube-system") }}
  {{- fail (printf "nodes.servers names %s, which 'kubectl get nodes' does not list" $server) }}
{{- end }}
{{- with dig "spec" "claimRef" "uid" "" $old }}
  {{- if ne . (lookup "v1" "PersistentVolumeClaim" $.Release.Namespace (print "data-" $node) | dig "metadata" "uid" "") }}
    {{- $released = append $released $name }}
  {{- end }}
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
{{- with $released }}
  {{- $command := printf `kubectl patch pv %s -p '{"spec":{"claimRef":{"uid":null}}}'` (join " " .) }}
  {{- $secret := printf "If the Secret %s was deleted too, restore it or reset the passwords." (include "trivet.authSecret" $) }}
  {{- $fresh := printf "To start without the data, delete these PersistentVolumes, and %s/%s on their servers." $.Values.nodes.path $.Release.Namespace }}
  {{- fail (printf "the nodes' disks belong to claims that were deleted. To use their data again, run:\n  %s\n%s\n%s" $command $secret $fresh) }}
{{- end }}
{{- end }}
