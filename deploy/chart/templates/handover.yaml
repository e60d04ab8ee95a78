{{- $handover := include "ballast.handover" . | fromJson }}{{ $name := printf "%s-handover" (include "ballast.name" .) -}}
{{- $identities := list }}{{ $owners := list -}}
{{- if $handover.separate -}}
{{- $roles := include "ballast.clients" . | fromJson }}{{ $generations := include "ballast.generations" . | fromJson -}}
{{- range $component, $_ := include "ballast.sections" . | fromJson -}}
{{- $identities = append $identities (printf "%s/%s" (get $roles $component) (last (get $generations $component))) -}}
{{- $owners = concat $owners (get $generations $component) -}}
{{- end -}}
{{- end -}}
{{- if or $handover.separate $handover.recorded -}}
# The pod below adds the key `ready`. The ConfigMap outlives the release, so that withdrawn certificates never come back into use.
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "ballast.metadata" (list . $name "handover") | nindent 2 }}
  annotations:
    helm.sh/resource-policy: keep
data:
  separate: {{ join "," $identities | quote }}
  withdrawn: {{ join "," $handover.withdrawn | quote }}
{{- end }}
{{- if $handover.separate }}
---
apiVersion: v1
kind: ServiceAccount
metadata: {{- include "ballast.metadata" (list . $name "handover") | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{- include "ballast.metadata" (list . $name "handover") | nindent 2 }}
rules:
  - {apiGroups: [""], resources: [configmaps], resourceNames: [{{ $name }}], verbs: [patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- include "ballast.metadata" (list . $name "handover") | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}, namespace: {{ quote .Release.Namespace }}}
{{- /* It waits for the raise, and then hands the sinks over to the role worker. */ -}}
{{- $spec := dict "command" (list "ballast" "certs" "hand-over" $name (printf "--from=%s" (join "," $owners))) "replicas" 1
  "identity" (include "ballast.identity" (list . "operator")) "serviceAccountName" $name "callsKubernetes" true -}}
{{- include "ballast.client" (list . "handover" $spec) -}}
{{- end }}
