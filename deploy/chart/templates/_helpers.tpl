{{/* The name of the release's objects. It is short enough for the names that are built on it. */}}
{{- define "ballast.name" -}}
{{- $name := contains "ballast" .Release.Name | ternary .Release.Name (printf "%s-ballast" .Release.Name) -}}
{{- .Values.fullnameOverride | default $name | trunc 40 | trimSuffix "-" -}}
{{- end -}}

{{- define "ballast.image" -}}
{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
{{- end -}}

{{/* Takes (list $ COMPONENT). These labels never change, because selectors cannot. */}}
{{- define "ballast.selector" -}}
app.kubernetes.io/name: ballast
app.kubernetes.io/instance: {{ (first .).Release.Name | quote }}
app.kubernetes.io/component: {{ last . }}
{{- end -}}

{{/* Takes (list $ NAME COMPONENT). It ends with the labels, so that more can follow. */}}
{{- define "ballast.metadata" -}}
{{- $ := first . -}}
name: {{ index . 1 }}
namespace: {{ $.Release.Namespace | quote }}
labels:
  {{- include "ballast.selector" (list $ (last .)) | nindent 2 }}
  app.kubernetes.io/version: {{ $.Chart.AppVersion | quote }}
  app.kubernetes.io/managed-by: {{ $.Release.Service }}
{{- end -}}

{{/* The domain in which each member has its name. */}}
{{- define "ballast.domain" -}}
{{ include "ballast.name" . }}-members.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end -}}

{{/* The members' names, as JSON. */}}
{{- define "ballast.members" -}}
{{- $names := list -}}
{{- range until (int .Values.members) }}{{ $names = append $names (printf "%s-%d" (include "ballast.name" $) .) }}{{ end -}}
{{- toJson $names -}}
{{- end -}}

{{/* Takes (list $ PORT): every member's address with this port, with commas between them. */}}
{{- define "ballast.addresses" -}}
{{- $root := first . }}{{ $port := last . -}}
{{- range $i, $member := include "ballast.members" $root | fromJsonArray -}}
{{ if $i }},{{ end }}{{ $member }}.{{ include "ballast.domain" $root }}:{{ $port }}
{{- end -}}
{{- end -}}

{{/* The hosts in every member's certificate, as JSON: the Service, and loopback for kubectl port-forward. */}}
{{- define "ballast.sharedHosts" -}}
{{- $name := include "ballast.name" . }}{{ $service := printf "%s.%s" $name .Release.Namespace -}}
{{- $hosts := list $name $service (printf "%s.svc" $service) (printf "%s.svc.%s" $service .Values.clusterDomain) -}}
{{- concat $hosts (list "localhost" "127.0.0.1") .Values.tls.extraHosts | toJson -}}
{{- end -}}

{{/* The role of every client that gets a certificate, by its name without the release's, as JSON. */}}
{{- define "ballast.clients" -}}
{{- $roles := dict "operator" "operator" -}}
{{- if .Values.monitoring.enabled }}{{ $_ := set $roles "prometheus" "reader" }}{{ end -}}
{{- $separate := (include "ballast.handover" . | fromJson).separate -}}
{{- range $component, $spec := include "ballast.sections" . | fromJson -}}
{{- if $separate -}}
{{- $_ := set $roles $component ($spec.role | default (get (dict "archive" "archiver" "sink" "reader" "topup" "writer") (first $spec.command))) -}}
{{- else }}{{ $_ := set $roles (include "ballast.workersClient" $) "worker" }}{{ end -}}
{{- end -}}
{{- range $name, $worker := .Values.workers -}}
{{- if $worker.image }}{{ $_ := set $roles (printf "worker-%s" $name) ($worker.role | default "writer") }}{{ end -}}
{{- end -}}
{{- range $name, $role := .Values.clients -}}
{{- if hasKey $roles $name }}{{ fail (printf "clients.%s: the chart uses this name itself; choose another" $name) }}{{ end -}}
{{- $_ := set $roles $name $role -}}
{{- end -}}
{{- toJson $roles -}}
{{- end -}}

{{/* What the specs of all pods share. */}}
{{- define "ballast.pod" -}}
enableServiceLinks: false
securityContext: {{- toYaml .Values.podSecurityContext | nindent 2 }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets: {{- toYaml . | nindent 2 }}
{{- end }}
{{- end -}}

{{/* What all containers share. */}}
{{- define "ballast.container" -}}
imagePullPolicy: {{ .Values.image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end -}}

{{/* The variables of a client whose Secret is mounted at /etc/ballast/client. */}}
{{- define "ballast.clientEnv" -}}
- {name: BALLAST_ENDPOINTS, value: {{ include "ballast.addresses" (list . 7401) | quote }}}
- {name: BALLAST_CA, value: /etc/ballast/client/ca.crt}
- {name: BALLAST_CERT, value: /etc/ballast/client/tls.crt}
- {name: BALLAST_KEY, value: /etc/ballast/client/tls.key}
{{- end -}}

{{/* Not empty if the user gives the members a configuration file. */}}
{{- define "ballast.ownConfigFile" -}}
{{- if hasKey (.Values.config | default dict) "config" }}yes{{ end -}}
{{- range .Values.env }}{{ if eq .name "BALLAST_CONFIG" }}yes{{ end }}{{ end -}}
{{- end -}}

