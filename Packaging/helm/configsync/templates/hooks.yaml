{{- $members := list }}
{{- range until (int .Values.replicaCount) }}{{ $members = printf "%s-%d" (include "name" $) . | append $members }}{{ end }}

{{- /* Members leave the cluster before their pods are deleted. Otherwise they would still count toward the quorum. */}}
{{- if gt (include "installedMembers" . | int) (len $members) }}
{{- include "hookJob" (list . "prune" "pre-upgrade" (list "member" "prune" "--keep" (join "," $members))) }}
{{- end }}

{{- /*
The release's own ConfigMap always says `existing`, because `helm rollback` and Flux's drift correction restore it. For the first
start, a hook overrides it with a second ConfigMap, and a Job deletes that one once the cluster runs. No two hooks may
have the same kind and name, because Flux passes them through Kustomize.
*/}}
{{- if include "hasBootstrapHooks" . }}
{{- $before := "pre-install,pre-upgrade" }}
{{- $after := "post-install,post-upgrade" }}
{{- if eq (include "clusterState" .) "new" }}
{{- $annotations := dict "helm.sh/hook" $before "helm.sh/hook-weight" "1" "helm.sh/hook-delete-policy" "before-hook-creation" }}
---
{{ include "stateConfigMap" (list . (include "bootstrapMap" .) "new" $annotations) }}
{{- include "hookJob" (list . "wait" $after (concat (list "member" "wait" "--timeout" "30m") $members)) }}
{{- include "endBootstrap" (list . $after) }}
{{- else if include "isBootstrapping" . }}
{{- include "endBootstrap" (list . $before) }}
{{- end }}
{{- end }}
