{{- /* Rendering generates no key. This Job creates the Secrets that are missing, and renews certificates. */}}
{{- $name := include "name" . }}
{{- $required := pick .Values.auth "peer" "client" "root" "reconciler" }}
{{- $named := 0 }}
{{- range $required }}{{ if .existingSecret }}{{ $named = add1 $named }}{{ end }}{{ end }}
{{- /* The optional components that lack a certificate, each with the value that enables it. */}}
{{- $optional := dict }}
{{- if and (.Values.relay).enabled (not (.Values.auth.relay).existingSecret) }}{{ $_ := set $optional "relay" "relay.enabled" }}{{ end }}
{{- if and .Values.sinks (not (.Values.auth.sink).existingSecret) }}{{ $_ := set $optional "sink" "sinks" }}{{ end }}

{{- $parts := list }}
{{- $secrets := list }}
{{- if eq $named 0 }}
{{- $parts = keys $optional | sortAlpha | concat (list "certificates") }}
{{- $secrets = concat (list "client-ca" "peer-ca") (keys $required | sortAlpha) (rest $parts) }}
{{- else if lt $named (len $required) }}
{{- fail "auth: name an existingSecret for peer, client, root and reconciler, or for none of them" }}
{{- else }}
{{- range $role, $value := $optional }}
{{- fail (printf "%s requires auth.%s.existingSecret, because the other certificates are your own" $value $role) }}
{{- end }}
{{- if .Values.externalHosts }}{{ fail "externalHosts applies only to the chart's certificates: add the names to your own" }}{{ end }}
{{- end }}
{{- if and .Values.encryption.generate (not .Values.encryption.existingSecret) }}
{{- $parts = append $parts "master-key" }}
{{- $secrets = append $secrets "encryption" }}
{{- end }}

{{- if $parts }}
{{- $own := print $name "-secrets" }}
{{- $isHook := dig "hook" true (.Values.secretsJob | default dict) }}
{{- $annotations := dict }}
{{- if $isHook }}
{{- $annotations = dict "helm.sh/hook" "pre-install,pre-upgrade" "helm.sh/hook-weight" "-2" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" }}
{{- end }}
{{- $metadata := dict "name" $own "namespace" .Release.Namespace "annotations" $annotations }}
{{- $secretNames := list }}
{{- range $secrets }}{{ $secretNames = print $name "-" . | append $secretNames }}{{ end }}
{{- $claims := list }}
{{- range until 5 }}{{ $claims = printf "data-%s-%d" $name . | append $claims }}{{ end }}
{{ include "jobAccount" (list $metadata (include "secretsJobRules" (list $name $secretNames $claims))) }}
---
{{- $args := list "chart-job" "secrets" (print "--stateful-set=" $name) (print "--namespace=" .Release.Namespace) (print "--cluster-domain=" .Values.clusterDomain) }}
{{- range $parts }}{{ $args = print "--part=" . | append $args }}{{ end }}
{{- range .Values.externalHosts }}{{ $args = print "--external-host=" . | append $args }}{{ end }}
{{- if and $isHook (not (include "encryptionSecret" .)) }}{{ $args = append $args "--without-master-key" }}{{ end }}
{{- if not $isHook }}{{ $args = append $args "--order=with-members" }}{{ end }}
{{- $mounts := list (dict "name" "token" "mountPath" "/var/run/secrets/kubernetes.io/serviceaccount" "readOnly" true) }}
{{- $job := dict "root" . "name" "secrets" "account" $own "backoffLimit" 1 "args" $args "mounts" $mounts "volumes" (include "tokenVolume" "token") }}
{{- if $isHook }}
{{- /* The Job stays, since its log may have warnings. */}}
{{- $_ := set $job "annotations" (merge (dict "helm.sh/hook-weight" "-1" "helm.sh/hook-delete-policy" "before-hook-creation") $annotations) }}
{{- end }}
{{ include "job" $job }}
{{- end }}

{{- /* Takes (list NAME SECRETS CLAIMS). */}}
{{- define "secretsJobRules" -}}
# RBAC can't restrict `create` by name.
- {apiGroups: [""], resources: [secrets, configmaps], verbs: [create]}
- {apiGroups: [""], resources: [secrets], verbs: [get, patch], resourceNames: {{ index . 1 | toJson }}}
- {apiGroups: [""], resources: [configmaps], verbs: [get, patch], resourceNames: [{{ first . }}-ca]}
- {apiGroups: [""], resources: [persistentvolumeclaims], verbs: [get], resourceNames: {{ last . | toJson }}}
- {apiGroups: [apps], resources: [statefulsets], verbs: [get], resourceNames: [{{ first . | quote }}]}
{{- end }}
