{{- range $component, $_ := .Values.otherPods -}}
{{- $kind := regexFind "^(sink|worker)-" $component | trimSuffix "-" }}{{ $name := trimPrefix (printf "%s-" $kind) $component -}}
{{- if and $kind (not (hasKey (get $.Values (printf "%ss" $kind) | default dict) $name)) -}}
{{- fail (printf "otherPods.%s: %ss has no %s; correct the name, or remove this key" $component $kind $name) -}}
{{- end -}}
{{- end -}}

{{- range $name, $sink := .Values.sinks -}}
{{- $command := list "ballast" "sink" "postgres" "--connect" $sink.connect "--create-if-missing" "--status-address=:9187" -}}
{{- if $sink.url }}{{ $command = list "ballast" "sink" "webhook" "--name" $name "--url" $sink.url "--status-address=:9187" }}{{ end -}}
{{- with $sink.kafka }}{{ $command = list "ballast" "sink" "kafka" "--name" $name "--brokers" . "--status-address=:9187" }}{{ end -}}
{{- with $sink.nats }}{{ $command = list "ballast" "sink" "nats" "--name" $name "--url" . "--status-address=:9187" }}{{ end -}}
{{- include "ballast.client" (list $ (printf "sink-%s" $name) (merge (dict "command" $command "status" true) $sink)) -}}
{{- end -}}

{{- range $name, $worker := .Values.workers -}}
{{- $own := dict -}}
{{- with $worker.processor }}{{ $own = dict "command" (list "ballast" "topup" "worker" "--processor" .) }}{{ end -}}
{{- include "ballast.client" (list $ (printf "worker-%s" $name) (merge $own $worker)) -}}
{{- end -}}
