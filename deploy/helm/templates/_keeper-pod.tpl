{{/* While the keeper runs, the file keeper-checksum tells a new driver which template it came from. */}}
{{- define "trivet.keeperPod" }}
{{- $state := include "trivet.stateDir" . | quote }}
{{- /* An upgrade keeps the request, because a higher one could preempt pods. */}}
{{- $memory := "256Mi" }}
{{- with lookup "apps/v1" "DaemonSet" .Release.Namespace (print .Release.Name "-keeper") }}
  {{- $memory = dig "resources" "requests" "memory" $memory (first .spec.template.spec.containers) }}
{{- end }}
{{- $memory = .Values.driver.reservedMemory | default $memory | quote }}
{{- include "trivet.pod" . }}
{{ include "trivet.driverPlacement" . }}
automountServiceAccountToken: false
securityContext: {runAsUser: 0, seccompProfile: {type: RuntimeDefault}}
containers:
  - name: keeper
    {{- include "trivet.image" . | nindent 4 }}
    {{- include "trivet.unprivileged" . | nindent 4 }}
    args: [csi-keeper, {{ $state }}]
    workingDir: {{ $state }}
    env:
      - {name: CHECKSUM, valueFrom: {fieldRef: {fieldPath: "metadata.annotations['trivet.dev/pod-checksum']"}}}
    lifecycle:
      postStart: {exec: {command: [/bin/busybox, sh, -c, 'echo "$CHECKSUM" >keeper-checksum']}}
      preStop: {exec: {command: [/bin/busybox, rm, -f, keeper-checksum]}}
    # The request includes the driver's memory, because the keeper never runs twice.
    resources:
      requests: {cpu: 10m, memory: {{ $memory }}}
      {{- /* The limit must cover the request. 64Mi, which a release that began with 0.3.0 still requests, would be too tight. */}}
      limits: {memory: {{ eq $memory (quote "64Mi") | ternary "96Mi" $memory }}}
    volumeMounts: [{name: state, mountPath: {{ $state }}}]
volumes:
  - {name: state, hostPath: {path: {{ $state }}, type: DirectoryOrCreate}}
{{- end }}
