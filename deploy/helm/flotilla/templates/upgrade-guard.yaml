{{- /*
Refuses an upgrade while a pod is down. With podManagementPolicy Parallel, Kubernetes waits only for the pods that it has
replaced, so it would stop a second server. Pods that the upgrade adds or removes don't count.
*/}}
{{- $name := include "flotilla.name" . }}
{{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- if and $running (ne (int .Values.forceRevision) .Release.Revision) }}
  {{- range until (min $running.spec.replicas .Values.replicas | int) }}
    {{- $pod := lookup "v1" "Pod" $.Release.Namespace (printf "%s-%d" $name .) }}
    {{- $conditions := dict }}
    {{- range ($pod.status).conditions }}
      {{- $_ := set $conditions .type .status }}
    {{- end }}
    {{- if or (ne (get $conditions "Ready") "True") ($pod.metadata).deletionTimestamp }}
      {{- fail (printf "The pod %s-%d is not ready. An update would stop another server, which can stop all writes. Wait until the pod is ready, or set this chart's value forceRevision=%d to update anyway." $name . $.Release.Revision) }}
    {{- end }}
  {{- end }}
{{- end }}
