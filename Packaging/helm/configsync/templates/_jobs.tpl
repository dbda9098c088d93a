{{- /*
A Job that runs configsync. Takes a dict with root, name, backoffLimit, args, mounts and volumes (YAML), and optionally
env (YAML), account, annotations and inputs.

A Job's spec is immutable. Unless it is a hook, its name therefore ends with a hash of its spec and inputs.
*/}}
{{- define "job" -}}
{{- $spec := include "jobSpec" . -}}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "name" .root }}-{{ .name }}{{ if not (hasKey (.annotations | default dict) "helm.sh/hook") }}-{{ print $spec (toJson .inputs) | sha256sum | trunc 8 }}{{ end }}
  namespace: {{ .root.Release.Namespace | quote }}
  labels: {{ include "labels" (list .root .name) }}
  {{- with .annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec: {{- nindent 2 $spec }}
{{- end }}

{{- define "jobSpec" -}}
{{- $extras := .root.Values.disasterRecovery.cronjob -}}
backoffLimit: {{ .backoffLimit }}
template:
  metadata:
    labels: {{ include "podLabels" (list .root "hook" $extras) }}
    annotations: {{ $extras.podAnnotations | default dict | toJson }}
  spec:
    automountServiceAccountToken: false
    {{- with .account }}
    serviceAccountName: {{ . }}
    {{- end }}
    {{- include "pod" .root | nindent 4 }}
    restartPolicy: Never
    containers:
      - name: {{ .name }}
        {{- include "container" .root | nindent 8 }}
        args: {{ toJson .args }}
        {{- with .env }}
        env: {{- nindent 10 . }}
        {{- end }}
        resources: {{- toYaml .root.Values.run.resources | nindent 10 }}
        volumeMounts: {{ toJson .mounts }}
    volumes: {{- nindent 6 .volumes }}
{{- end }}

{{- /* A Job's service account, with its Role. Takes (list METADATA RULES), the latter as YAML. */}}
{{- define "jobAccount" -}}
{{- $metadata := first . -}}
apiVersion: v1
kind: ServiceAccount
metadata: {{ toJson $metadata }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{ toJson $metadata }}
rules: {{- last . | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{ toJson $metadata }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $metadata.name }}}
subjects:
  - {kind: ServiceAccount, name: {{ $metadata.name }}, namespace: {{ quote $metadata.namespace }}}
{{- end }}

{{- define "rootVolume" -}}
- {name: root, secret: {secretName: {{ include "secret" (list . "root") }}, defaultMode: 0440}}
{{- end }}
