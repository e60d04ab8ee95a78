{{- if .Values.archive.enabled -}}
{{- $archive := .Values.archive -}}
{{- $target := required "archive.target is missing: s3://BUCKET/PREFIX" $archive.target -}}
{{- $envFrom := $archive.secret | empty | ternary list (list (dict "secretRef" (dict "name" $archive.secret))) -}}
{{- $spec := dict "command" (list "ballast" "archive" "run" $target "--status-address=:9187") "envFrom" $envFrom "status" true -}}
{{- include "ballast.client" (list . "archive" (merge $spec (pick $archive "args" "serviceAccountName" "volumes" "volumeMounts"))) -}}
{{- if $archive.verify.enabled }}
{{- if and (contains "--encrypt-to" (join " " $archive.args)) (not $archive.verify.identitySecret) }}
{{- fail "the trial restore cannot read an encrypted archive: set archive.verify.identitySecret, or set archive.verify.enabled to false and run it elsewhere" }}
{{- end }}
---
# The trial restore. It needs the archive and as much memory as a member, but no cluster.
apiVersion: batch/v1
kind: CronJob
metadata: {{- include "ballast.metadata" (list . (printf "%s-verify" (include "ballast.name" .)) "verify") | nindent 2 }}
spec:
  schedule: {{ quote $archive.verify.schedule }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 1
      # A trial that hangs, or that no node has room for, would otherwise keep all later ones from starting.
      activeDeadlineSeconds: {{ $archive.verify.deadlineSeconds | default 72000 | int }}
      template:
        metadata:
          labels: {{- include "ballast.selector" (list . "verify") | nindent 12 }}
        spec:
          {{- include "ballast.pod" . | nindent 10 }}
          automountServiceAccountToken: false
          {{- with $archive.verify.serviceAccountName | default $archive.serviceAccountName }}
          serviceAccountName: {{ quote . }}
          {{- end }}
          restartPolicy: Never
          {{- with .Values.tolerations }}
          tolerations: {{- toYaml . | nindent 12 }}
          {{- end }}
          containers:
            - name: verify
              image: {{ include "ballast.image" . | quote }}
              command: [ballast, archive, verify, {{ quote $target }}]
              {{- if $archive.verify.identitySecret }}
              args: [--identity=/etc/ballast/archive/identity]
              {{- end }}
              {{- include "ballast.container" . | nindent 14 }}
              envFrom: {{ toJson $envFrom }}
              resources: {{- toYaml .Values.resources | nindent 16 }}
              volumeMounts:
                - {name: tmp, mountPath: /tmp}
                {{- if $archive.verify.identitySecret }}
                - {name: identity, mountPath: /etc/ballast/archive, readOnly: true}
                {{- end }}
                {{- with $archive.volumeMounts }}{{ toYaml . | nindent 16 }}{{ end }}
          volumes:
            - {name: tmp, emptyDir: {}}
            {{- with $archive.verify.identitySecret }}
            - {name: identity, secret: {secretName: {{ quote . }}, defaultMode: 0440}}
            {{- end }}
            {{- with $archive.volumes }}{{ toYaml . | nindent 12 }}{{ end }}
{{- end }}
{{- end }}
