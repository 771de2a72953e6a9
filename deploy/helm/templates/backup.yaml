{{- if .Values.backup.enabled }}
{{- $backup := .Values.backup }}
{{- $secret := required "a backup needs backup.existingSecret, with the key repo-key" $backup.existingSecret | quote }}
apiVersion: batch/v1
kind: CronJob
metadata: {{- include "trivet.metadata" (list . "backup" "-backup") | nindent 2 }}
spec:
  schedule: {{ quote $backup.schedule }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 3
      template:
        metadata:
          labels: {{- include "trivet.labels" (list . "backup") | nindent 12 }}
        spec:
          {{- include "trivet.unprivilegedPod" . | nindent 10 }}
          restartPolicy: Never
          tolerations: {{ toJson .Values.nodes.tolerations }}
          containers:
            - name: backup
              {{- include "trivet.image" . | nindent 14 }}
              {{- include "trivet.unprivileged" . | nindent 14 }}
              args:
                - backup
                - create
                - --timeout=60
                - {{ print "--verify-every=" ($backup.verifyEvery | default "7d") | quote }}
                - --repo-key-file=/etc/backup/repo-key
                {{- if $backup.repo }}
                - {{ print "--repo=" $backup.repo | quote }}
                - {{ print "--repo-endpoint=" (required "backup.repo needs backup.endpoint" $backup.endpoint) | quote }}
                - {{ print "--region=" $backup.region | quote }}
                - --secret-key-file=/etc/backup/secret-access-key
                {{- else }}
                - --repo=/backups/{{ .Release.Name }}
                {{- end }}
                {{- range $period, $count := $backup.keep }}
                {{- if $count }}
                - --keep-{{ $period }}={{ int $count }}
                {{- end }}
                {{- end }}
              env:
                {{- include "trivet.clientEnv" (list . "root" "root-password") | nindent 16 }}
                {{- if $backup.repo }}
                - {name: AWS_ACCESS_KEY_ID, valueFrom: {secretKeyRef: {name: {{ $secret }}, key: access-key-id}}}
                {{- end }}
              resources: {{ toJson $backup.resources }}
              volumeMounts:
                {{- include "trivet.volumeMounts" . | nindent 16 }}
                - {name: keys, mountPath: /etc/backup, readOnly: true}
                {{- if $backup.existingClaim }}
                - {name: repo, mountPath: /backups}
                {{- end }}
          volumes:
            {{- include "trivet.volumes" (list . (list "root-password") (list "ca.crt")) | nindent 12 }}
            - {name: keys, secret: {secretName: {{ $secret }}, defaultMode: 0440}}
            {{- with $backup.existingClaim }}
            - {name: repo, persistentVolumeClaim: {claimName: {{ quote . }}}}
            {{- end }}
{{- end }}
