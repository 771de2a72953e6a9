{{- /* Adds the driver's user and the storage members. A hook would not do: --wait runs it after all nodes are ready. */}}
{{- define "trivet.setupPod" -}}
{{ include "trivet.unprivilegedPod" . }}
restartPolicy: OnFailure
terminationGracePeriodSeconds: 1
nodeSelector: {{ toJson .Values.nodes.nodeSelector }}
tolerations: {{ toJson .Values.nodes.tolerations }}
containers:
  - name: setup
    {{- include "trivet.image" . | nindent 4 }}
    {{- include "trivet.unprivileged" . | nindent 4 }}
    command:
      - /bin/busybox
      - sh
      - -c
      - |
        trivet() { /opt/trivet/entrypoint "$@" --timeout 120; }
        until trivet user add "$DRIVER_USER" --new-password-file /etc/trivet/driver-password || trivet user get "$DRIVER_USER"; do
          /bin/busybox sleep 3
        done
        {{- range untilStep 3 (include "trivet.replicas" . | int) 1 }}
        until trivet cluster add --storage {{ $.Release.Name }}-{{ . }}; do /bin/busybox sleep 3; done
        {{- end }}
        # The role is built in only once an upgrade from 0.6.0 is finalized.
        until trivet user grant-role "$DRIVER_USER" volume-creator; do trivet role add volume-creator || /bin/busybox sleep 3; done
    env:
      - {name: DRIVER_USER, value: {{ quote .Values.auth.driverUser }}}
      {{- include "trivet.clientEnv" (list . "root" "root-password") | nindent 6 }}
    resources:
      requests: {memory: 128Mi}
      limits: {memory: 256Mi}
    volumeMounts: {{- include "trivet.volumeMounts" . | nindent 6 }}
volumes: {{- include "trivet.volumes" (list . (list "root-password" "driver-password") (list "ca.crt")) | nindent 2 }}
{{- end }}

{{- if not .Values.external.endpoints }}
{{- $pod := include "trivet.setupPod" . }}
apiVersion: batch/v1
kind: Job
# A Job cannot be changed, so its name follows its content.
metadata: {{- include "trivet.metadata" (list . "setup" (print "-setup-" (sha256sum $pod | trunc 8))) | nindent 2 }}
spec:
  template:
    metadata:
      labels: {{- include "trivet.labels" (list . "setup") | nindent 8 }}
    spec: {{- $pod | nindent 6 }}
{{- end }}
