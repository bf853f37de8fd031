{{/* The annotations of an Ingress, each key once. Takes (list DEFAULTS OVERRIDES). */}}
{{- define "akrida.annotations" -}}
{{- $annotations := first . }}
{{- range $key, $value := last . }}
{{- $_ := set $annotations $key $value }}
{{- end }}
{{- toYaml $annotations }}
{{- end }}

{{/*
`env`, `volumes` and `volumeMounts` of a pod as YAML: the chart's own, and those of the values, which replace variables and
volumes of the same name. Takes (list PATH VALUES OWN_AS_YAML).
*/}}
{{- define "akrida.pod" -}}
{{- $path := first . }}
{{- $values := index . 1 }}
{{- $own := last . | fromYaml }}
{{- $env := list }}
{{- range $name, $value := $values.env }}
{{- $env = append $env (dict "name" $name "value" $value) }}
{{- end }}
{{- range $name, $source := $values.secretEnv }}
{{- if $source }}
{{- $env = append $env (dict "name" $name "valueFrom" (dict "secretKeyRef" $source)) }}
{{- end }}
{{- end }}
{{- $volumes := $values.volumes | default list }}
{{- include "akrida.requireUniqueNames" (list (print $path ".secretEnv") $env list) }}
{{- /* A StatefulSet would silently prefer its claim. */}}
{{- include "akrida.requireUniqueNames" (list (print $path ".volumes") $volumes (ternary (list "data") list (eq $path "masters"))) }}
{{- $pod := dict "volumeMounts" (concat $own.volumeMounts ($values.volumeMounts | default list)) }}
{{- range $field, $added := dict "env" $env "volumes" $volumes }}
{{- $names := list }}
{{- range $added }}
{{- $names = append $names .name }}
{{- end }}
{{- $kept := list }}
{{- range get $own $field }}
{{- if not (has .name $names) }}
{{- $kept = append $kept . }}
{{- end }}
{{- end }}
{{- $_ := set $pod $field (concat $kept $added) }}
{{- end }}
{{- include "akrida.checkMounts" (list $path $values $own $pod) }}
{{- toYaml $pod }}
{{- end }}

{{/* Not empty if a container requests some of a resource. A limit is also the default request. Takes (list RESOURCES NAME). */}}
{{- define "akrida.isRequested" -}}
{{- $resources := first . | default dict }}
{{- $amounts := pluck (last .) ($resources.requests | default dict) ($resources.limits | default dict) }}
{{- /* null is a request of 0 to the API server. */}}
{{- regexFind "[1-9]" (first $amounts | default 0 | toString) }}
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

{{/* `onDemand` as YAML. `helm upgrade --reuse-values` from a chart without it has none of its defaults. */}}
{{- define "akrida.onDemand" -}}
{{- mergeOverwrite (dict "scaler" "" "idleSeconds" 300 "drainSeconds" 86400) (.Values.onDemand | default dict) | toYaml }}
{{- end }}

{{/*
All worker groups as a YAML list, with `workers` as the group `default`. Beside its values, each has `name`, `path` (in the
values), `suffix` (of its objects' names) and `labels`.

Other groups have an `app` of their own: the immutable selector of `locust-worker` would match their pods too, and
Kubernetes disables autoscalers whose pods overlap.
*/}}
{{- define "akrida.workerGroups" -}}
{{- $default := dict "name" "default" "path" "workers" "suffix" "" "labels" (dict "app" "locust-worker") }}
{{- $groups := list (merge $default .Values.workers) }}
{{- range $name, $values := .Values.workerGroups }}
{{- if eq $name "default" }}
{{- fail "workerGroups.default is reserved: `workers` configures that group" }}
{{- end }}
{{- if kindIs "map" $values }}
{{- $group := omit $.Values.workers "min" "max" }}
{{- range $key, $value := $values }}
{{- $_ := set $group $key $value }}
{{- end }}
{{- $_ := set $group "tags" (prepend ($values.tags | default list) $name | uniq) }}
{{- $_ := set $group "labels" (dict "app" "locust-worker-group" "worker-group" $name) }}
{{- $groups = append $groups (merge $group (dict "name" $name "path" (print "workerGroups." $name) "suffix" (print "-" $name))) }}
{{- end }}
{{- end }}
{{- toYaml $groups }}
{{- end }}

{{/* Not empty if the masters mark the pods of workers that are in a run. */}}
{{- define "akrida.marksBusyWorkers" -}}
{{- $kubernetes := (include "akrida.masterConfig" . | fromYaml).master.kubernetes | default dict }}
{{- if $kubernetes.mark_busy_workers }}true{{ end }}
{{- end }}
