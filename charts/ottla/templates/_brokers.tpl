{{- /*
Decides whether the Cluster's manifest has `spec.brokers`, so that an upgrade neither undoes `kubectl scale` nor conflicts with it.

 1. Without `cluster.brokers` the field is left out, and the CRD's default applies.
 2. A release that once had the field goes on with that default as its value. Helm 3 patches the difference between two
    manifests, so dropping the field would reset a scaled cluster.
 3. Helm 4 applies on the server, and fails on a field that another manager has changed. Such a field is left out until the value changes.
    Without a recorded value, the previous one is taken to be the default, 3.

Returns YAML. `value`: a count or "unset", recorded on the Cluster for the next upgrade. `scaledTo`: the live count, under rule 3.
*/ -}}
{{- define "ottla.brokers" -}}
{{- $cluster := .Values.cluster -}}
{{- $live := dict -}}
{{- if .Release.IsUpgrade -}}
{{- $live = lookup "ottla.dev/v1alpha1" "Cluster" $cluster.namespace $cluster.name -}}
{{- end -}}
{{- $previous := dig "metadata" "annotations" "ottla.dev/helm-brokers" "3" $live -}}
{{- $value := $cluster.brokers | default (or (empty $live) (eq $previous "unset") | ternary "unset" 3) | toString -}}
{{- $isServerSide := false -}}
{{- $isScaled := false -}}
{{- range dig "metadata" "managedFields" list $live -}}
{{- if eq (toString .manager) "helm" -}}
{{- $isServerSide = or $isServerSide (eq .operation "Apply") -}}
{{- else if hasKey (dig "fieldsV1" "f:spec" dict .) "f:brokers" -}}
{{- $isScaled = true -}}
{{- end -}}
{{- end -}}
{{- $isHelm3 := hasPrefix "v3." .Capabilities.HelmVersion.Version -}}
value: {{ $value | quote }}
{{- if and $isServerSide (not $isHelm3) $isScaled (eq $previous $value) }}
scaledTo: {{ $live.spec.brokers }}
{{- end -}}
{{- end -}}
