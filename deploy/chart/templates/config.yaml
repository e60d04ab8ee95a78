{{- $withdrawn := .Values.withdrawnCertificates | default list -}}
{{- if and $withdrawn (include "ballast.ownConfigFile" .) -}}
{{- fail "withdrawnCertificates has no effect with your own configuration file: set withdrawn_certificates in that file instead" -}}
{{- end -}}
{{- if and $withdrawn (hasKey (.Values.config | default dict) "withdrawn_certificates") -}}
{{- fail "withdrawnCertificates would be overridden: remove config.withdrawn_certificates" -}}
{{- end -}}
{{- $withdrawn = concat $withdrawn (include "ballast.handover" . | fromJson).withdrawn | uniq -}}
# What members apply while they run. A changed environment variable would restart them.
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "ballast.metadata" (list . (printf "%s-config" (include "ballast.name" .)) "member") | nindent 2 }}
  {{- /* Argo CD, Flux and helm template show no NOTES.txt. */}}
  {{- with include "ballast.withdrawalNotes" . | trim }}
  annotations:
    notes: | {{- . | nindent 6 }}
  {{- end }}
data:
  ballastd.toml: {{ $withdrawn | empty | ternary "" (printf "withdrawn_certificates = %q\n" (join "," $withdrawn)) | quote }}
