{{- if .Values.tls.certManager.enabled -}}
{{- $cluster := required "cert-manager needs clusterId: make a UUID once with uuidgen, and keep it" .Values.clusterId | lower -}}
{{- $_ := required "cert-manager needs tls.certManager.issuerRef.name" .Values.tls.certManager.issuerRef.name -}}
{{- $roles := dict -}}
{{- range include "ballast.members" . | fromJsonArray }}{{ $_ := set $roles . "member" }}{{ end -}}
{{- range $client, $role := include "ballast.clients" . | fromJson -}}
{{- $_ := set $roles (include "ballast.identity" (list $ $client)) $role -}}
{{- end -}}
{{- $names := list }}{{ $addresses := list -}}
{{- range include "ballast.sharedHosts" . | fromJsonArray -}}
{{- if regexMatch "^[0-9.]+$|:" . }}{{ $addresses = append $addresses . }}{{ else }}{{ $names = append $names . }}{{ end -}}
{{- end -}}
{{- range $name, $role := $roles }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {{- include "ballast.metadata" (list $ $name "certificates") | nindent 2 }}
spec:
  secretName: {{ $name }}-tls
  issuerRef: {{- toYaml $.Values.tls.certManager.issuerRef | nindent 4 }}
  duration: {{ mul 24 $.Values.tls.days }}h
  privateKey: {algorithm: ECDSA, size: 256, encoding: PKCS8, rotationPolicy: Always}
  commonName: {{ $name }}
  uris: ["ballast://{{ $cluster }}/{{ $role }}/{{ $name }}"]
  {{- if eq $role "member" }}
  usages: [digital signature, client auth, server auth]
  dnsNames: {{- prepend $names (printf "%s.%s" $name (include "ballast.domain" $)) | toYaml | nindent 4 }}
  ipAddresses: {{- toYaml $addresses | nindent 4 }}
  {{- else }}
  usages: [digital signature, client auth]
  {{- end }}
{{- end }}
{{- end }}
