{{- /* Each is generated once, read back by upgrades, and kept by an uninstall, because the data needs it. */}}
{{- if not .Values.external.endpoints }}
{{- if not .Values.auth.existingSecret }}
{{- $old := (lookup "v1" "Secret" .Release.Namespace (include "trivet.authSecret" .)).data | default dict }}
---
apiVersion: v1
kind: Secret
metadata:
  {{- include "trivet.metadata" (list . "node" "-auth") | nindent 2 }}
  annotations: {helm.sh/resource-policy: keep}
data:
  {{- range list "cluster-secret" "root-password" "driver-password" }}
  {{ . }}: {{ get $old . | default (randAlphaNum 43 | b64enc) | quote }}
  {{- end }}
{{- end }}

{{- if not .Values.tls.existingSecret }}
{{- $old := lookup "v1" "Secret" .Release.Namespace (include "trivet.tlsSecret" .) }}
{{- $data := $old.data | default dict }}
{{- $services := printf "*.%s.svc" .Release.Namespace }}
{{- $names := concat (list $services (print $services ".cluster.local") "localhost") .Values.tls.extraNames }}
{{- $addresses := prepend .Values.tls.extraAddresses "127.0.0.1" }}
{{- $subjects := concat $names $addresses | join "," }}
{{- if not $data }}
  {{- $ca := genCA "Trivet CA" 3650 }}
  {{- $data = dict "ca.crt" (b64enc $ca.Cert) "ca.key" (b64enc $ca.Key) }}
{{- end }}
{{- if ne $subjects (dig "metadata" "annotations" "trivet.dev/subjects" "" $old) }}
  {{- $issued := genSignedCert "trivet-node" $addresses $names 3650 (buildCustomCert (get $data "ca.crt") (get $data "ca.key")) }}
  {{- $data = merge (dict "tls.crt" (b64enc $issued.Cert) "tls.key" (b64enc $issued.Key)) $data }}
{{- end }}
---
apiVersion: v1
kind: Secret
metadata:
  {{- include "trivet.metadata" (list . "node" "-tls") | nindent 2 }}
  annotations:
    helm.sh/resource-policy: keep
    trivet.dev/subjects: {{ quote $subjects }}
type: kubernetes.io/tls
data: {{- toYaml $data | nindent 2 }}
{{- end }}
{{- end }}
