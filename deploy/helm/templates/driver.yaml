{{- if .Values.driver.enabled }}
{{- $driver := .Values.driver }}
{{- $kubelet := clean $driver.kubeletDir }}
{{- $state := include "trivet.stateDir" . }}
{{- $sidecars := concat (ternary (list "provisioner" "resizer") list .Values.sidecars.provisioning) (ternary (list "snapshotter") list .Values.sidecars.snapshots) }}
apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata:
  name: {{ quote $driver.name }}
  labels: {{- include "trivet.labels" (list . "driver") | nindent 4 }}
spec:
  # Trivet's sessions keep a volume exclusive, so a failover waits for no detach.
  attachRequired: false
  podInfoOnMount: false
  fsGroupPolicy: File
  volumeLifecycleModes: [Persistent]
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {{- include "trivet.metadata" (list . "driver" "-driver") | nindent 2 }}
spec:
  # The new driver starts next to the old one and takes over its mounts.
  updateStrategy:
    rollingUpdate: {maxSurge: 1, maxUnavailable: 0}
  selector:
    matchLabels: {{- include "trivet.labels" (list . "driver") | nindent 6 }}
  template:
    metadata:
      labels: {{- include "trivet.labels" (list . "driver") | nindent 8 }}
      annotations: {{ include "trivet.strings" (merge (dict "kubectl.kubernetes.io/default-container" "driver") $driver.podAnnotations) }}
    spec:
      {{- include "trivet.pod" . | nindent 6 }}
      {{- include "trivet.driverPlacement" . | nindent 6 }}
      serviceAccountName: {{ .Release.Name }}-driver
      hostPID: true
      terminationGracePeriodSeconds: 70
      # The mounts would end if the keeper were replaced during the takeover. The socket `control` is the running driver's.
      initContainers:
        - name: await-keeper
          {{- include "trivet.image" . | nindent 10 }}
          {{- include "trivet.unprivileged" . | nindent 10 }}
          command:
            - /bin/busybox
            - sh
            - -c
            - |
              trap 'exit 1' TERM
              while [ -S /state/control ] && ! /bin/busybox grep -qs {{ include "trivet.keeperPod" . | sha256sum }} /state/keeper-checksum; do
                echo "waiting for this server's keeper to be updated"
                /bin/busybox sleep 2
              done
          resources: {{ toJson $driver.resources }}
          volumeMounts: [{name: state, mountPath: /state, readOnly: true}]
      containers:
        - name: driver
          {{- include "trivet.image" . | nindent 10 }}
          securityContext: {privileged: true}
          args:
            - csi
            - --node-id=$(NODE_NAME)
            - {{ print "--driver-name=" $driver.name | quote }}
            - {{ print "--kubelet-dir=" $kubelet | quote }}
            - {{ print "--state-dir=" $state | quote }}
            - --controller={{ ternary "pods" "all" .Values.sidecars.provisioning }}
            - --metrics=0.0.0.0:9809
            {{- if not $driver.failover }}
            - --no-failover
            {{- end }}
          env:
            - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
            {{- include "trivet.clientEnv" (list . .Values.auth.driverUser "driver-password") | nindent 12 }}
          ports: [{name: metrics, containerPort: 9809}]
          # The port opens once this driver serves the mounts. A liveness probe would kill a busy driver, and its mounts.
          readinessProbe:
            tcpSocket: {port: metrics}
            periodSeconds: 3
            timeoutSeconds: 5
            failureThreshold: 10
          resources: {{ toJson $driver.resources }}
          volumeMounts:
            - {name: kubelet, mountPath: {{ quote $kubelet }}, mountPropagation: Bidirectional}
            - {name: state, mountPath: {{ quote $state }}}
            {{- include "trivet.volumeMounts" . | nindent 12 }}
        {{- range $sidecars }}
        - name: {{ . }}
          image: {{ printf "%s/%s" (required "the sidecars need sidecars.registry" $.Values.sidecars.registry) (get $.Values.sidecars.images .) | quote }}
          imagePullPolicy: {{ $.Values.imagePullPolicy }}
          {{- include "trivet.unprivileged" $ | nindent 10 }}
          args:
            - --csi-address=/csi/csi.sock
            - --leader-election
            - --timeout=60s
            {{- if eq . "provisioner" }}
            - --extra-create-metadata
            {{- else if eq . "resizer" }}
            - --handle-volume-inuse-error=false
            {{- end }}
          resources: {{ toJson $.Values.sidecars.resources }}
          # Without propagation, the container would keep the volumes below this directory mounted.
          volumeMounts: [{name: socket, mountPath: /csi, mountPropagation: HostToContainer}]
        {{- end }}
      volumes:
        - {name: kubelet, hostPath: {path: {{ quote $kubelet }}, type: Directory}}
        - {name: state, hostPath: {path: {{ quote $state }}, type: DirectoryOrCreate}}
        {{- if $sidecars }}
        - {name: socket, hostPath: {path: {{ printf "%s/plugins/%s" $kubelet $driver.name | quote }}, type: DirectoryOrCreate}}
        {{- end }}
        {{- include "trivet.volumes" (list . (list "driver-password") (list "ca.crt")) | nindent 8 }}
{{- end }}
