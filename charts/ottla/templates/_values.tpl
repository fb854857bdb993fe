{{- /* A scalar `value` as a string; `path` names it in errors. Helm reads every number of a values file as a float64. */}}
{{- define "ottla.scalar" -}}
{{- if not (kindIs "float64" .value) -}}
{{- .value -}}
{{- else if eq .value 9223372036854775807.0 -}}
9223372036854775807
{{- else if or (ge .value 9007199254740992.0) (le .value -9007199254740992.0) -}}
{{- fail (printf "%s: Helm rounds numbers of this size. Put the value in quotes." .path) -}}
{{- else -}}
{{- toJson .value -}}
{{- end -}}
{{- end -}}

{{- define "ottla.imageTag" -}}
{{- $tag := .Values.image.tag -}}
{{- if or (kindIs "invalid" $tag) (eq (toString $tag) "") -}}
{{- .Chart.AppVersion -}}
{{- else -}}
{{- include "ottla.scalar" (dict "path" "image.tag" "value" $tag) -}}
{{- end -}}
{{- end -}}
