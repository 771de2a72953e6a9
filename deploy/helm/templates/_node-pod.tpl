{{- define "trivet.nodePod" }}
{{- $labels := include "trivet.labels" (list . "node") }}
{{- $host := printf "$(POD_NAME).%s.svc" .Release.Namespace -}}
metadata:
  labels: {{- $labels | nindent 4 }}
  annotations: {{ include "trivet.strings" (merge (dict "kubectl.kubernetes.io/default-container" "node") .Values.nodes.podAnnotations) }}
spec:
  {{- include "trivet.unprivilegedPod" . | nindent 2 }}
  terminationGracePeriodSeconds: 40
  priorityClassName: {{ quote .Values.nodes.priorityClassName }}
  nodeSelector: {{ toJson .Values.nodes.nodeSelector }}
  # A node can run only where its disk is.
  tolerations:
    - {key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute}
    - {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute}
    - {key: node.kubernetes.io/disk-pressure, operator: Exists}
    - {key: node.kubernetes.io/pid-pressure, operator: Exists}
    - {key: trivet.dev/lost, operator: Exists}
    {{- range .Values.nodes.tolerations }}
    - {{ toJson . }}
    {{- end }}
  affinity:
    podAntiAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        - topologyKey: kubernetes.io/hostname
          labelSelector:
            matchLabels: {{- $labels | nindent 14 }}
  {{- if .Values.nodes.servers }}
  # fsGroup does not apply to a host's directory.
  initContainers:
    - name: chown
      {{- include "trivet.image" . | nindent 6 }}
      command: [/bin/busybox, chown, "2379:2379", /var/lib/trivet]
      securityContext:
        runAsNonRoot: false
        runAsUser: 0
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: {drop: [ALL], add: [CHOWN]}
      resources: {{ toJson .Values.nodes.resources }}
      volumeMounts: [{name: data, mountPath: /var/lib/trivet}]
  {{- end }}
  containers:
    - name: node
      {{- include "trivet.image" . | nindent 6 }}
      {{- include "trivet.unprivileged" . | nindent 6 }}
      args:
        - serve
        - --name=$(POD_NAME)
        - --data-dir=/var/lib/trivet/data
        - --bind=0.0.0.0
        - --client={{ $host }}:2379
        - --raft={{ $host }}:2380
        - --peer={{ $host }}:2381
        - --s3=0.0.0.0:9000
        - --initial-cluster={{ include "trivet.initialCluster" . }}
        - --secret=/etc/trivet/cluster-secret
        - --root-password-file=/etc/trivet/root-password
        - --cert=/etc/trivet/tls.crt
        - --key=/etc/trivet/tls.key
        - --peer-cert=/etc/trivet/tls.crt
        - --peer-key=/etc/trivet/tls.key
        - --peer-ca=/etc/trivet/ca.crt
        {{- range .Values.nodes.extraArgs }}
        - {{ quote . }}
        {{- end }}
      env:
        - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: TRIVET_STACK_KEY_HISTORY, value: {{ include "trivet.keyHistory" . | quote }}}
        {{- with .Values.nodes.diskReserve | default (ternary "" "20%" (empty .Values.nodes.servers)) }}
        # As a variable, it yields to the same option in extraArgs.
        - {name: TRIVET_SERVE_DISK_RESERVE, value: {{ quote . }}}
        {{- end }}
        # For commands under kubectl exec.
        {{- include "trivet.clientEnv" (list . "root" "root-password") | nindent 8 }}
      ports:
        - {name: client, containerPort: 2379}
        - {name: raft, containerPort: 2380}
        - {name: peer, containerPort: 2381}
        - {name: s3, containerPort: 9000}
      # Time for the Services to drop this node, and for clients to reconnect to the one that was updated before it.
      lifecycle:
        preStop: {exec: {command: [/bin/busybox, sleep, "5"]}}
      # Updates and drains wait for this. There is no liveness probe: a node exits when it cannot go on,
      # and its port is closed for as long as it replays its log.
      readinessProbe:
        httpGet: {scheme: HTTPS, port: client, path: "/readyz?data=true"}
        periodSeconds: 3
        timeoutSeconds: 5
        failureThreshold: 5
      resources: {{ toJson .Values.nodes.resources }}
      volumeMounts:
        - {name: data, mountPath: /var/lib/trivet}
        {{- include "trivet.volumeMounts" . | nindent 8 }}
  volumes: {{- include "trivet.volumes" (list . (list "cluster-secret" "root-password") (list "ca.crt" "tls.crt" "tls.key")) | nindent 4 }}
{{- end }}
