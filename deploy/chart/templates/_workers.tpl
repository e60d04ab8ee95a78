{{/*
The workers that run a command of ballast, by component, as JSON: the archiver, the sinks, and the workers with a `processor`.
Each has the fields of its values, `command` without "ballast", and `replicas`. With `single`, one pod is enough if it runs apart.
*/}}
{{- define "ballast.sections" -}}
{{- $all := dict -}}
{{- with .Values.archive }}{{ if .enabled -}}
{{- $spec := pick . "args" "replicas" "serviceAccountName" "volumes" "volumeMounts" -}}
{{- with .secret }}{{ $_ := set $spec "envFrom" (list (dict "secretRef" (dict "name" .))) }}{{ end -}}
{{- $command := list "archive" "run" (required "archive.target is missing: s3://BUCKET/PREFIX" .target) -}}
{{- $_ := set $all "archive" (merge (dict "command" $command "status" true) $spec) -}}
{{- end }}{{ end -}}
{{- range $name, $sink := .Values.sinks -}}
{{- $command := list "sink" "postgres" "--connect" $sink.connect "--create-if-missing" -}}
{{- with $sink.url }}{{ $command = list "sink" "webhook" "--name" $name "--url" . }}{{ end -}}
{{- with $sink.kafka }}{{ $command = list "sink" "kafka" "--name" $name "--brokers" . }}{{ end -}}
{{- with $sink.nats }}{{ $command = list "sink" "nats" "--name" $name "--url" . }}{{ end -}}
{{- $_ := set $all (printf "sink-%s" $name) (merge (dict "command" $command "status" true) $sink) -}}
{{- end -}}
{{- range $name, $worker := .Values.workers }}{{ with $worker.processor -}}
{{- $_ := set $all (printf "worker-%s" $name) (merge (dict "command" (list "topup" "worker" "--processor" .)) $worker) -}}
{{- end }}{{ end -}}
{{- range $component, $spec := $all -}}
{{- $replicas := 2 -}}
{{- /* A second node may be unable to mount any other volume. */ -}}
{{- range $spec.volumes }}{{ if not (pick . "secret" "configMap" "projected" "emptyDir") }}{{ $replicas = 1 }}{{ end }}{{ end -}}
{{- if not (kindIs "invalid" $spec.replicas) }}{{ $replicas = int $spec.replicas -}}
{{- else if ne $component "archive" }}{{ $_ := set $spec "single" true }}{{ end -}}
{{- if eq $component "archive" -}}
{{- if gt $replicas 1 }}{{ $_ := set $spec "command" (append $spec.command "--standby") }}{{ end -}}
{{- /* A drill has production's target, and must not write to it. */ -}}
{{- if $.Values.recovery }}{{ $_ := set $spec "command" (append $spec.command "--continue-only") }}{{ end -}}
{{- else if $.Values.recovery }}{{ $replicas = 0 }}{{ end -}}
{{- $_ := set $spec "replicas" $replicas -}}
{{- end -}}
{{- toJson $all -}}
{{- end -}}

{{/*
The components that share the Deployment FULLNAME-workers, each with the port of its status, as JSON. A worker is left out if it is
stopped, or if its values can hold only for a pod of its own.
*/}}
{{- define "ballast.sharedPorts" -}}
{{- $ports := dict }}{{ $mounted := list }}{{ $port := 9187 -}}
{{- range $component, $spec := include "ballast.sections" . | fromJson -}}
{{- $apart := or (ne (int $spec.replicas) 2) $spec.resources (get ($.Values.otherPods | default dict) $component) -}}
{{- /* Kubernetes expands $(NAME) only in a pod's own fields. */ -}}
{{- $apart = or $apart (regexMatch `\$\(|--status-address` (pick $spec "command" "args" "env" | toJson)) -}}
{{- /* In a shared pod, the first path can have another worker's certificate, and the second has every worker's authorities. */ -}}
{{- $apart = or $apart (regexMatch `/etc/ballast/client/|"mountPath":"/etc/ssl` (toJson $spec)) -}}
{{- range $spec.env -}}
{{- $apart = or $apart (not (regexMatch "^(AWS_|PG|SSL_CERT_|BALLAST_(WEBHOOK|PROCESSOR)_)|(?i:^(https?|no)_proxy$)" .name)) -}}
{{- end -}}
{{- range $spec.volumeMounts }}{{ $apart = or $apart (has (clean .mountPath) $mounted) }}{{ end -}}
{{- if ne $component "archive" }}{{ $port = add1 $port }}{{ end -}}
{{- if not $apart -}}
{{- $_ := set $ports $component $port -}}
{{- range $spec.volumeMounts }}{{ $mounted = append $mounted (clean .mountPath) }}{{ end -}}
{{- end -}}
{{- end -}}
{{- toJson $ports -}}
{{- end -}}

{{/* The short name of the workers' certificate. No name in `clients` is as long as the second choice. */}}
{{- define "ballast.workersClient" -}}
{{ hasKey (.Values.clients | default dict) "workers" | ternary "built-in-workers" "workers" }}
{{- end -}}

{{/* Takes (list $ COMPONENT): the name in the certificate of a component of ballast.sections. */}}
{{- define "ballast.workerIdentity" -}}
{{- $root := first . }}{{ $separate := (include "ballast.handover" $root | fromJson).separate -}}
{{ include "ballast.identity" (list $root ($separate | ternary (last .) (include "ballast.workersClient" $root))) }}
{{- end -}}

{{/*
Where a release that 0.14.0 installed is on its way to one certificate for all workers, as JSON. The role worker needs cluster
version 14, and handover.yaml records the raise.
  separate: each worker has its own certificate.
  withdrawn: the separate certificates, once they are out of use.
  moving: this upgrade ends their use.
  recorded: the ConfigMap exists.
*/}}
{{- define "ballast.handover" -}}
{{- /* All templates must get the same answer, so the first one keeps it. */ -}}
{{- if not .Release.handover -}}
{{- $name := include "ballast.name" . -}}
{{- $record := lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-handover" $name) -}}
{{- $members := lookup "apps/v1" "StatefulSet" .Release.Namespace $name -}}
{{- $permit := lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-permit" $name) -}}
{{- $wasOld := $members | default $permit | dig "metadata" "labels" "app.kubernetes.io/version" "" | regexMatch `^0\.([0-9]|1[0-4])\.` -}}
{{- $data := $record.data | default dict -}}
{{- $separate := or .Values.separateWorkerCertificates (and (or $record $wasOld) (not $data.ready)) | empty | not -}}
{{- $withdrawn := $separate | ternary "" (or $data.withdrawn $data.separate "") | splitList "," | compact -}}
{{- $moving := and $withdrawn (not $data.withdrawn) | empty | not -}}
{{- $_ := set .Release "handover" (dict "separate" $separate "withdrawn" $withdrawn "moving" $moving "recorded" ($record | empty | not)) -}}
{{- end -}}
{{- toJson .Release.handover -}}
{{- end -}}
