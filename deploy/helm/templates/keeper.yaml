{{- if .Values.driver.enabled }}
{{- $state := include "trivet.stateDir" . | quote }}
apiVersion: apps/v1
kind: DaemonSet
metadata: {{- include "trivet.metadata" (list . "keeper" "-keeper") | nindent 2 }}
spec:
  # The keeper holds the mounts while the driver is replaced, so an upgrade must not replace both.
  updateStrategy: {type: OnDelete}
  selector:
    matchLabels: {{- include "trivet.labels" (list . "keeper") | nindent 6 }}
  template:
    metadata:
      labels: {{- include "trivet.labels" (list . "keeper") | nindent 8 }}
    spec:
      {{- include "trivet.pod" . | nindent 6 }}
      {{- include "trivet.driverPlacement" . | nindent 6 }}
      automountServiceAccountToken: false
      securityContext: {runAsUser: 0, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: keeper
          {{- include "trivet.image" . | nindent 10 }}
          {{- include "trivet.unprivileged" . | nindent 10 }}
          args: [csi-keeper, {{ $state }}]
          resources:
            requests: {cpu: 10m, memory: 64Mi}
            limits: {memory: 96Mi}
          volumeMounts: [{name: state, mountPath: {{ $state }}}]
      volumes:
        - {name: state, hostPath: {path: {{ $state }}, type: DirectoryOrCreate}}
{{- end }}
