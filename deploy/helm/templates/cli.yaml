{{- /* A command in a node's container would take the node's memory, and could not run while that node is down. */}}
{{- if and (.Values.cli).enabled (not .Values.external.endpoints) }}
{{- $backup := ternary .Values.backup dict .Values.cli.backups }}
apiVersion: apps/v1
kind: Deployment
metadata: {{- include "trivet.metadata" (list . "cli" "-cli") | nindent 2 }}
spec:
  # Otherwise a command right after an upgrade could start in the old pod.
  strategy: {type: Recreate}
  selector:
    matchLabels: {{- include "trivet.labels" (list . "cli") | nindent 6 }}
  template:
    metadata:
      labels: {{- include "trivet.labels" (list . "cli") | nindent 8 }}
    spec:
      {{- include "trivet.unprivilegedPod" . | nindent 6 }}
      # Without a grace period, a pod on a lost server is removed at once and holds up no update.
      terminationGracePeriodSeconds: 0
      nodeSelector: {{ toJson .Values.nodes.nodeSelector }}
      tolerations:
        - {key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 0}
        - {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 0}
        {{- range .Values.nodes.tolerations }}
        - {{ toJson . }}
        {{- end }}
      containers:
        - name: cli
          {{- include "trivet.image" . | nindent 10 }}
          {{- include "trivet.unprivileged" . | nindent 10 }}
          command: [/bin/busybox, sleep, inf]
          env:
            {{- include "trivet.clientEnv" (list . "root" "root-password") | nindent 12 }}
            # A command can be slow on a busy server.
            - {name: TRIVET_TIMEOUT, value: "30"}
            {{- with $backup }}
            - {name: TRIVET_REPO, value: {{ .repo | default (print "/backups/" $.Release.Name) | quote }}}
            - {name: TRIVET_REPO_KEY_FILE, value: /etc/backup/repo-key}
            {{- if .repo }}
            - {name: TRIVET_REPO_ENDPOINT, value: {{ required "backup.repo needs backup.endpoint" .endpoint | quote }}}
            - {name: TRIVET_REGION, value: {{ quote .region }}}
            - {name: AWS_ACCESS_KEY_ID, valueFrom: {secretKeyRef: {name: {{ quote .existingSecret }}, key: access-key-id}}}
            - {name: AWS_SECRET_ACCESS_KEY, valueFrom: {secretKeyRef: {name: {{ quote .existingSecret }}, key: secret-access-key}}}
            {{- end }}
            {{- end }}
          resources: {{ toJson .Values.cli.resources }}
          volumeMounts:
            {{- include "trivet.volumeMounts" . | nindent 12 }}
            {{- if $backup }}
            - {name: keys, mountPath: /etc/backup, readOnly: true}
            {{- end }}
            {{- if $backup.existingClaim }}
            - {name: repo, mountPath: /backups}
            {{- end }}
      volumes:
        {{- include "trivet.volumes" (list . (list "root-password" "driver-password") (list "ca.crt")) | nindent 8 }}
        {{- with $backup }}
        - {name: keys, secret: {secretName: {{ required "cli.backups needs backup.existingSecret" .existingSecret | quote }}, defaultMode: 0440}}
        {{- end }}
        {{- with $backup.existingClaim }}
        - {name: repo, persistentVolumeClaim: {claimName: {{ quote . }}}}
        {{- end }}
{{- end }}
