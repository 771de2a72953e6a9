{{- /* Rejects values that contradict each other or the running release. Renders nothing. */}}
{{- $nodes := .Values.nodes }}
{{- $replicas := include "trivet.replicas" . | int }}
{{- if not (regexMatch "^[a-z][-a-z0-9]{0,39}$" .Release.Name) }}
  {{- fail "the release's name must start with a letter, and have no dot and at most 40 characters" }}
{{- end }}

{{- if .Values.external.endpoints }}
  {{- $replicas = 0 }}
  {{- if not .Values.auth.existingSecret }}
    {{- fail "an external cluster needs auth.existingSecret, with the key driver-password" }}
  {{- else if and .Values.external.tls (not .Values.tls.existingSecret) }}
    {{- fail "an external cluster needs tls.existingSecret, with the key ca.crt, or external.tls=false" }}
  {{- end }}
{{- else if eq (empty $nodes.servers) (empty $nodes.storageClass) }}
  {{- fail "say where the data is stored: set either nodes.servers={A,B,C} or nodes.storageClass" }}
{{- else if lt $replicas 3 }}
  {{- fail (printf "Trivet needs at least 3 nodes, not %d" $replicas) }}
{{- else if and $nodes.servers (gt $replicas (len $nodes.servers)) }}
  {{- fail (printf "nodes.replicas is %d, but nodes.servers names only %d servers" $replicas (len $nodes.servers)) }}
{{- else if eq $nodes.storageClass .Values.storageClass.name }}
  {{- fail "nodes.storageClass must be a class of local disks, not Trivet's own" }}
{{- else if eq .Values.auth.driverUser "root" }}
  {{- fail "auth.driverUser must not be root" }}
{{- end }}

{{- range $i := until $replicas }}
  {{- if has (printf "%s-%d" $.Release.Name $i) $nodes.removed }}
    {{- fail (printf "%s-%d is in nodes.removed, but is one of the %d nodes to run" $.Release.Name $i $replicas) }}
  {{- end }}
{{- end }}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name }}
  {{- range $i := untilStep $replicas (int .spec.replicas) 1 }}
    {{- $name := printf "%s-%d" $.Release.Name $i }}
    {{- if not (has $name $nodes.removed) }}
      {{- fail (printf "%s holds data: run 'trivet cluster drain %s --wait' and 'trivet cluster remove %s', then list it in nodes.removed" $name $name $name) }}
    {{- end }}
  {{- end }}
  {{- /* Kubernetes restarts the last node without looking at the others. With fewer than two ready, there is nothing to protect. */}}
  {{- $ready := dig "status" "readyReplicas" 0 . | int }}
  {{- $isChanged := ne (dig "metadata" "annotations" "trivet.dev/pod-checksum" "" .) (include "trivet.nodePod" $ | sha256sum) }}
  {{- if and $isChanged (ge $ready 2) (lt $ready (min $replicas .spec.replicas)) (not $nodes.updateWhileDegraded) }}
    {{- fail (printf "only %d nodes are ready, and restarting another could stop the cluster: wait, use 'helm rollback', or set nodes.updateWhileDegraded" $ready) }}
  {{- end }}
{{- end }}

{{- /* Only an image's tag tells the running version. */}}
{{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name }}
{{- if dig "spec" "replicas" 1 $running }}
  {{- range list $running (lookup "apps/v1" "DaemonSet" .Release.Namespace (print .Release.Name "-driver")) }}
    {{- range dig "spec" "template" "spec" "containers" list . }}
      {{- if regexMatch ":0[.][1-5]([.][0-9]+)?(@|$)" .image }}
        {{- fail (printf "a rolling upgrade starts from 0.6.0, but the release runs %s: first upgrade to the chart and the image of 0.6.0, and run 'trivet cluster finalize-upgrade'" .image) }}
      {{- end }}
    {{- end }}
  {{- end }}
{{- end }}

{{- with lookup "apps/v1" "DaemonSet" .Release.Namespace (print .Release.Name "-driver") }}
  {{- range (first .spec.template.spec.containers).env }}
    {{- if and (eq .name "TRIVET_USER") (ne .value $.Values.auth.driverUser) (not $.Values.auth.changeDriverUser) }}
      {{- fail (printf "the volumes belong to the user %s: to change auth.driverUser, stop their pods, run 'trivet volume update --owner' for each, and set auth.changeDriverUser" .value) }}
    {{- end }}
  {{- end }}
{{- end }}

{{- if and (or .Values.backup.enabled (.Values.cli).backups) (eq (empty .Values.backup.repo) (empty .Values.backup.existingClaim)) }}
  {{- fail "set either backup.repo or backup.existingClaim" }}
{{- end }}

{{- if not (or .Values.external.endpoints .Values.generateSecretsOffline (and .Values.auth.existingSecret .Values.tls.existingSecret)) }}
  {{- if not (or (lookup "v1" "ServiceAccount" .Release.Namespace "default") (lookup "v1" "Namespace" "" "kube-system")) }}
    {{- fail "the chart cannot read the cluster, so each rendering would replace the passwords and the CA: set auth.existingSecret and tls.existingSecret, use --dry-run=server, or set generateSecretsOffline for output that is applied only once" }}
  {{- end }}
{{- end }}
