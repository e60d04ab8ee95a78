{{- $name := include "ballast.name" . }}{{ $monitoring := .Values.monitoring -}}
{{- if $monitoring.enabled -}}
{{- /* Each release has its own job, so that alerts never count the members of two clusters together. */ -}}
{{- $job := printf "%s/%s" .Release.Namespace $name -}}
{{- $components := list "member" -}}
{{- if .Values.archive.enabled }}{{ $components = append $components "archive" }}{{ end -}}
{{- range $sink, $_ := .Values.sinks }}{{ $components = append $components (printf "sink-%s" $sink) }}{{ end -}}
{{- range $component := $components }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  {{- include "ballast.metadata" (list $ (printf "%s-%s" $name $component) "monitoring") | nindent 2 }}
    {{- with $monitoring.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  selector:
    matchLabels: {{- include "ballast.selector" (list $ $component) | nindent 6 }}
  endpoints:
    - interval: {{ $monitoring.interval }}
      {{- if eq $component "member" }}
      port: operator
      scheme: https
      tlsConfig:
        serverName: {{ $name }}.{{ $.Release.Namespace }}.svc
        ca: {secret: {name: {{ include "ballast.identity" (list $ "prometheus") }}-tls, key: ca.crt}}
        cert: {secret: {name: {{ include "ballast.identity" (list $ "prometheus") }}-tls, key: tls.crt}}
        keySecret: {name: {{ include "ballast.identity" (list $ "prometheus") }}-tls, key: tls.key}
      relabelings:
        - {action: replace, targetLabel: job, replacement: {{ quote $job }}}
        - {action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name]}
      {{- else }}
      port: status
      relabelings:
        - {action: replace, targetLabel: job, replacement: "{{ $job }}-{{ $component }}"}
      {{- end }}
{{- end }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- include "ballast.metadata" (list . $name "monitoring") | nindent 2 }}
    {{- with $monitoring.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  groups:
    {{- range (.Files.Get "files/alerts.yaml" | replace `job="ballast` (printf `job="%s` $job) | fromYaml).groups }}
    {{- if or (ne .name "ballast-archive") $.Values.archive.enabled }}{{ list . | toYaml | nindent 4 }}{{ end }}
    {{- end }}
{{- end }}
{{- if $monitoring.dashboard.enabled }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "ballast.metadata" (list . (printf "%s-dashboard" $name) "monitoring") | nindent 2 }}
    {{- with $monitoring.dashboard.labels }}{{ toYaml . | nindent 4 }}{{ end }}
data:
  ballast.json: {{ .Files.Get "files/dashboard.json" | quote }}
{{- end }}
