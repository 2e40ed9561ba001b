{{- $environment := dict
  "bootstrap" "true"
  "cluster" (include "flotilla.clusterId" .)
  "servers" (include "flotilla.servers" .)
  "listen" "[::]:6379"
  "announce" (printf "$(POD_NAME).%s" (include "flotilla.peerDomain" .))
  "sentinel.name" (include "flotilla.masterName" .)
  "sentinel.listen" "[::]:26379"
  "http" "[::]:9121"
  "dir" "/data"
  "tls.dir" "/tls"
  "maxmemory" .Values.maxmemory
  "maxmemory-policy" .Values.maxmemoryPolicy
}}
{{- if not .Values.tls.clients }}
{{- $environment = merge $environment (dict "tls.clients" "false" "open_to_anyone" "true") }}
{{- end -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "flotilla.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "flotilla.labels" . | nindent 4 }}
  {{- /* Helm shows no notes of a subchart, and none in `helm template`. */}}
  {{- with include "flotilla.memoryWarning" . }}
  annotations:
    flotilla/warning: {{ quote . }}
  {{- end }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ include "flotilla.name" . }}-peers
  # The first pod is not ready until the others run. Updates still replace one pod at a time.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "flotilla.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "flotilla.labels" . | nindent 8 }}
      annotations: {{- toYaml .Values.podAnnotations | nindent 8 }}
    spec:
      automountServiceAccountToken: false
      # A service named flotilla-… would add variables that look like settings.
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        # Otherwise each start would open the data files to the group.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ quote . }}
        {{- end }}
      {{- end }}
      containers:
        - name: flotilla
          image: "{{ required "Set image.repository to where you pushed the image of deploy/Dockerfile." .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            {{- range $name, $value := $environment }}
            {{- /* The server takes any value that it is given for the operator's choice. */}}
            {{- if $value }}
            - name: FLOTILLA_{{ $name | upper | replace "." "_" | replace "-" "_" }}
              value: {{ quote $value }}
            {{- end }}
            {{- end }}
            {{- range list "password" "password_write" "password_read" }}
            {{- /* A file is read again when it changes, but it must exist. */}}
            {{- if or (eq . "password") (not $.Values.passwords.existingSecret) (has . $.Values.passwords.existingKeys) }}
            - name: FLOTILLA_{{ upper . }}_FILE
              value: /passwords/{{ . }}
            {{- else }}
            - name: FLOTILLA_{{ upper . }}
              valueFrom:
                secretKeyRef:
                  name: {{ include "flotilla.passwordSecret" $ | quote }}
                  key: {{ . }}
                  optional: true
            {{- end }}
            {{- end }}
          ports:
            - { name: redis, containerPort: 6379 }
            - { name: sentinel, containerPort: 26379 }
            - { name: peers, containerPort: 7101 }
            - { name: http, containerPort: 9121 }
          {{- if .Values.maintenance }}
          command: [sleep, infinity]
          {{- else }}
          # Further settings are flags, because the server refuses a misspelled flag and ignores a misspelled variable.
          args:
            - serve
            {{- range $name, $value := .Values.settings }}
            {{- if or (hasKey $environment $name) (regexMatch "^(node|peer_listen|tls\\.clients|password.*)$" $name) }}
            {{- fail (printf "Remove settings.%s: the chart sets it from its other values." $name) }}
            {{- end }}
            {{- /* toJson, because Helm prints a million as 1e+06. */}}
            - {{ printf "--set=%s=%s" $name (ternary $value (toJson $value) (kindIs "string" $value)) | quote }}
            {{- end }}
          startupProbe:
            httpGet: { path: /livez, port: http }
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: {{ div .Values.startupSeconds 2 }}
          livenessProbe:
            httpGet: { path: /livez, port: http }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # Three failures in a row, so that an election takes no server out of the service.
          readinessProbe:
            httpGet: { path: /readyz, port: http }
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 3
          # The service sends new connections for a moment after the pod's deletion.
          lifecycle:
            preStop:
              exec: { command: [sleep, "3"] }
          {{- end }}
          resources: {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: tls, mountPath: /tls, readOnly: true }
            - { name: passwords, mountPath: /passwords, readOnly: true }
            # For backups on their way out or in.
            - { name: tmp, mountPath: /tmp }
      volumes:
        - name: tls
          secret:
            secretName: {{ include "flotilla.tlsSecret" . | quote }}
            defaultMode: 288 # 0440
        - name: passwords
          secret:
            secretName: {{ include "flotilla.passwordSecret" . | quote }}
            defaultMode: 288
        - name: tmp
          emptyDir: {}
      {{- $pods := dict "matchLabels" (include "flotilla.selector" . | fromYaml) | toJson }}
      affinity:
        podAntiAffinity:
          {{- if eq .Values.spread.nodes "required" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector: {{ $pods }}
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector: {{ $pods }}
          {{- end }}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: {{ eq .Values.spread.zones "required" | ternary "DoNotSchedule" "ScheduleAnyway" }}
          labelSelector: {{ $pods }}
      nodeSelector: {{- toYaml .Values.nodeSelector | nindent 8 }}
      tolerations: {{- toYaml .Values.tolerations | nindent 8 }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.storage.size }}
