{{- /* The name of a CronJob has up to 52 characters, "-backup" included. */}}
{{- define "name" -}}
{{- $own := contains "configsync" .Release.Name | ternary .Release.Name (print .Release.Name "-configsync") }}
{{- .Values.fullnameOverride | default $own | trunc 45 | trimSuffix "-" }}
{{- end }}

{{- define "domain" }}{{ include "name" . }}-headless.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}{{ end }}

{{- /* Takes (list $ COMPONENT). */}}
{{- define "labels" -}}
{app.kubernetes.io/name: configsync, app.kubernetes.io/instance: {{ (first .).Release.Name | quote }}, app.kubernetes.io/component: {{ last . }}}
{{- end }}

{{- /* Takes (list $ KEY-OF-AUTH). */}}
{{- define "secret" -}}
{{ (get (first .).Values.auth (last .) | default dict).existingSecret | default (print (include "name" (first .)) "-" (last .)) | quote }}
{{- end }}

{{- /* The name of the Secret with the master keys; empty without encryption. */}}
{{- define "encryptionSecret" -}}
{{ .Values.encryption.existingSecret | default (empty .Values.encryption.generate | ternary "" (print (include "name" .) "-encryption")) }}
{{- end }}

{{- /* Fails unless the members and relays are secure, or the values accept that they aren't. */}}
{{- define "checkSecurity" }}
{{- if not .Values.auth.insecure }}
{{- if not (.Values.auth.permissions).enabled }}
{{- fail "set auth.permissions.enabled=true, so that each client needs a role. To run without permissions, or to manage them yourself, set auth.insecure=true instead. Without permissions, every client with a certificate has full access" }}
{{- end }}
{{- /* The chart's own listeners always use TLS, but a later flag replaces them. */}}
{{- $relayArgs := and (.Values.relay).enabled .Values.relay.extraArgs }}
{{- range $name, $args := dict "extraArgs" .Values.extraArgs "relay.extraArgs" $relayArgs }}
{{- range regexFindAll `--listen-(client-urls|peer-urls|http)[= ]\S+` ($args | default list | join " ") -1 }}
{{- range regexFindAll `http://[^,]+` . -1 }}
{{- if not (regexMatch `^http://(127\.|localhost:|\[::1\]:)` .) }}
{{- fail (printf "%s has a listener without TLS, %s: use https, or set auth.insecure=true" $name .) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- define "pod" -}}
enableServiceLinks: false
securityContext: {{- toYaml .Values.podSecurityContext | nindent 2 }}
{{- range $name, $value := pick .Values "nodeSelector" "tolerations" "priorityClassName" }}
{{- if $value }}
{{ $name }}: {{ toJson $value }}
{{- end }}
{{- end }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- end }}

{{- define "container" -}}
{{- $image := .Values.image -}}
image: "{{ list $image.registry $image.repository | compact | join "/" }}:{{ $image.tag | default .Chart.AppVersion }}"
imagePullPolicy: {{ $image.pullPolicy }}
securityContext: {{- toYaml .Values.containerSecurityContext | nindent 2 }}
{{- end }}

{{- /* The variables of a client whose certificate is mounted at /etc/configsync/user. */}}
{{- define "client" -}}
{{- $urls := list }}
{{- range until (int .Values.replicaCount) }}
{{- $urls = printf "https://%s-%d.%s:2379" (include "name" $) . (include "domain" $) | append $urls }}
{{- end -}}
- {name: CONFIGSYNC_ENDPOINTS, value: {{ join "," $urls | quote }}}
- {name: CONFIGSYNC_CACERT, value: /etc/configsync/user/ca.crt}
- {name: CONFIGSYNC_CERT, value: /etc/configsync/user/tls.crt}
- {name: CONFIGSYNC_KEY, value: /etc/configsync/user/tls.key}
{{- end }}

{{- /* The flags that `server` and `snapshot restore` have in common. */}}
{{- define "founding" -}}
{{- $members := list }}
{{- range until (int .Values.replicaCount) }}
{{- $pod := printf "%s-%d" (include "name" $) . }}
{{- $members = printf "%s=https://%s.%s:2380" $pod $pod (include "domain" $) | append $members }}
{{- end -}}
- --name=$(POD)
- --data-dir=/var/lib/configsync/member
- --initial-advertise-peer-urls=https://$(POD).{{ include "domain" . }}:2380
- --initial-cluster={{ join "," $members }}
- {{ print "--initial-cluster-token=" .Values.initialClusterToken | quote }}
{{- end }}

{{- /* The pod's token for the API server. It is projected explicitly, so that only the container that mounts it gets it. Takes the volume's name. */}}
{{- define "tokenVolume" -}}
- name: {{ . }}
  projected:
    sources:
      - serviceAccountToken: {path: token}
      - configMap: {name: kube-root-ca.crt}
{{- end }}

{{- /* The members' --oidc-config; empty without issuers. */}}
{{- define "issuersFile" -}}
{{- $oidc := .Values.auth.oidc | default dict }}
{{- $issuers := $oidc.issuers | default list }}
{{- with $oidc.serviceAccountAudiences }}
{{- $own := "/etc/configsync/kubernetes/" }}
{{- $issuers = dict "name" "k8s" "audiences" . "jwksUrl" "https://kubernetes.default.svc/openid/v1/jwks" "caFile" (print $own "ca.crt") "tokenFile" (print $own "token") | append $issuers }}
{{- end }}
{{- with $issuers }}{{ dict "apiVersion" "configsync/v1" "issuers" . | toYaml }}{{ end }}
{{- end }}
