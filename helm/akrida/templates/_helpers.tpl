{{/* The annotations of an Ingress, each key once. Takes (list DEFAULTS OVERRIDES). */}}
{{- define "akrida.annotations" -}}
{{- $annotations := first . }}
{{- range $key, $value := last . }}
{{- $_ := set $annotations $key $value }}
{{- end }}
{{- toYaml $annotations }}
{{- end }}

{{/* The environment of a container, each name once. Takes (list DEFAULTS_AS_YAML OVERRIDES). */}}
{{- define "akrida.env" -}}
{{- $overrides := last . | default dict }}
{{- $env := list }}
{{- range fromYamlArray (first .) }}
{{- if not (hasKey $overrides .name) }}
{{- $env = append $env . }}
{{- end }}
{{- end }}
{{- range $name, $value := $overrides }}
{{- $env = append $env (dict "name" $name "value" $value) }}
{{- end }}
{{- toYaml $env }}
{{- end }}
