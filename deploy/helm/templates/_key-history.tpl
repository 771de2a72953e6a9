{{- /* An upgrade keeps the running value, and an installation on existing disks keeps their history. */}}
{{- define "trivet.keyHistory" }}
{{- $claim := lookup "v1" "PersistentVolumeClaim" .Release.Namespace (printf "data-%s-0" .Release.Name) }}
{{- $value := ternary "24h" "0" (and .Release.IsInstall (empty $claim)) }}
{{- range dig "spec" "template" "spec" "containers" list (lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name) }}
  {{- range .env }}
    {{- if eq .name "TRIVET_STACK_KEY_HISTORY" }}{{ $value = .value }}{{ end }}
  {{- end }}
{{- end }}
{{- dig "keyHistory" "" .Values.nodes | toString | default $value }}
{{- end }}
