{{- $backups := .Values.disasterRecovery }}
{{- $name := print (include "name" .) "-backup" }}
{{- if $backups.enabled }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
spec:
  schedule: {{ quote $backups.cronjob.schedule }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 3
      activeDeadlineSeconds: 3600
      template:
        metadata:
          labels: {{ include "podLabels" (list . "backup" $backups.cronjob) }}
          {{- with $backups.cronjob.podAnnotations }}
          annotations: {{ toJson . }}
          {{- end }}
        spec:
          {{- include "identity" (list $name $backups.cronjob) | nindent 10 }}
          {{- include "pod" . | nindent 10 }}
          # A successful backup clears the failure of the same host.
          hostname: backup
          restartPolicy: Never
          {{- with $backups.cronjob.initContainers }}
          initContainers: {{- include "items" . | trim | nindent 12 }}
          {{- end }}
          containers:
            - name: backup
              {{- include "container" . | nindent 14 }}
              command: [bash, -euc]
              # Old backups go only after a new one is whole and checked.
              args:
                - |
                  cd /snapshots
                  find . -maxdepth 1 -mmin +60 \( -name '{{ $name }}-*.part' -o -name '.configsync-*' \) -exec rm -r {} +
                  configsync snapshot save "{{ $name }}-$(date -u +%Y%m%dT%H%M%S.%3NZ).{{ .Release.Namespace }}.snapshot"
                  printf '%s\n' {{ $name }}-[0-9]*Z.*snapshot | head -n -{{ int $backups.cronjob.snapshotHistoryLimit }} | xargs -r rm
              env: {{- include "client" . | nindent 16 }}
                - {name: CONFIGSYNC_BACKUP_MAX_AGE, value: {{ $backups.cronjob.maxAge | default "26h" | quote }}}
                {{- with $backups.cronjob.extraEnvVars }}{{ include "items" . | trim | nindent 16 }}{{ end }}
              {{- with include "envFrom" $backups.cronjob }}
              envFrom: {{- trim . | nindent 16 }}
              {{- end }}
              resources: {{- $backups.cronjob.resources | default .Values.run.resources | toYaml | nindent 16 }}
              volumeMounts:
                - {name: snapshots, mountPath: /snapshots}
                - {name: tmp, mountPath: /tmp}
                - {name: root, mountPath: /etc/configsync/user}
                {{- with $backups.cronjob.extraVolumeMounts }}{{ include "items" . | trim | nindent 16 }}{{ end }}
          volumes:
            - {name: snapshots, persistentVolumeClaim: {claimName: {{ $backups.pvc.existingClaim | default $name | quote }}}}
            - {name: tmp, emptyDir: {}}
            - {name: root, secret: {secretName: {{ include "secret" (list . "root") }}, defaultMode: 0440}}
            {{- with $backups.cronjob.extraVolumes }}{{ include "items" . | trim | nindent 12 }}{{ end }}
{{- if not $backups.pvc.existingClaim }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  {{- /* Argo CD ignores Helm's annotation when it prunes. */}}
  annotations: {helm.sh/resource-policy: keep, argocd.argoproj.io/sync-options: Prune=false}
spec:
  accessModes: {{ toJson $backups.pvc.accessModes }}
  {{- with $backups.pvc.storageClassName }}
  storageClassName: {{ quote . }}
  {{- end }}
  resources: {requests: {storage: {{ $backups.pvc.size }}}}
{{- if $backups.pvc.bindAtInstall }}
---
{{- $mounts := list (dict "name" "snapshots" "mountPath" "/snapshots" "readOnly" true) }}
{{- $volumes := printf "- {name: snapshots, persistentVolumeClaim: {claimName: %s}}" $name }}
{{ include "job" (dict "root" . "name" "bind" "backoffLimit" 1 "args" (list "version") "mounts" $mounts "volumes" $volumes) }}
{{- end }}
{{- end }}
{{- end }}
