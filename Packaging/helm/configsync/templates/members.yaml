{{- $labels := include "labels" (list . "member") }}
{{- $snapshot := .Values.startFromSnapshot }}
{{- include "checkSecurity" . }}
{{- include "checkVolumes" . }}
{{- $hasBootstrapHooks := not (empty (include "hasBootstrapHooks" .)) }}
{{- $hasRun := and .Values.onePod .Values.run.config }}
{{- $hasSink := and .Values.onePod .Values.sinks }}
{{- $annotations := .Values.podAnnotations }}
{{- $initContainers := .Values.initContainers | default list }}
{{- $oidc := .Values.auth.oidc | default dict }}
{{- $issuers := include "issuersFile" . }}
{{- $consoleSources := include "consoleFile" . }}
{{- with print $issuers $consoleSources }}{{ $annotations = merge (dict "checksum/files" (sha256sum .)) $annotations }}{{ end }}
{{- /* The member's optional files: each directory in /etc/configsync, with its volume. */}}
{{- $files := dict }}
{{- with include "encryptionSecret" . }}{{ $_ := set $files "encryption" (dict "secret" (dict "secretName" . "defaultMode" 0440)) }}{{ end }}
{{- if $issuers }}{{ $_ := set $files "issuers" (dict "configMap" (dict "name" (print (include "name" .) "-issuers"))) }}{{ end }}
{{- with $oidc.existingSecret }}{{ $_ := set $files "oidc" (dict "secret" (dict "secretName" . "defaultMode" 0440)) }}{{ end }}
{{- if $oidc.serviceAccountAudiences }}{{ $_ := include "tokenVolume" "kubernetes" | fromYamlArray | first | set $files "kubernetes" }}{{ end }}
{{- if $consoleSources }}
{{- $_ := set $files "console" (dict "secret" (dict "secretName" (print (include "name" .) "-console-sources") "defaultMode" 0440)) }}
{{- $_ := set $files "secrets" (dict "name" "console-secrets" "secret" (dict "secretName" .Values.console.existingSecret "defaultMode" 0440)) }}
{{- end }}
{{- if .Values.onePod }}
{{- if ne (int .Values.replicaCount) 1 }}{{ fail "onePod requires replicaCount=1: to add members, also set onePod=false" }}{{ end }}
{{- $annotations = merge (dict "checksum/config" (print (include "runFile" .) (include "sinkFile" .) | sha256sum)) $annotations }}
{{- $initContainers = .Values.run.initContainers | default list | concat $initContainers }}
{{- end }}
# The setting is not in the pods' template, since a change there would restart healthy members while one is missing.
{{ include "stateConfigMap" (list . (include "name" .) ($hasBootstrapHooks | ternary "existing" (include "clusterState" .)) dict) }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "name" . }}
  namespace: {{ .Release.Namespace | quote }}
  annotations: {configsync/members: {{ quote .Values.replicaCount }}}
spec:
  serviceName: {{ include "name" . }}-headless
  replicas: {{ .Values.replicaCount }}
  # No member is ready without a quorum. Updates still restart one pod at a time.
  podManagementPolicy: Parallel
  minReadySeconds: 5
  selector:
    matchLabels: {{ $labels }}
  template:
    metadata:
      labels: {{ include "podLabels" (list . "member" .Values) }}
      annotations: {{ toJson $annotations }}
    spec:
      {{- include "identity" (list (include "name" .) (and $hasSink (include "sinkAccount" .)) .Values) | nindent 6 }}
      {{- include "pod" . | nindent 6 }}
      {{- $zones := dict "maxSkew" 1 "topologyKey" "topology.kubernetes.io/zone" "whenUnsatisfiable" "ScheduleAnyway" }}
      topologySpreadConstraints:
        {{- range .Values.topologySpreadConstraints | default (list $zones) }}
        - {{ set (deepCopy .) "labelSelector" (.labelSelector | default (dict "matchLabels" (fromYaml $labels))) | toJson }}
        {{- end }}
      affinity:
        {{- with .Values.affinity }}{{ toYaml . | nindent 8 }}{{ end }}
        {{- if not (.Values.affinity).podAntiAffinity }}
        podAntiAffinity:
          {{- $term := printf "{topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: %s}}" $labels }}
          {{- if eq .Values.podAntiAffinityPreset "hard" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - {{ $term }}
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm: {{ $term }}
          {{- end }}
        {{- end }}
      {{- if or $initContainers $snapshot.enabled }}
      initContainers:
        {{- with $initContainers }}{{ include "items" . | trim | nindent 8 }}{{ end }}
      {{- end }}
      {{- if include "awaitsSnapshot" . }}
        - name: restore
          {{- include "container" . | nindent 10 }}
          command: [bash, /etc/configsync/restore/restore.sh, wait]
          args: {{- include "founding" . | nindent 12 }}
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            {{- $sources := list }}
            {{- range (include "runFile" . | fromYaml).sources }}{{ $sources = .name | default "default" | append $sources }}{{ end }}
            - {name: RELEASE_SOURCES, value: {{ join "\n" $sources | quote }}}
            {{- if $files.encryption }}
            - {name: CONFIGSYNC_ENCRYPTION_CONFIG, value: /etc/configsync/encryption/encryption.yaml}
            {{- end }}
            {{- /* A master key in Vault or KMS needs the member's credentials. */}}
            {{- with .Values.extraEnvVars }}{{ include "items" . | trim | nindent 12 }}{{ end }}
          {{- with include "envFrom" .Values }}
          envFrom: {{- trim . | nindent 12 }}
          {{- end }}
          resources: {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/configsync}
            - {name: restore, mountPath: /etc/configsync/restore}
            - {name: tmp, mountPath: /tmp}
            {{- if $files.encryption }}
            - {name: encryption, mountPath: /etc/configsync/encryption}
            {{- end }}
            {{- with .Values.extraVolumeMounts }}{{ include "items" . | trim | nindent 12 }}{{ end }}
      {{- else if $snapshot.enabled }}
        - name: restore
          {{- include "container" . | nindent 10 }}
          command:
            - sh
            - -ec
            - |
              cd /var/lib/configsync
              [ -d member ] || { echo "$*" >restored-by && sync restored-by && exec configsync snapshot restore "$@"; }
              grep -sqxF -- "$*" restored-by || { echo "the volume has other data: delete the members' claims, or use another release name"; exit 1; }
            - sh
          args:
            - {{ print "/snapshots/" (required "startFromSnapshot needs snapshotFilename" $snapshot.snapshotFilename) | quote }}
            {{- include "founding" . | nindent 12 }}
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
          resources: {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/configsync}
            - {name: snapshots, mountPath: /snapshots, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      {{- end }}
      containers:
        - name: member
          {{- include "container" . | nindent 10 }}
          args:
            - server
            {{- include "founding" . | nindent 12 }}
            - --auto-join
            - --listen-client-urls=https://0.0.0.0:2379
            - --listen-peer-urls=https://0.0.0.0:2380
            - --listen-metrics-urls=http://0.0.0.0:2381
            - --advertise-client-urls=https://$(POD).{{ include "domain" . }}:2379
            - --cert-file=/etc/configsync/client/tls.crt
            - --key-file=/etc/configsync/client/tls.key
            - --trusted-ca-file=/etc/configsync/client/ca.crt
            - --client-cert-user=cn
            {{- if or .Values.auth.required (.Values.auth.permissions).enabled }}
            - --initial-admin=root
            {{- end }}
            {{- if $issuers }}
            - --oidc-config=/etc/configsync/issuers/issuers.yaml
            - --client-cert-optional
            {{- end }}
            - --peer-cert-file=/etc/configsync/peer/tls.crt
            - --peer-key-file=/etc/configsync/peer/tls.key
            - --peer-trusted-ca-file=/etc/configsync/peer/ca.crt
            - --auto-compaction-mode={{ .Values.autoCompactionMode }}
            - --auto-compaction-retention={{ toJson .Values.autoCompactionRetention | trimAll "\"" }}
            - --log-level={{ .Values.logLevel }}
            - --log-format=json
            {{- if include "encryptionSecret" . }}
            - --encryption-config=/etc/configsync/encryption/encryption.yaml
            {{- end }}
            {{- if (.Values.console).enabled }}
            - --listen-console={{ include "consoleScheme" . }}://0.0.0.0:2385
            {{- if $consoleSources }}
            - --console-sources=/etc/configsync/console/sources.yaml
            {{- end }}
            {{- with include "consoleURL" . }}
            - {{ print "--console-url=" . | quote }}
            {{- end }}
            {{- end }}
            {{- with .Values.extraArgs }}{{ include "items" . | trim | nindent 12 }}{{ end }}
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            # --auto-join and commands of `kubectl exec` run as the user root.
            {{- include "client" . | nindent 12 }}
            {{- if .Values.auth.insecure }}
            - {name: CONFIGSYNC_INSECURE, value: "true"}
            {{- end }}
            {{- with .Values.extraEnvVars }}{{ include "items" . | trim | nindent 12 }}{{ end }}
          envFrom:
            - configMapRef: {name: {{ include "name" . }}}
            {{- if $hasBootstrapHooks }}
            - configMapRef: {name: {{ include "bootstrapMap" . }}, optional: true}
            {{- end }}
            {{- with include "envFrom" .Values }}{{ trim . | nindent 12 }}{{ end }}
          ports:
            - {name: client, containerPort: 2379}
            - {name: peer, containerPort: 2380}
            - {name: metrics, containerPort: 2381}
            {{- if (.Values.console).enabled }}
            - {name: console, containerPort: 2385}
            {{- end }}
          {{- if .Values.onePod }}
          # The sink needs the member to withdraw its records. Otherwise a canary's exit would count as a crash.
          lifecycle: {preStop: {exec: {command: [sleep, "5"]}}}
          {{- end }}
          startupProbe: {httpGet: {path: /livez, port: metrics}, periodSeconds: 2, timeoutSeconds: 2, failureThreshold: 300}
          livenessProbe: {httpGet: {path: /livez, port: metrics}, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 12}
          readinessProbe: {httpGet: {path: /readyz, port: metrics}, periodSeconds: 5, timeoutSeconds: 3}
          resources: {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/configsync}
            - {name: tmp, mountPath: /tmp}
            - {name: peer, mountPath: /etc/configsync/peer}
            - {name: client, mountPath: /etc/configsync/client}
            - {name: root, mountPath: /etc/configsync/user}
            {{- range $directory, $volume := $files }}
            - {name: {{ $volume.name | default $directory }}, mountPath: /etc/configsync/{{ $directory }}}
            {{- end }}
            {{- with .Values.extraVolumeMounts }}{{ include "items" . | trim | nindent 12 }}{{ end }}
        {{- if $hasRun }}{{ include "runContainers" . | nindent 8 }}{{ end }}
        {{- if $hasSink }}{{ include "sinkContainer" . | nindent 8 }}{{ end }}
        {{- with .Values.sidecars }}{{ include "items" . | trim | nindent 8 }}{{ end }}
      volumes:
        - {name: tmp, emptyDir: {}}
        {{- range list "peer" "client" "root" }}
        - {name: {{ . }}, secret: {secretName: {{ include "secret" (list $ .) }}, defaultMode: 0440}}
        {{- end }}
        {{- range $directory, $volume := $files }}
        - {{ merge $volume (dict "name" $directory) | toJson }}
        {{- end }}
        {{- if include "awaitsSnapshot" . }}
        - {name: restore, configMap: {name: {{ include "name" . }}-restore}}
        {{- else if $snapshot.enabled }}
        - name: snapshots
          persistentVolumeClaim: {claimName: {{ required "startFromSnapshot needs existingClaim" $snapshot.existingClaim | quote }}}
        {{- end }}
        {{- if $hasRun }}{{ include "runVolumes" . | nindent 8 }}{{ end }}
        {{- if $hasSink }}{{ include "sinkVolumes" . | nindent 8 }}{{ end }}
        {{- with .Values.extraVolumes }}{{ include "items" . | trim | nindent 8 }}{{ end }}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: {{ toJson .Values.persistence.accessModes }}
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources: {requests: {storage: {{ .Values.persistence.size }}}}
