{{/* At most 52 characters: Kubernetes appends 11 to a StatefulSet's name, in a label of at most 63. */}}
{{- define "flotilla.name" -}}
{{- $name := ternary .Release.Name (printf "%s-flotilla" .Release.Name) (contains "flotilla" .Release.Name) -}}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,51}$" $name) -}}
{{- fail (printf "The servers can't be named %s: choose a release name that begins with a letter, has no dot and leaves this at most 52 characters." $name) -}}
{{- end -}}
{{- $name -}}
{{- end -}}

{{- define "flotilla.selector" -}}
app.kubernetes.io/name: flotilla
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{- define "flotilla.labels" -}}
{{ include "flotilla.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end -}}

{{- define "flotilla.peerDomain" -}}
{{ include "flotilla.name" . }}-peers.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end -}}

{{/* Pod 0 is server 1. */}}
{{- define "flotilla.servers" -}}
{{- range $pod := until (int .Values.replicas) -}}
{{ if $pod }},{{ end }}{{ include "flotilla.name" $ }}-{{ $pod }}.{{ include "flotilla.peerDomain" $ }}:7101
{{- end -}}
{{- end -}}

{{- define "flotilla.clusterId" -}}
{{ .Values.clusterId | default (printf "%s/%s" .Release.Namespace (include "flotilla.name" .) | sha256sum | trunc 16) }}
{{- end -}}

{{- define "flotilla.passwordSecret" -}}
{{ .Values.passwords.existingSecret | default (printf "%s-passwords" (include "flotilla.name" .)) }}
{{- end -}}

{{- define "flotilla.tlsSecret" -}}
{{ .Values.tls.existingSecret | default (printf "%s-tls" (include "flotilla.name" .)) }}
{{- end -}}

{{/* After `helm upgrade --reuse-values` from 0.2.0, the value is absent. */}}
{{- define "flotilla.masterName" -}}
{{ (.Values.sentinel).name | default "flotilla" }}
{{- end -}}
