{{- $name := include "name" . }}
{{- include "serviceAccount" (list . $name .Values) }}
{{- if .Values.run.config }}
{{- include "serviceAccount" (list . (print $name "-run") .Values.run) }}
{{- end }}
{{- if (.Values.relay).enabled }}
{{- include "serviceAccount" (list . (print $name "-relay") .Values.relay) }}
{{- end }}
{{- if .Values.disasterRecovery.enabled }}
{{- include "serviceAccount" (list . (print $name "-backup") .Values.disasterRecovery.cronjob) }}
{{- end }}
