{{- /* The rules of the sink's settings that values.schema.json can't express. A sink that breaks one would not start. */}}
{{- $names := dict }}
{{- range $sink := .Values.sinks }}
{{- if hasKey $names .name }}{{ fail (printf "sinks: two sinks have the name %s" .name) }}{{ end }}
{{- $_ := set $names .name true }}
{{- if and .canary (not .restart) }}{{ fail (printf "sinks: the canary %s needs 'restart'" .name) }}{{ end }}

{{- if hasKey . "readyTimeout" }}
{{- $start := toDate "2006" "2000" }}
{{- $end := mustDateModify (regexReplaceAll "([0-9])$" (toString .readyTimeout) "${1}s") $start }}
{{- $seconds := sub (unixEpoch $end) (unixEpoch $start) }}
{{- if or (lt $seconds 5) (gt $seconds 86400) }}{{ fail (printf "sinks: the readyTimeout of %s must be between 5s and 24h" .name) }}{{ end }}
{{- end }}

{{- range .objects }}
{{- range $name, $file := .files }}
{{- $hasKey := or .key (regexMatch `[^/,[]"([],]|$)` (toJson .prefix)) }}
{{- $hasFormat := or .template (ne (.format | default "raw") "raw") (and (not .format) (regexMatch `(?i)(^|\.)(env|dotenv|json|ya?ml|toml|properties)$` $name)) }}
{{- if not (or $hasKey $hasFormat) }}{{ fail (printf "sinks: the file %s of %s needs a format for a prefix, such as json" $name $sink.name) }}{{ end }}
{{- if and .template (not ($.Values.sink).extraVolumeMounts) }}
{{- fail (printf "sinks: the template of %s must be mounted with sink.extraVolumeMounts" $name) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
