{{- if and .Values.archive.enabled .Values.archive.verify.enabled -}}
{{- $archive := .Values.archive -}}
{{- $target := required "archive.target is missing: s3://BUCKET/PREFIX" $archive.target -}}
{{- $envFrom := $archive.secret | empty | ternary list (list (dict "secretRef" (dict "name" $archive.secret))) -}}
{{- if and (contains "--encrypt-to" (join " " $archive.args)) (not $archive.verify.identitySecret) }}
{{- fail "the trial restore cannot read an encrypted archive: set archive.verify.identitySecret, or set archive.verify.enabled to false and run it elsewhere" }}
{{- end }}
{{- $pod := include "ballast.otherPod" (list . "verify" .Values.resources dict) | fromJson }}
---
# The trial restore. It needs the archive and as much memory as a member, but no cluster.
apiVersion: batch/v1
kind: CronJob
metadata: {{- include "ballast.metadata" (list . (printf "%s-verify" (include "ballast.name" .)) "verify") | nindent 2 }}
spec:
  schedule: {{ quote $archive.verify.schedule }}
  # A trial writes its result to the target, which in a drill is production's.
  suspend: {{ not (not .Values.recovery) }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 1
      # A trial that hangs, or that no node has room for, would otherwise keep all later ones from starting.
      activeDeadlineSeconds: {{ $archive.verify.deadlineSeconds | default 72000 | int }}
      template:
        metadata: {{- include "ballast.podMetadata" $pod | nindent 10 }}
        spec:
          {{- include "ballast.pod" . | nindent 10 }}
          automountServiceAccountToken: false
          {{- with $archive.verify.serviceAccountName | default $archive.serviceAccountName }}
          serviceAccountName: {{ quote . }}
          {{- end }}
          restartPolicy: Never
          {{- include "ballast.placement" (list $pod 10) }}
          containers:
            - name: verify
              image: {{ include "ballast.image" . | quote }}
              command: [ballast, archive, verify, {{ quote $target }}]
              {{- if $archive.verify.identitySecret }}
              args: [--identity=/etc/ballast/archive/identity]
              {{- end }}
              {{- include "ballast.container" . | nindent 14 }}
              # The certificate says which cluster to try, if the target has several.
              env: {{- include "ballast.clientEnv" . | nindent 16 }}
              envFrom: {{ toJson $envFrom }}
              resources: {{- toYaml $pod.resources | nindent 16 }}
              volumeMounts:
                - {name: tmp, mountPath: /tmp}
                - {name: client, mountPath: /etc/ballast/client, readOnly: true}
                {{- if $archive.verify.identitySecret }}
                - {name: identity, mountPath: /etc/ballast/archive, readOnly: true}
                {{- end }}
                {{- with $archive.volumeMounts }}{{ toYaml . | nindent 16 }}{{ end }}
          volumes:
            - {name: tmp, emptyDir: {}}
            - {name: client, secret: {secretName: {{ include "ballast.workerIdentity" (list . "archive") }}-tls, defaultMode: 0440}}
            {{- with $archive.verify.identitySecret }}
            - {name: identity, secret: {secretName: {{ quote . }}, defaultMode: 0440}}
            {{- end }}
            {{- with $archive.volumes }}{{ toYaml . | nindent 12 }}{{ end }}
{{- end }}
