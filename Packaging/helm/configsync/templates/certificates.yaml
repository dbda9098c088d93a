{{- $named := 0 }}
{{- $required := omit .Values.auth "relay" "sink" "required" }}
{{- /* The optional components that lack a certificate, each with the value that enables it. */}}
{{- $optional := dict }}
{{- if and (.Values.relay).enabled (not (.Values.auth.relay).existingSecret) }}{{ $_ := set $optional "relay" "relay.enabled" }}{{ end }}
{{- if and .Values.sinks (not (.Values.auth.sink).existingSecret) }}{{ $_ := set $optional "sink" "sinks" }}{{ end }}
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
{{- range $role := keys $optional | sortAlpha }}
{{- /* These may be enabled after the install, so the installed CA signs their certificates. */}}
{{- with (lookup "v1" "Secret" $.Release.Namespace (print $name "-client-ca")).data }}
{{- $clients = buildCustomCert (get . "tls.crt") (get . "tls.key") }}
{{- end }}
{{- $own := print $name "-" $role }}
{{- $service = print $own "." $.Release.Namespace }}
{{- $hosts = list $own $service (print $service ".svc") (print $service ".svc." $.Values.clusterDomain) "localhost" }}
{{- $installed := (lookup "v1" "Secret" $.Release.Namespace $own).data | default dict }}
---
apiVersion: v1
kind: Secret
type: kubernetes.io/tls
metadata:
  name: {{ $own }}
  namespace: {{ $.Release.Namespace | quote }}
data:
  {{- if eq (get $installed "ca.crt") (b64enc $clients.Cert) }}
  {{- toYaml $installed | nindent 2 }}
  {{- else }}
  {{- $serves := eq $role "relay" }}
  {{- $pair := genSignedCert $role (ternary (list "127.0.0.1") list $serves) (ternary $hosts list $serves) $days $clients }}
  ca.crt: {{ $clients.Cert | b64enc }}
  tls.crt: {{ $pair.Cert | b64enc }}
  tls.key: {{ $pair.Key | b64enc }}
  {{- end }}
{{- end }}
{{- else if lt $named (len $required) }}
{{- fail "auth: name an existingSecret for peer, client, root and reconciler, or for none of them" }}
{{- else }}
{{- range $role, $value := $optional }}
{{- fail (printf "%s requires auth.%s.existingSecret, because the other certificates are your own" $value $role) }}
{{- end }}
{{- end }}
