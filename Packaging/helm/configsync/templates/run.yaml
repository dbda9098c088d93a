{{- $name := print (include "name" .) "-run" }}
{{- $file := merge (dict "apiVersion" "configsync/v1") .Values.run.config | toYaml }}
{{- if .Values.run.config }}
{{- $_ := required "run.config needs sources" .Values.run.config.sources }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
data:
  run.yaml: | {{- nindent 4 $file }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
spec:
  replicas: {{ .Values.run.replicaCount }}
  selector:
    matchLabels: {{ include "labels" (list . "run") }}
  template:
    metadata:
      labels: {{ include "labels" (list . "run") }}
      annotations: {checksum/config: {{ sha256sum $file | quote }}}
    spec:
      {{- include "pod" . | nindent 6 }}
      containers:
        - name: run
          {{- include "container" . | nindent 10 }}
          args:
            - run
            - --config=/etc/configsync/file/run.yaml
            - --mirror-dir=/var/lib/configsync/mirrors
            - --listen-metrics=0.0.0.0:2381
            - --log-format=json
          env: {{- include "client" . | nindent 12 }}
          ports:
            - {name: metrics, containerPort: 2381}
          livenessProbe: {httpGet: {path: /livez, port: metrics}, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 12}
          resources: {{- toYaml .Values.run.resources | nindent 12 }}
          volumeMounts:
            - {name: mirrors, mountPath: /var/lib/configsync}
            - {name: tmp, mountPath: /tmp}
            - {name: file, mountPath: /etc/configsync/file}
            - {name: reconciler, mountPath: /etc/configsync/user}
            {{- if .Values.run.existingSecret }}
            - {name: secrets, mountPath: /etc/configsync/secrets}
            {{- end }}
      volumes:
        - {name: mirrors, emptyDir: {}}
        - {name: tmp, emptyDir: {}}
        - {name: file, configMap: {name: {{ $name }}}}
        - {name: reconciler, secret: {secretName: {{ include "secret" (list . "reconciler") }}, defaultMode: 0440}}
        {{- with .Values.run.existingSecret }}
        - {name: secrets, secret: {secretName: {{ quote . }}, defaultMode: 0440}}
        {{- end }}
{{- end }}
