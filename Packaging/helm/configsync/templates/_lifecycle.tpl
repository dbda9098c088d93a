{{- /*
Decisions that depend on the objects in the cluster. Under `helm template` and Argo CD, `lookup` finds nothing, so the
values apply as they are, and `hooks.yaml` renders nothing.
*/}}

{{- /* The number of members of the installed release; empty if there is none. */}}
{{- define "installedMembers" -}}
{{ dig "metadata" "annotations" "configsync/members" "" (lookup "apps/v1" "StatefulSet" .Release.Namespace (include "name" .)) }}
{{- end }}

{{- /* True if the members wait until `backups.sh restore` has given each a snapshot. */}}
{{- define "awaitsSnapshot" -}}
{{ if and .Values.startFromSnapshot.enabled (not .Values.startFromSnapshot.existingClaim) (not .Values.startFromSnapshot.snapshotFilename) }}true{{ end }}
{{- end }}

{{- /*
True if hooks decide when the members may bootstrap. The list of ConfigMaps is an empty dict only if Helm isn't connected.
The member of `onePod` may always bootstrap again.
*/}}
{{- define "hasBootstrapHooks" -}}
{{ if and (not .Values.onePod) (lookup "v1" "ConfigMap" .Release.Namespace "") }}true{{ end }}
{{- end }}

{{- /* The name of the ConfigMap that lets the members bootstrap. Pods with another token don't read it. */}}
{{- define "bootstrapMap" -}}
{{ include "name" . }}-bootstrap-{{ sha256sum .Values.initialClusterToken | trunc 8 }}
{{- end }}

{{- /* True if an earlier install or upgrade has failed while the members were allowed to bootstrap. */}}
{{- define "isBootstrapping" -}}
{{ if lookup "v1" "ConfigMap" .Release.Namespace (include "bootstrapMap" .) }}true{{ end }}
{{- end }}

{{- /* `existing` once the cluster with this token is known to have run. Earlier charts didn't record the token. */}}
{{- define "clusterState" -}}
{{- $map := lookup "v1" "ConfigMap" .Release.Namespace (include "name" .) }}
{{- $set := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "name" .) }}
{{- $token := .Values.initialClusterToken }}
{{- $hasRun := or (eq (dig "data" "CONFIGSYNC_INITIAL_CLUSTER_STATE" "" $map) "existing") (dig "status" "readyReplicas" 0 $set) }}
{{- $hasRun = and $hasRun (not (include "isBootstrapping" .)) }}
{{- if include "awaitsSnapshot" . -}}
existing
{{- else if and $hasRun (not .Values.onePod) (eq (dig "metadata" "annotations" "configsync/token" $token $map) $token) -}}
existing
{{- else }}
{{- .Values.initialClusterState }}
{{- end }}
{{- end }}

{{- /* Takes (list $ NAME STATE ANNOTATIONS). */}}
{{- define "stateConfigMap" -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ index . 1 }}
  namespace: {{ (first .).Release.Namespace | quote }}
  annotations: {{ merge (dict "configsync/token" (first .).Values.initialClusterToken) (last .) | toJson }}
data: {CONFIGSYNC_INITIAL_CLUSTER_STATE: {{ index . 2 }}}
{{- end }}

{{- /* The hooks that delete the bootstrap ConfigMap, after all others. Takes (list $ HOOKS). */}}
{{- define "endBootstrap" }}
{{- $root := first . }}
{{- $name := print (include "name" $root) "-end-bootstrap" }}
{{- $map := include "bootstrapMap" $root }}
{{- $annotations := dict "helm.sh/hook" (last .) "helm.sh/hook-weight" "1" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" }}
{{- $rules := list (dict "apiGroups" (list "") "resources" (list "configmaps") "verbs" (list "delete") "resourceNames" (list $map)) }}
{{- $args := list "chart-job" "end-bootstrap" (print "--config-map=" $map) (print "--namespace=" $root.Release.Namespace) }}
{{- $mounts := list (dict "name" "token" "mountPath" "/var/run/secrets/kubernetes.io/serviceaccount" "readOnly" true) }}
---
{{ include "jobAccount" (list (dict "name" $name "namespace" $root.Release.Namespace "annotations" $annotations) (toYaml $rules)) }}
---
{{ include "job" (dict "root" $root "name" "end-bootstrap" "account" $name "annotations" (merge (dict "helm.sh/hook-weight" "2") $annotations) "backoffLimit" 3 "args" $args "mounts" $mounts "volumes" (include "tokenVolume" "token")) }}
{{- end }}

{{- /* Refuses a change of replicaCount that would leave pods unable to start. */}}
{{- define "checkVolumes" }}
{{- $wanted := int .Values.replicaCount }}
{{- $installed := include "installedMembers" . | default $wanted | int }}
{{- if and (ne $installed $wanted) .Values.startFromSnapshot.enabled }}
{{- fail "disable startFromSnapshot before you change replicaCount" }}
{{- end }}
{{- range untilStep $installed (max $installed $wanted | int) 1 }}
{{- $claim := printf "data-%s-%d" (include "name" $) . }}
{{- if lookup "v1" "PersistentVolumeClaim" $.Release.Namespace $claim }}
{{- fail (printf "the claim %s holds the data of a removed member, which can't rejoin. Delete it: kubectl -n %s delete pvc %s" $claim $.Release.Namespace $claim) }}
{{- end }}
{{- end }}
{{- end }}

{{- /* A hook that runs a command as the user root. Takes (list $ NAME HOOKS ARGUMENTS). */}}
{{- define "hookJob" }}
{{- $root := first . }}
{{- $annotations := dict "helm.sh/hook" (index . 2) "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" }}
{{- $mounts := list (dict "name" "root" "mountPath" "/etc/configsync/user") }}
---
{{ include "job" (dict "root" $root "name" (index . 1) "annotations" $annotations "backoffLimit" 1 "args" (last .) "env" (include "client" $root) "mounts" $mounts "volumes" (include "rootVolume" $root)) }}
{{- end }}
