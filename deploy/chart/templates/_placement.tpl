{{/*
The settings of a pod that is no member, as JSON. Takes (list $ COMPONENT OWN_RESOURCES DEFAULT_RESOURCES). Each key of
otherPods.COMPONENT replaces that key of otherPods.all. OWN_RESOURCES go before those of otherPods.all.
*/}}
{{- define "ballast.otherPod" -}}
{{- $root := first . }}{{ $component := index . 1 }}{{ $values := $root.Values.otherPods | default dict -}}
{{- $pod := dict "resources" (last .) -}}
{{- range $key, $value := get $values "all" | default dict }}{{ if $value }}{{ $_ := set $pod $key $value }}{{ end }}{{ end -}}
{{- with index . 2 }}{{ $_ := set $pod "resources" . }}{{ end -}}
{{- range $key, $value := get $values $component | default dict }}{{ $_ := set $pod $key $value }}{{ end -}}
{{- if has $component (list "verify" "spare-check") -}}
{{- $_ := set $pod "tolerations" (concat ($root.Values.tolerations | default list) ($pod.tolerations | default list) | uniq) -}}
{{- end -}}
{{- $_ := set $pod "labels" (merge (include "ballast.selector" (list $root $component) | fromYaml) ($pod.labels | default dict)) -}}
{{- toJson $pod -}}
{{- end -}}

{{/* Takes the result of ballast.otherPod: the metadata of a pod's template. */}}
{{- define "ballast.podMetadata" -}}
labels: {{- toYaml .labels | nindent 2 }}
{{- with .annotations }}
annotations: {{- toYaml . | nindent 2 }}
{{- end }}
{{- end -}}

{{/* Where a pod may run. Takes (list POD INDENT). POD is the values, or the result of ballast.otherPod. */}}
{{- define "ballast.placement" -}}
{{- range $key, $value := pick (first .) "nodeSelector" "tolerations" "affinity" "priorityClassName" }}
{{- if $value }}{{ dict $key $value | toYaml | nindent (last $) }}{{ end }}
{{- end }}
{{- end -}}
