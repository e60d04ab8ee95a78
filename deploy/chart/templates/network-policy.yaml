{{- with .Values.networkPolicy }}{{ if .enabled }}
{{- $name := include "ballast.name" $ -}}
{{- $release := dict "app.kubernetes.io/name" "ballast" "app.kubernetes.io/instance" $.Release.Name -}}
{{- $own := list (dict "podSelector" (dict "matchLabels" $release)) -}}
{{- $operators := concat $own (.operators | default list) -}}
# Who may connect to the members. No rule has an empty `from`, because that would let everyone in.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {{- include "ballast.metadata" (list $ (printf "%s-members" $name) "member") | nindent 2 }}
spec:
  podSelector:
    matchLabels: {{- include "ballast.selector" (list $ "member") | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 7411}]
      from:
        - podSelector:
            matchLabels: {{- include "ballast.selector" (list $ "member") | nindent 14 }}
    - ports: [{port: 7421}]
      from: {{- toYaml $operators | nindent 8 }}
    - ports:
        - port: 7401
        {{- if $.Values.http.enabled }}
        - port: 7431
        {{- end }}
        {{- if $.Values.redis.enabled }}
        - port: 7441
        {{- end }}
      from: {{- concat $operators (.callers | default list) | toYaml | nindent 8 }}
---
# The archiver and the sinks show their status without a certificate. Your own programs are left alone.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {{- include "ballast.metadata" (list $ (printf "%s-clients" $name) "client") | nindent 2 }}
spec:
  podSelector:
    matchLabels: {{- toYaml $release | nindent 6 }}
    matchExpressions:
      - key: app.kubernetes.io/component
        operator: NotIn
        values:
          - member
          {{- range $worker, $_ := $.Values.workers }}
          - worker-{{ $worker }}
          {{- end }}
  policyTypes: [Ingress]
  ingress:
    - ports:
        - port: 9187
        {{- range $component, $port := omit (include "ballast.sharedPorts" $ | fromJson) "archive" }}
        - port: {{ $port }}
        {{- end }}
      from: {{- toYaml $operators | nindent 8 }}
{{- end }}{{ end }}
