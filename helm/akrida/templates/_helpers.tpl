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

{{/*
Any name as part of a variable's name. Not a position in a list: a container that restarts during a rollout has the new
configuration and the old variables, and would give one account the password of another.
*/}}
{{- define "akrida.id" -}}
{{- sha256sum . | trunc 12 | upper }}
{{- end }}

{{/* Fails if two entries have the same name. Takes (list KEY ENTRIES RESERVED_NAMES). */}}
{{- define "akrida.requireUniqueNames" -}}
{{- $names := last . }}
{{- range index . 1 }}
{{- if has .name $names }}
{{- fail (printf "%s: the name %q is already in use" (first $) .name) }}
{{- end }}
{{- $names = append $names .name }}
{{- end }}
{{- end }}
