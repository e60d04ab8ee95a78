{{- /* Argo CD renders every sync as an install, but runs hooks. Plain `helm template` would make the Job an ordinary object. */ -}}
{{- $runsHooks := or .Release.IsUpgrade (.Capabilities.APIVersions.Has "argoproj.io/v1alpha1/Application") -}}
{{- if and $runsHooks (not (or .Values.allowNoSpare .Values.recovery)) -}}
{{- $name := include "ballast.name" . -}}
{{- $small := dict "requests" (dict "cpu" "10m" "memory" "32Mi") "limits" (dict "memory" "128Mi") -}}
{{- $pod := include "ballast.otherPod" (list . "spare-check" nil $small) | fromJson -}}
{{- $operators := get (include "ballast.generations" . | fromJson) "operator" -}}
# A rolling update ignores the disruption budget, so this hook refuses it while the cluster has no spare.
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "ballast.metadata" (list . (printf "%s-spare-check" $name) "spare-check") | nindent 2 }}
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  activeDeadlineSeconds: 240 # also ends it if the new image cannot be pulled
  ttlSecondsAfterFinished: 3600
  template:
    metadata: {{- include "ballast.podMetadata" $pod | nindent 6 }}
    spec:
      {{- include "ballast.pod" . | nindent 6 }}
      {{- include "ballast.placement" (list $pod 6) }}
      automountServiceAccountToken: false
      restartPolicy: Never
      containers:
        - name: spare-check
          image: {{ include "ballast.image" . | quote }}
          command: [ballast, cluster, ok-to-stop]
          args:
            - --timeout=20s
            - --rollout={{ include "ballast.members" . | fromJsonArray | join "," }}
            {{- if has "worker" (include "ballast.clients" . | fromJson | values) }}
            - --worker-role
            {{- end }}
          {{- include "ballast.container" . | nindent 10 }}
          env: {{- include "ballast.clientEnv" . | nindent 12 }}
          resources: {{- toYaml $pod.resources | nindent 12 }}
          volumeMounts:
            - {name: operator, mountPath: /etc/ballast/client, readOnly: true}
      volumes:
        # A first install has no such Secret yet, and a successor gets its Secret only after this hook. The last one that exists is used.
        - name: operator
          projected:
            defaultMode: 0440
            sources:
              {{- range $operators }}
              - secret: {name: {{ . }}-tls, optional: true}
              {{- end }}
{{- end }}
