{{- if not .Values.tls.certManager.enabled -}}
{{- $release := include "ballast.name" . }}{{ $name := printf "%s-certificates" $release -}}
{{- $members := include "ballast.members" . | fromJsonArray }}{{ $clients := include "ballast.clients" . | fromJson -}}
{{- $small := dict "requests" (dict "cpu" "10m" "memory" "32Mi") "limits" (dict "memory" "128Mi") -}}
{{- $pod := include "ballast.otherPod" (list . "certificates" nil $small) | fromJson -}}
# This pod makes the authority and the certificates, and renews them. Helm's own functions cannot put an identity into a
# certificate. The Secrets are not part of the release, so they outlive it, as the volumes do.
apiVersion: apps/v1
kind: Deployment
metadata: {{- include "ballast.metadata" (list . $name "certificates") | nindent 2 }}
spec:
  replicas: 1
  strategy: {type: Recreate}
  selector:
    matchLabels: {{- include "ballast.selector" (list . "certificates") | nindent 6 }}
  template:
    metadata: {{- include "ballast.podMetadata" $pod | nindent 6 }}
    spec:
      {{- include "ballast.pod" . | nindent 6 }}
      {{- include "ballast.placement" (list $pod 6) }}
      serviceAccountName: {{ $name }}
      containers:
        - name: certificates
          image: {{ include "ballast.image" . | quote }}
          command: [ballast, certs, ensure]
          args:
            - --every=1h
            - --days={{ .Values.tls.days }}
            - --ca-secret={{ $release }}-authority
            {{- with .Values.clusterId }}
            - --cluster-id={{ . }}
            {{- end }}
            {{- range $members }}
            - --member={{ . }}={{ . }}.{{ include "ballast.domain" $ }}
            {{- end }}
            {{- range include "ballast.sharedHosts" . | fromJsonArray }}
            - {{ printf "--shared-host=%s" . | quote }}
            {{- end }}
            {{- range $client, $role := $clients }}
            - --client={{ include "ballast.identity" (list $ $client) }}={{ $role }}
            {{- end }}
          {{- include "ballast.container" . | nindent 10 }}
          resources: {{- toYaml $pod.resources | nindent 12 }}
---
apiVersion: v1
kind: ServiceAccount
metadata: {{- include "ballast.metadata" (list . $name "certificates") | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{- include "ballast.metadata" (list . $name "certificates") | nindent 2 }}
rules:
  # Kubernetes cannot limit `create` to names.
  - {apiGroups: [""], resources: [secrets], verbs: [create]}
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get, patch]
    resourceNames:
      - {{ $release }}-authority
      {{- range $members }}
      - {{ . }}-tls
      {{- end }}
      {{- range $client, $role := $clients }}
      - {{ include "ballast.identity" (list $ $client) }}-tls
      {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- include "ballast.metadata" (list . $name "certificates") | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}, namespace: {{ quote .Release.Namespace }}}
{{- end }}
