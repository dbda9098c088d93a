{{- /*
The values that members, the reconciler, relays and the backup job have in common. VALUES is the workload's section.
Any value may be missing, because `helm upgrade --reuse-values` omits the defaults of a newer chart.
*/}}

{{- /* Renders a list's items, to be appended to a block sequence. */}}
{{- define "items" }}
{{- range . }}
- {{ toJson . }}
{{- end }}
{{- end }}

{{- /* Takes (list $ COMPONENT VALUES). */}}
{{- define "podLabels" -}}
{{- $labels := include "labels" (initial .) }}
{{- with (last .).podLabels }}
{{- $selector := fromYaml $labels }}
{{- range keys . | sortAlpha }}
{{- if hasKey $selector . }}{{ fail (printf "podLabels can't set %s: the chart's selectors use it" .) }}{{ end }}
{{- end }}
{{- $labels = merge $selector . | toJson }}
{{- end }}
{{- $labels }}
{{- end }}

{{- /* Takes (list DEFAULT-NAME VALUES). The result is empty for the namespace's default account. */}}
{{- define "serviceAccountName" -}}
{{- $account := (last .).serviceAccount | default dict }}
{{- $account.name | default (empty $account.create | ternary "" (first .)) }}
{{- end }}

{{- /* The pod's fields for its service account. Takes (list DEFAULT-NAME [FALLBACK] VALUES). */}}
{{- define "identity" -}}
{{- $values := last . -}}
{{- $fallback := eq (len .) 3 | ternary (index . 1) "" | default "default" -}}
automountServiceAccountToken: {{ or $values.automountServiceAccountToken ($values.serviceAccount).automountServiceAccountToken false }}
{{- /* Without the field, Kubernetes would keep the previous account, which the upgrade may delete. */}}
serviceAccountName: {{ include "serviceAccountName" . | default $fallback | quote }}
{{- end }}

{{- /* Takes (list $ DEFAULT-NAME VALUES). */}}
{{- define "serviceAccount" }}
{{- $account := (last .).serviceAccount | default dict }}
{{- if $account.create }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "serviceAccountName" (rest .) | quote }}
  namespace: {{ (first .).Release.Namespace | quote }}
  {{- with $account.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
automountServiceAccountToken: {{ $account.automountServiceAccountToken | default false }}
{{- else if $account.annotations }}
{{- fail "serviceAccount.annotations requires serviceAccount.create: the chart can't annotate an existing account" }}
{{- end }}
{{- end }}

{{- /* The items of a container's envFrom. Takes VALUES. */}}
{{- define "envFrom" }}
{{- with .extraEnvVarsCM }}
- configMapRef: {name: {{ quote . }}}
{{- end }}
{{- with .extraEnvVarsSecret }}
- secretRef: {name: {{ quote . }}}
{{- end }}
{{- include "items" .envFrom }}
{{- end }}

{{- /* Takes a dict with root, name, values (the `ingress` section), path, port (a name) and default annotations. */}}
{{- define "ingress" }}
{{- $host := required (printf "the Ingress %s requires ingress.hostname" .name) .values.hostname }}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ .name }}
  namespace: {{ .root.Release.Namespace | quote }}
  {{- $annotations := .annotations }}
  {{- if eq .port "https" }}{{ $_ := set $annotations "nginx.ingress.kubernetes.io/backend-protocol" "HTTPS" }}{{ end }}
  annotations: {{ mergeOverwrite $annotations (.values.annotations | default dict) | toJson }}
spec:
  {{- with .values.ingressClassName }}
  ingressClassName: {{ quote . }}
  {{- end }}
  {{- if dig "tls" true .values }}
  tls:
    - {hosts: [{{ quote $host }}], secretName: {{ .values.existingSecret | default (print $host "-tls") | quote }}}
  {{- end }}
  rules:
    - host: {{ quote $host }}
      http:
        paths:
          - {path: {{ .path }}, pathType: Prefix, backend: {service: {name: {{ .name }}, port: {name: {{ .port }}}}}}
{{- end }}

{{- /* The port of the reconciler's webhooks; empty unless other pods can reach it. */}}
{{- define "webhookPort" -}}
{{- $listen := ((.Values.run.config).webhooks).listen | default "" | toString }}
{{- if not (regexMatch `^(127\.|localhost:|\[::1\]:)` $listen) }}
{{- with regexFind ":[0-9]+$" $listen | trimPrefix ":" | atoi }}{{ . }}{{ end }}
{{- end }}
{{- end }}

{{- /* The scheme of the reconciler's webhooks and metrics. */}}
{{- define "runScheme" }}{{ if ((.Values.run.config).tls).certFile }}https{{ else }}http{{ end }}{{ end }}

{{- define "consoleScheme" }}{{ if .Values.console.insecure }}http{{ else }}https{{ end }}{{ end }}

{{- /* The members' --console-sources: the repositories and their providers, without keys or destinations. Empty unless the console edits. */}}
{{- define "consoleFile" -}}
{{- if and (.Values.console).enabled .Values.console.existingSecret }}
{{- $file := include "runFile" . | fromYaml }}
{{- $sources := list }}
{{- range required "console.existingSecret requires run.config.sources" $file.sources }}
{{- $source := omit . "secrets" "rollout" }}
{{- with (.secrets).repository }}{{ $_ := set $source "secrets" (dict "repository" .) }}{{ end }}
{{- $sources = append $sources $source }}
{{- end }}
{{- set (pick $file "apiVersion" "pullRequests" "signers") "sources" $sources | toYaml }}
{{- end }}
{{- end }}

{{- define "consoleURL" -}}
{{- $ingress := .Values.console.ingress | default dict }}
{{- if .Values.console.url }}
{{- .Values.console.url }}
{{- else if $ingress.enabled }}
{{- dig "tls" true $ingress | ternary "https" "http" }}://{{ $ingress.hostname }}
{{- end }}
{{- end }}
