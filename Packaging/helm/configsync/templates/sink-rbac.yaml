{{- if .Values.sinks }}
{{- $name := print (include "name" .) "-sink" }}
{{- if eq (include "sinkAccount" .) $name }}
{{- include "serviceAccount" (list . $name (dict "serviceAccount" (dict "create" true))) }}
{{- end }}

{{- /* The names of all objects, by namespace and resource. A rule without names would allow every object. */}}
{{- $namespaces := dict }}
{{- range .Values.sinks }}
{{- $resources := get $namespaces .namespace | default dict }}
{{- $_ := set $namespaces .namespace $resources }}
{{- $targets := .restart | default list }}
{{- range .objects }}
{{- $targets = empty .secret | ternary (print "configmap/" .configMap) (print "secret/" .secret) | append $targets }}
{{- end }}
{{- range $targets }}
{{- $resource := print (dir . | lower) "s" }}
{{- if get $resources $resource | default list | has (base .) }}
{{- fail (printf "sinks: %s is listed twice in one namespace, but can belong to only one sink" .) }}
{{- end }}
{{- $_ := base . | append (get $resources $resource | default list) | set $resources $resource }}
{{- end }}
{{- end }}

{{- $role := print $name ":" .Release.Namespace }}
{{- range $namespace, $resources := $namespaces }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ quote $role }}
  namespace: {{ quote $namespace }}
rules:
  {{- range $resource, $names := $resources }}
  {{- $isData := has $resource (list "configmaps" "secrets") }}
  - apiGroups: [{{ ternary "" "apps" $isData | quote }}]
    resources: [{{ $resource }}]
    resourceNames: {{ sortAlpha $names | toJson }}
    verbs: [get, watch, {{ if $isData }}create, {{ end }}patch]
  {{- end }}
  {{- if omit $resources "configmaps" "secrets" }}
  - {apiGroups: [""], resources: [pods], verbs: [list, watch]}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ quote $role }}
  namespace: {{ quote $namespace }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ quote $role }}}
subjects:
  - {kind: ServiceAccount, name: {{ include "sinkAccount" $ | quote }}, namespace: {{ $.Release.Namespace | quote }}}
{{- end }}
{{- end }}
