{{- $console := .Values.console | default dict }}
{{- if $console.enabled }}
{{- $name := print (include "name" .) "-console" }}
{{- $service := $console.service | default dict }}
{{- $scheme := include "consoleScheme" . }}
{{- /* A session exists on only one member. Ingress controllers bypass sessionAffinity, and need a cookie instead. */}}
{{- $traefik := dict "traefik.ingress.kubernetes.io/service.sticky.cookie" "true" }}
{{- $nginx := dict "nginx.ingress.kubernetes.io/affinity" "cookie" "nginx.ingress.kubernetes.io/affinity-mode" "persistent" }}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  annotations: {{ mergeOverwrite $traefik ($service.annotations | default dict) | toJson }}
spec:
  type: {{ $service.type | default "ClusterIP" }}
  {{- $affinity := $service.sessionAffinity | default "ClientIP" }}
  sessionAffinity: {{ $affinity }}
  {{- if eq $affinity "ClientIP" }}
  # Eight hours, the lifetime of a session.
  sessionAffinityConfig: {clientIP: {timeoutSeconds: 28800}}
  {{- end }}
  publishNotReadyAddresses: {{ $service.publishNotReadyAddresses | default false }}
  selector: {{ include "labels" (list . "member") }}
  ports:
    - {name: {{ $scheme }}, appProtocol: {{ $scheme }}, port: {{ $service.port | default 2385 }}, targetPort: console}
{{- if ($console.ingress).enabled }}
{{- include "ingress" (dict "root" . "name" $name "values" $console.ingress "path" "/" "port" $scheme "annotations" $nginx) }}
{{- end }}
{{- else if ($console.ingress).enabled }}
{{- fail "console.ingress requires console.enabled" }}
{{- end }}
