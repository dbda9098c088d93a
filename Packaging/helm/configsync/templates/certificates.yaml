{{- $named := 0 }}
{{- $required := omit .Values.auth "relay" }}
{{- $relayNeedsCertificate := and (.Values.relay).enabled (not (.Values.auth.relay).existingSecret) }}
{{- range $required }}{{ if .existingSecret }}{{ $named = add1 $named }}{{ end }}{{ end }}
{{- if eq $named 0 }}
{{- $name := include "name" . }}
{{- $days := 1825 }}
{{- $pods := print "*." (include "domain" .) }}
{{- $service := print $name "." .Release.Namespace }}
{{- $hosts := list $pods $name $service (print $service ".svc") (print $service ".svc." .Values.clusterDomain) "localhost" }}
{{- /* With one CA for both ports, a client could impersonate a member. */}}
{{- $peers := genCA (print $name " members") $days }}
{{- $clients := genCA (print $name " clients") $days }}
{{- $made := dict "client-ca" $clients }}
{{- $_ := set $made "peer" (genSignedCert $name nil (list $pods) $days $peers) }}
{{- $_ := set $made "client" (genSignedCert $name (list "127.0.0.1") $hosts $days $clients) }}
{{- range list "root" "reconciler" }}{{ $_ := set $made . (genSignedCert . nil nil $days $clients) }}{{ end }}
{{- $kept := 0 }}
{{- range $role, $pair := $made }}
---
apiVersion: v1
kind: Secret
type: kubernetes.io/tls
metadata:
  name: {{ $name }}-{{ $role }}
  namespace: {{ $.Release.Namespace | quote }}
  annotations: {helm.sh/resource-policy: keep}
data:
  {{- with lookup "v1" "Secret" $.Release.Namespace (print $name "-" $role) }}
  {{- $kept = add1 $kept }}
  {{- toYaml .data | nindent 2 }}
  {{- else }}
  ca.crt: {{ (eq $role "peer" | ternary $peers $clients).Cert | b64enc }}
  tls.crt: {{ $pair.Cert | b64enc }}
  tls.key: {{ $pair.Key | b64enc }}
  {{- end }}
{{- end }}
{{- if and $kept (lt $kept (len $made)) }}
{{- fail "some of the chart's secrets with certificates are missing: restore them, or delete the others too" }}
{{- end }}
{{- if $relayNeedsCertificate }}
{{- /* Relays may be enabled after the install, so the installed CA signs their certificate. */}}
{{- with (lookup "v1" "Secret" .Release.Namespace (print $name "-client-ca")).data }}
{{- $clients = buildCustomCert (get . "tls.crt") (get . "tls.key") }}
{{- end }}
{{- $relay := print $name "-relay" }}
{{- $service = print $relay "." .Release.Namespace }}
{{- $hosts = list $relay $service (print $service ".svc") (print $service ".svc." .Values.clusterDomain) "localhost" }}
{{- $installed := (lookup "v1" "Secret" .Release.Namespace $relay).data | default dict }}
---
apiVersion: v1
kind: Secret
type: kubernetes.io/tls
metadata:
  name: {{ $relay }}
  namespace: {{ .Release.Namespace | quote }}
data:
  {{- if eq (get $installed "ca.crt") (b64enc $clients.Cert) }}
  {{- toYaml $installed | nindent 2 }}
  {{- else }}
  {{- $pair := genSignedCert "relay" (list "127.0.0.1") $hosts $days $clients }}
  ca.crt: {{ $clients.Cert | b64enc }}
  tls.crt: {{ $pair.Cert | b64enc }}
  tls.key: {{ $pair.Key | b64enc }}
  {{- end }}
{{- end }}
{{- else if lt $named (len $required) }}
{{- fail "auth: name an existingSecret for peer, client, root and reconciler, or for none of them" }}
{{- else if $relayNeedsCertificate }}
{{- fail "relay.enabled requires auth.relay.existingSecret, because the other certificates are your own" }}
{{- end }}
