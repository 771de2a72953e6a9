{{- if and .Values.driver.enabled .Values.storageClass.create }}
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: {{ quote .Values.storageClass.name }}
  labels: {{- include "trivet.labels" (list . "driver") | nindent 4 }}
  annotations: {storageclass.kubernetes.io/is-default-class: {{ quote .Values.storageClass.default }}}
provisioner: {{ quote .Values.driver.name }}
reclaimPolicy: {{ .Values.storageClass.reclaimPolicy }}
allowVolumeExpansion: true
{{- /* In an upgrade, an empty map would count as a change, which is forbidden. */}}
{{- with .Values.storageClass.parameters }}
parameters: {{ include "trivet.strings" . }}
{{- end }}
---
# A class of its own, because the parameters of an existing one cannot be changed.
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: {{ printf "%s-delegated" .Values.storageClass.name | quote }}
  labels: {{- include "trivet.labels" (list . "driver") | nindent 4 }}
provisioner: {{ quote .Values.driver.name }}
reclaimPolicy: {{ .Values.storageClass.reclaimPolicy }}
allowVolumeExpansion: true
parameters: {{ include "trivet.strings" (merge (dict "sharing" "delegated") (default dict .Values.storageClass.parameters)) }}
{{- if .Values.sidecars.snapshots }}
---
apiVersion: snapshot.storage.k8s.io/v1
kind: VolumeSnapshotClass
metadata:
  name: {{ quote .Values.storageClass.name }}
  labels: {{- include "trivet.labels" (list . "driver") | nindent 4 }}
driver: {{ quote .Values.driver.name }}
deletionPolicy: {{ .Values.storageClass.reclaimPolicy }}
{{- end }}
{{- end }}
