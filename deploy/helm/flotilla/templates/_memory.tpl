{{/* Of a quantity of Kubernetes, like 1.5Gi or 3e9. */}}
{{- define "flotilla.quantityBytes" -}}
{{- $units := dict "m" 1e-3 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 -}}
{{- $unit := regexFind "[a-zA-Z]*$" (toString .) -}}
{{- mulf (toString . | trimSuffix $unit | trim) (get $units $unit | default 1) | int64 -}}
{{- end -}}

{{/* Of a size in the server's settings, where 1gb is 1Gi and 1g is 1G. */}}
{{- define "flotilla.settingBytes" -}}
{{- $quantity := regexReplaceAll "([KMGT])I?B$" (toString . | upper) "${1}i" -}}
{{- include "flotilla.quantityBytes" (regexReplaceAll "K$" $quantity "k") -}}
{{- end -}}

{{/* Empty if the limit suffices. The formula is in docs/operate/memory.md. */}}
{{- define "flotilla.memoryWarning" -}}
{{- with ((.Values.resources).limits).memory -}}
{{- $clients := get ($.Values.settings | default dict) "maxmemory-clients" | default "512mb" | include "flotilla.settingBytes" -}}
{{- $needed := add (mul 2 (include "flotilla.settingBytes" $.Values.maxmemory)) 200000000 $clients -}}
{{- if eq (include "flotilla.settingBytes" $.Values.maxmemory) "0" -}}
WARNING: With maxmemory={{ $.Values.maxmemory }}, the cache has no limit, but resources.limits.memory is {{ . }}. Set maxmemory, or all servers may be killed together when the cache grows.
{{- else if gt $needed (include "flotilla.quantityBytes" . | int64) -}}
WARNING: With maxmemory={{ $.Values.maxmemory }}, a server may need {{ div $needed 1048576 | add1 }}Mi, but resources.limits.memory is {{ . }}. Raise the limit or lower maxmemory, or all servers may be killed together when the cache fills.
{{- end -}}
{{- end -}}
{{- end -}}
