{{- range $component, $_ := .Values.otherPods -}}
{{- $kind := regexFind "^(sink|worker)-" $component | trimSuffix "-" }}{{ $name := trimPrefix (printf "%s-" $kind) $component -}}
{{- if and $kind (not (hasKey (get $.Values (printf "%ss" $kind) | default dict) $name)) -}}
{{- fail (printf "otherPods.%s: %ss has no %s; correct the name, or remove this key" $component $kind $name) -}}
{{- end -}}
{{- end -}}

{{- range $name, $worker := .Values.workers }}{{ if $worker.image -}}
{{- $component := printf "worker-%s" $name -}}
{{- $own := dict "identity" (include "ballast.identity" (list $ $component)) -}}
{{- $_ := set $own "replicas" ($.Values.recovery | empty | ternary (dig "replicas" 1 $worker) 0) -}}
{{- include "ballast.client" (list $ $component (merge $own (omit $worker "replicas"))) -}}
{{- end }}{{ end -}}

{{- $name := include "ballast.name" . }}{{ $handover := include "ballast.handover" . | fromJson -}}
{{- $ports := include "ballast.sharedPorts" . | fromJson -}}
{{- $shared := dict "replicas" 2 "maxUnavailable" 1 "env" list "envFrom" list "volumes" list "volumeMounts" list }}{{ $file := "" -}}
{{- range $component, $spec := include "ballast.sections" . | fromJson -}}
{{- $identity := include "ballast.workerIdentity" (list $ $component) }}{{ $port := get $ports $component | default 9187 | int -}}
{{- $command := $spec.status | empty | ternary $spec.command (append $spec.command (printf "--status-address=:%d" $port)) -}}

{{- if hasKey $ports $component -}}
{{- /* Two workers may use the same names for their variables and volumes. */ -}}
{{- $prefix := printf "%s__" $component | upper | replace "-" "_" -}}
{{- $file = printf "%s[%s]\ncommand = %s\nenv_prefix = %q\n" $file $component (concat $command ($spec.args | default list) | toRawJson) $prefix -}}
{{- range $spec.env }}{{ $_ := set $shared "env" (append $shared.env (set . "name" (print $prefix .name))) }}{{ end -}}
{{- range $spec.envFrom }}{{ $_ := set $shared "envFrom" (append $shared.envFrom (set . "prefix" (print $prefix (.prefix | default "")))) }}{{ end -}}
{{- if $handover.separate -}}
{{- $folder := printf "/etc/ballast/clients/%s" $component -}}
{{- $file = printf "%senv = {BALLAST_CERT = \"%s/tls.crt\", BALLAST_KEY = \"%s/tls.key\"}\n" $file $folder $folder -}}
{{- $secret := dict "name" "client" "secret" (dict "secretName" (printf "%s-tls" $identity) "defaultMode" 0440) -}}
{{- $_ := set $spec "volumes" (append ($spec.volumes | default list) $secret) -}}
{{- $_ := set $spec "volumeMounts" (append ($spec.volumeMounts | default list) (dict "name" "client" "mountPath" $folder "readOnly" true)) -}}
{{- end -}}
{{- range $key := list "volumes" "volumeMounts" }}{{ range get $spec $key | default list -}}
{{- $_ := set $shared $key (append (get $shared $key) (set . "name" (printf "%s--%s" $component .name))) -}}
{{- end }}{{ end -}}
{{- $_ := merge $shared (dict "identity" $identity) (pick $spec "serviceAccountName") -}}

{{- else if $spec.replicas -}}
{{- if $spec.single }}{{ $_ := set $spec "replicas" 1 }}{{ end -}}
{{- $_ := set $spec "command" (prepend $command "ballast") }}{{ $_ := set $spec "identity" $identity -}}
{{- if and (eq $component "archive") (gt (int $spec.replicas) 1) }}{{ $_ := set $spec "maxUnavailable" 1 }}{{ end -}}
{{- include "ballast.client" (list $ $component $spec) -}}
{{- end -}}

{{- if $spec.status }}
---
apiVersion: v1
kind: Service
metadata: {{- include "ballast.metadata" (list $ (printf "%s-%s" $name $component) $component) | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "ballast.selector" (list $ (hasKey $ports $component | ternary "workers" $component)) | nindent 4 }}
  ports:
    - {name: status, port: {{ $port }}, targetPort: {{ hasKey $ports $component | ternary $port "status" }}}
{{- end }}
{{- end }}

{{- if $ports }}
---
apiVersion: v1
kind: ConfigMap
metadata: {{- include "ballast.metadata" (list . (printf "%s-workers" $name) "workers") | nindent 2 }}
data:
  workers.toml: | {{- trim $file | nindent 4 }}
{{- $_ := set $shared "command" (list "ballast" "workers" "run" "/etc/ballast/workers/workers.toml" "--state=/tmp") -}}
{{- $_ := set $shared "volumes" (append $shared.volumes (dict "name" "workers" "configMap" (dict "name" (printf "%s-workers" $name)))) -}}
{{- $_ := set $shared "volumeMounts" (append $shared.volumeMounts (dict "name" "workers" "mountPath" "/etc/ballast/workers" "readOnly" true)) -}}
{{- $_ := set $shared "annotations" (dict "checksum/workers" (sha256sum $file)) -}}
{{- /* Both old pods save their positions at once, before the members learn that their certificates are withdrawn. */ -}}
{{- if $handover.moving }}{{ $_ := set $shared "maxUnavailable" 2 }}{{ end -}}
{{- include "ballast.client" (list . "workers" $shared) -}}
{{- end }}
