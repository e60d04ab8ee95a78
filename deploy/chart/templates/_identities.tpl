{{/*
The names that each client has had in its certificate, oldest first, by the client's short name, as JSON. A withdrawn identity of
the chart's own is followed by NAME-2, NAME-3 and so on. A caller in `clients` gets no successor, because its Secret may be the
reason for the withdrawal.
*/}}
{{- define "ballast.generations" -}}
{{- $release := include "ballast.name" . -}}
{{- $withdrawn := concat (.Values.withdrawnCertificates | default list) (include "ballast.handover" . | fromJson).withdrawn -}}
{{- $clients := include "ballast.clients" . | fromJson }}{{ $all := dict -}}
{{- range $client, $role := $clients -}}
{{- $first := printf "%s-%s" $release $client }}{{ $names := list $first -}}
{{- if not (hasKey ($.Values.clients | default dict) $client) -}}
{{- range $number := untilStep 2 (add 2 (len $withdrawn) (len $clients) | int) 1 -}}
{{- $next := printf "%s-%d" (trunc 60 $first) $number -}}
{{- $taken := hasKey $clients (trimPrefix (printf "%s-" $release) $next) -}}
{{- if and (has (printf "%s/%s" $role (last $names)) $withdrawn) (not $taken) }}{{ $names = append $names $next }}{{ end -}}
{{- end -}}
{{- end -}}
{{- $_ := set $all $client $names -}}
{{- end -}}
{{- toJson $all -}}
{{- end -}}

{{/* Takes (list $ CLIENT): the name in its certificate. Its Secret is that name with -tls. */}}
{{- define "ballast.identity" -}}
{{ get (include "ballast.generations" (first .) | fromJson) (last .) | last }}
{{- end -}}

{{/* What an operator should know about withdrawnCertificates, one line for each name. A mistake there never fails an upgrade. */}}
{{- define "ballast.withdrawalNotes" -}}
{{- $release := include "ballast.name" . }}{{ $roles := include "ballast.clients" . | fromJson -}}
{{- $generations := include "ballast.generations" . | fromJson -}}
{{- range $withdrawn := .Values.withdrawnCertificates -}}
{{- $role := dir $withdrawn }}{{ $name := base $withdrawn }}{{ $owner := "" -}}
{{- range $client, $names := $generations }}{{ if has $name $names }}{{ $owner = $client }}{{ end }}{{ end -}}
{{- $meant := $owner | default (hasKey $roles $name | ternary $name "") -}}
{{- $current := "" }}{{ with $meant }}{{ $current = last (get $generations .) }}{{ end -}}
{{- if and (eq $role "member") (has $name (include "ballast.members" $ | fromJsonArray)) }}
warning: {{ $withdrawn }} is withdrawn, so that member is cut off. Withdraw only members that you have removed.
{{- else if not $meant }}
warning: {{ $withdrawn }} is withdrawn, but this release has no such certificate. If you did not expect that, check the spelling.
{{- else if or (not $owner) (ne $role (get $roles $owner)) }}
warning: {{ $withdrawn }} in withdrawn_certificates does not match the client {{ $meant }}. To withdraw that client, name {{ get $roles $meant }}/{{ $current }}.
{{- else if ne $name $current }}
{{ $withdrawn }} is withdrawn. Its successor is {{ $role }}/{{ $current }}, with a new key in the Secret {{ $current }}-tls.
{{- if hasPrefix "sink-" $owner }}
A webhook, Kafka or NATS sink sends nothing until you run: ballast sink set NAME --owner {{ $current }}
{{- end }}
{{- end }}
{{- end }}
{{- end -}}
