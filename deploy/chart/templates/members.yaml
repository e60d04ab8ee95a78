{{- $name := include "ballast.name" . -}}
{{- /* During a recovery, the members' pods can read the archive. */ -}}
{{- $archive := and .Values.recovery .Values.archive.target | empty | ternary dict .Values.archive -}}
{{- $drain := .Values.drainSeconds | default 10 | int -}}
{{- $identity := dig "verify" "identitySecret" "" $archive -}}
apiVersion: apps/v1
kind: StatefulSet
metadata: {{- include "ballast.metadata" (list . $name "member") | nindent 2 }}
spec:
  serviceName: {{ $name }}-members
  replicas: {{ .Values.members }}
  # No member is ready without a majority, so they must not wait for each other to start.
  podManagementPolicy: Parallel
  # A member on a new volume is ready when it votes and has the history. Rollouts and the disruption budget wait for that.
  minReadySeconds: 10
  # Without a partition, a deleted pod may come back with the old settings, which blocks a repair while no pod is ready.
  updateStrategy: {type: RollingUpdate, rollingUpdate: {partition: 0}}
  persistentVolumeClaimRetentionPolicy: {whenDeleted: Retain, whenScaled: Retain}
  selector:
    matchLabels: {{- include "ballast.selector" (list . "member") | nindent 6 }}
  template:
    metadata:
      labels: {{- merge (include "ballast.selector" (list . "member") | fromYaml) (.Values.podLabels | default dict) | toYaml | nindent 8 }}
      {{- with .Values.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      {{- include "ballast.pod" . | nindent 6 }}
      serviceAccountName: {{ $name }}
      automountServiceAccountToken: {{ .Values.permit }}
      terminationGracePeriodSeconds: {{ add $drain 42 }}
      {{- include "ballast.placement" (list .Values 6) }}
      topologySpreadConstraints:
        {{- range $key, $how := dict "kubernetes.io/hostname" .Values.spread.nodes "topology.kubernetes.io/zone" .Values.spread.zones }}
        - topologyKey: {{ $key }}
          maxSkew: 1
          {{- if eq $how "required" }}
          whenUnsatisfiable: DoNotSchedule
          minDomains: {{ eq $key "kubernetes.io/hostname" | ternary $.Values.members (min 3 $.Values.members) }}
          {{- else }}
          whenUnsatisfiable: ScheduleAnyway
          {{- end }}
          labelSelector:
            matchLabels: {{- include "ballast.selector" (list $ "member") | nindent 14 }}
        {{- end }}
      containers:
        - name: ballastd
          image: {{ include "ballast.image" . | quote }}
          command: [ballastd, run]
          {{- include "ballast.container" . | nindent 10 }}
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            {{- if not (include "ballast.ownConfigFile" .) }}
            - {name: BALLAST_CONFIG, value: /etc/ballast/config/ballastd.toml}
            {{- end }}
            - {name: BALLAST_DATA_DIR, value: /var/lib/ballast/data}
            - {name: BALLAST_LISTEN_HOST, value: 0.0.0.0}
            - {name: BALLAST_ADVERTISE_HOST, value: "$(POD).{{ include "ballast.domain" . }}"}
            - {name: BALLAST_PEERS, value: {{ include "ballast.addresses" (list . 7411) | quote }}}
            {{- if .Values.permit }}
            - {name: BALLAST_PERMIT, value: "configmap:{{ $name }}-permit"}
            {{- end }}
            - {name: BALLAST_TLS_CA, value: /etc/ballast/tls/$(POD)/ca.crt}
            - {name: BALLAST_TLS_CERTIFICATE, value: /etc/ballast/tls/$(POD)/tls.crt}
            - {name: BALLAST_TLS_KEY, value: /etc/ballast/tls/$(POD)/tls.key}
            {{- if .Values.http.enabled }}
            - {name: BALLAST_HTTP_ADDRESS, value: ":7431"}
            {{- end }}
            {{- if .Values.redis.enabled }}
            - {name: BALLAST_REDIS_ADDRESS, value: ":7441"}
            {{- end }}
            {{- if not (hasKey (.Values.config | default dict) "config_revision") }}
            # It tells the member that a change of these values is intended, so that the doctor reports no drift.
            {{- $configured := pick .Values "config" "env" "envFrom" "permit" "http" "redis" "clusterDomain" }}
            - {name: BALLAST_CONFIG_REVISION, value: {{ toJson $configured | sha256sum | trunc 16 | quote }}}
            {{- end }}
            {{- range $key, $value := .Values.config }}
            - {name: BALLAST_{{ upper $key }}, value: {{ quote $value }}}
            {{- end }}
            {{- if .Values.operatorInPods }}{{ include "ballast.clientEnv" . | nindent 12 }}{{ end }}
            {{- with $archive.target }}
            - {name: BALLAST_ARCHIVE, value: {{ quote . }}}
            {{- end }}
            {{- with .Values.env }}{{ toYaml . | nindent 12 }}{{ end }}
          {{- with concat (.Values.envFrom | default list) ($archive.secret | empty | ternary list (list (dict "secretRef" (dict "name" $archive.secret)))) }}
          envFrom: {{- toYaml . | nindent 12 }}
          {{- end }}
          ports:
            - {name: client, containerPort: 7401}
            - {name: member, containerPort: 7411}
            - {name: operator, containerPort: 7421}
            {{- if .Values.http.enabled }}
            - {name: https, containerPort: 7431}
            {{- end }}
            {{- if .Values.redis.enabled }}
            - {name: redis, containerPort: 7441}
            {{- end }}
          # A member that is blank, catching up, copying history or without a majority is live. Restarting it would not help.
          livenessProbe:
            httpGet: {scheme: HTTPS, port: operator, path: /livez}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {scheme: HTTPS, port: operator, path: /readyz}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 3
          # The Service stops sending callers here first. Then, at SIGTERM, a leader hands over.
          lifecycle:
            preStop: {sleep: {seconds: {{ $drain }}}}
          resources: {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/ballast}
            - {name: tmp, mountPath: /tmp}
            {{- if not (include "ballast.ownConfigFile" .) }}
            - {name: ballast-config, mountPath: /etc/ballast/config, readOnly: true}
            {{- end }}
            - {name: tls, mountPath: /etc/ballast/tls, readOnly: true}
            {{- if .Values.operatorInPods }}
            - {name: operator, mountPath: /etc/ballast/client, readOnly: true}
            {{- end }}
            {{- if $identity }}
            - {name: archive-identity, mountPath: /etc/ballast/archive, readOnly: true}
            {{- end }}
            {{- with concat (.Values.volumeMounts | default list) ($archive.volumeMounts | default list) | uniq }}{{ toYaml . | nindent 12 }}{{ end }}
      volumes:
        - {name: tmp, emptyDir: {}}
        - {name: ballast-config, configMap: {name: {{ $name }}-config}}
        # All pods of a StatefulSet have the same volumes, so each picks its own certificate by its name.
        - name: tls
          projected:
            sources:
              {{- range $member := include "ballast.members" . | fromJsonArray }}
              - secret:
                  name: {{ $member }}-tls
                  items:
                    {{- range list "ca.crt" "tls.crt" "tls.key" }}
                    - {key: {{ . }}, path: {{ $member }}/{{ . }}}
                    {{- end }}
              {{- end }}
        {{- if .Values.operatorInPods }}
        - {name: operator, secret: {secretName: {{ include "ballast.identity" (list . "operator") }}-tls}}
        {{- end }}
        {{- with $identity }}
        - {name: archive-identity, secret: {secretName: {{ quote . }}, defaultMode: 0440}}
        {{- end }}
        {{- with concat (.Values.volumes | default list) ($archive.volumes | default list) | uniq }}{{ toYaml . | nindent 8 }}{{ end }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ quote .Values.storage.size }}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {{- include "ballast.metadata" (list . $name "member") | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "ballast.selector" (list . "member") | nindent 6 }}
---
apiVersion: v1
kind: ServiceAccount
metadata: {{- include "ballast.metadata" (list . $name "member") | nindent 2 }}
