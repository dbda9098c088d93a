{{- if (.Values.relay).enabled }}
{{- $relay := .Values.relay }}
{{- $name := print (include "name" .) "-relay" }}
{{- $labels := include "labels" (list . "relay") }}
{{- if not $relay.prefixes }}{{ fail "relay.enabled requires relay.prefixes, such as [/production/]" }}{{ end }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
spec:
  replicas: {{ dig "replicaCount" 2 $relay }}
  # A new pod has no replica while the cluster is unreachable, so it must be ready before an old one stops.
  strategy: {type: RollingUpdate, rollingUpdate: {maxUnavailable: 0}}
  minReadySeconds: 5
  selector:
    matchLabels: {{ $labels }}
  template:
    metadata:
      labels: {{ include "podLabels" (list . "relay" $relay) }}
      annotations: {{ $relay.podAnnotations | default dict | toJson }}
    spec:
      {{- include "identity" (list $name $relay) | nindent 6 }}
      {{- include "pod" . | nindent 6 }}
      # Preferences, unlike spread constraints, also apply to nodes without a zone label.
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            {{- range list "topology.kubernetes.io/zone" "kubernetes.io/hostname" }}
            - weight: 100
              podAffinityTerm: {topologyKey: {{ . }}, labelSelector: {matchLabels: {{ $labels }}}}
            {{- end }}
      {{- with $relay.initContainers }}
      initContainers: {{- include "items" . | trim | nindent 8 }}
      {{- end }}
      containers:
        - name: relay
          {{- include "container" . | nindent 10 }}
          args:
            - relay
            - --name=$(POD)
            {{- range $relay.prefixes }}
            - {{ print "--prefix=" . | quote }}
            {{- end }}
            - --data-dir=/var/lib/configsync/relay
            - --listen-client-urls=https://0.0.0.0:2390
            - --listen-http=https://0.0.0.0:2391
            - --listen-metrics-urls=http://0.0.0.0:2381
            - --advertise-client-urls=https://{{ $name }}.{{ .Release.Namespace }}.svc:2390
            - --cert-file=/etc/configsync/user/tls.crt
            - --key-file=/etc/configsync/user/tls.key
            - --trusted-ca-file=/etc/configsync/user/ca.crt
            {{- if include "issuersFile" . }}
            - --client-cert-optional
            {{- end }}
            - --log-level={{ .Values.logLevel }}
            - --log-format=json
            {{- with $relay.extraArgs }}{{ include "items" . | trim | nindent 12 }}{{ end }}
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            {{- include "client" . | nindent 12 }}
            {{- if .Values.auth.insecure }}
            - {name: CONFIGSYNC_INSECURE, value: "true"}
            {{- end }}
            {{- with $relay.extraEnvVars }}{{ include "items" . | trim | nindent 12 }}{{ end }}
          {{- with include "envFrom" $relay }}
          envFrom: {{- trim . | nindent 12 }}
          {{- end }}
          ports:
            - {name: client, containerPort: 2390}
            - {name: https, containerPort: 2391}
            - {name: metrics, containerPort: 2381}
          # Unlike /health, both succeed while the cluster is unreachable.
          livenessProbe: {httpGet: {path: /livez, port: metrics}, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 12}
          readinessProbe: {httpGet: {path: /readyz, port: metrics}, periodSeconds: 5, timeoutSeconds: 3}
          resources: {{ $relay.resources | default dict | toJson }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/configsync}
            - {name: relay, mountPath: /etc/configsync/user}
            {{- with $relay.extraVolumeMounts }}{{ include "items" . | trim | nindent 12 }}{{ end }}
        {{- with $relay.sidecars }}{{ include "items" . | trim | nindent 8 }}{{ end }}
      volumes:
        - {name: data, emptyDir: {}}
        - {name: relay, secret: {secretName: {{ include "secret" (list . "relay") }}, defaultMode: 0440}}
        {{- with $relay.extraVolumes }}{{ include "items" . | trim | nindent 8 }}{{ end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  annotations: {{ ($relay.service).annotations | default dict | toJson }}
spec:
  type: {{ ($relay.service).type | default "ClusterIP" }}
  # An instance that moves to another relay counts as behind until the previous one forgets it.
  sessionAffinity: ClientIP
  selector: {{ $labels }}
  ports:
    - {name: client, port: 2390}
    - {name: https, port: 2391}
{{- if dig "pdb" "create" true $relay }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
spec:
  maxUnavailable: {{ dig "pdb" "maxUnavailable" 1 $relay }}
  selector:
    matchLabels: {{ $labels }}
{{- end }}
{{- end }}
