{{/*
A Deployment of a client. Takes (list $ COMPONENT SPEC). SPEC has the fields of a worker in values.yaml, and `identity`, the name in
its certificate. With `status: true` the client serves /status and /metrics on port 9187, and its old pods end before new ones
start. With `maxUnavailable`, so many are replaced at a time instead, which a pod on a dead node cannot block.
*/}}
{{- define "ballast.client" -}}
{{- $root := first . }}{{ $component := index . 1 }}{{ $spec := last . -}}
{{- $name := printf "%s-%s" (include "ballast.name" $root) $component -}}
{{- $pod := include "ballast.otherPod" (list $root $component $spec.resources $root.Values.clientResources) | fromJson -}}
{{- with $spec.annotations }}{{ $_ := set $pod "annotations" (merge . ($pod.annotations | default dict)) }}{{ end }}
---
apiVersion: apps/v1
kind: Deployment
metadata: {{- include "ballast.metadata" (list $root $name $component) | nindent 2 }}
spec:
  replicas: {{ $spec.replicas }}
  {{- if $spec.maxUnavailable }}
  minReadySeconds: 5
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 0, maxUnavailable: {{ $spec.maxUnavailable }}}}
  {{- else if $spec.status }}
  strategy: {type: Recreate}
  {{- end }}
  selector:
    matchLabels: {{- include "ballast.selector" (list $root $component) | nindent 6 }}
  template:
    metadata: {{- include "ballast.podMetadata" $pod | nindent 6 }}
    spec:
      {{- include "ballast.pod" $root | nindent 6 }}
      {{- include "ballast.placement" (list $pod 6) }}
      {{- if gt (int $spec.replicas) 1 }}
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "ballast.selector" (list $root $component) | nindent 14 }}
      {{- end }}
      automountServiceAccountToken: {{ $spec.callsKubernetes | default false }}
      {{- with $spec.serviceAccountName }}
      serviceAccountName: {{ quote . }}
      {{- end }}
      containers:
        - name: {{ $component }}
          image: {{ $spec.image | default (include "ballast.image" $root) | quote }}
          {{- with pick $spec "command" "args" "envFrom" }}{{ toYaml . | nindent 10 }}{{ end }}
          {{- include "ballast.container" $root | nindent 10 }}
          env:
            {{- include "ballast.clientEnv" $root | nindent 12 }}
            {{- with $spec.env }}{{ toYaml . | nindent 12 }}{{ end }}
          {{- if $spec.status }}
          ports:
            - {name: status, containerPort: 9187}
          readinessProbe:
            tcpSocket: {port: status}
          {{- end }}
          resources: {{- toYaml $pod.resources | nindent 12 }}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
            - {name: client, mountPath: /etc/ballast/client, readOnly: true}
            {{- with $spec.volumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
      volumes:
        - {name: tmp, emptyDir: {}}
        # Not the default mode, because other users must not read the key.
        - {name: client, secret: {secretName: {{ $spec.identity }}-tls, defaultMode: 0440}}
        {{- with $spec.volumes }}{{ toYaml . | nindent 8 }}{{ end }}
{{- end -}}
