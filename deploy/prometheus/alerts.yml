# docs/reference/alerts.md says what to do about each alert that a server raises.
groups:
  - name: flotilla
    rules:
      # The two rules keep the labels `alert` and `severity` of the server.
      # A server that returns at another address has no leader until DNS caches expire, often for 30 s.
      - alert: FlotillaCritical
        expr: flotilla_alert{severity="critical"} == 1
        for: 1m
        annotations:
          summary: "{{ $labels.instance }} reports {{ $labels.alert }}."

      # Longer than a restart, during which the leader warns.
      - alert: FlotillaWarning
        expr: flotilla_alert{severity="warning"} == 1
        for: 5m
        annotations:
          summary: "{{ $labels.instance }} reports {{ $labels.alert }}."

      # The server itself warns 30 days before.
      - alert: FlotillaCertificateEnds
        expr: flotilla_certificate_end_timestamp_seconds - time() < 7 * 86400
        labels:
          severity: critical
        annotations:
          summary: "The certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}."

      # A server that is down reports nothing. This needs "flotilla" in the name of the scrape job.
      - alert: FlotillaServerDown
        expr: up{job=~".*flotilla.*"} == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} doesn't answer Prometheus."

      # Each job is a cluster. Deleted pods are no longer targets, so a job also counts for a day after its last answer.
      - alert: FlotillaNoServer
        expr: |
          group by (job) (up{job=~".*flotilla.*"} == 0 or last_over_time(flotilla_ready[1d]))
            unless on (job) flotilla_ready
            or on () absent(flotilla_ready)
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "No Flotilla server{{ with $labels.job }} of the job {{ . }}{{ end }} answers Prometheus."

      - alert: FlotillaNotReady
        expr: flotilla_ready == 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is not ready. Its /readyz says why."

      # A rolling restart can cost one term for each server.
      - alert: FlotillaFrequentElections
        expr: changes(flotilla_term[15m]) > 8
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} saw {{ $value }} new terms in 15 minutes. Check the network and the disks."

      # The default timeouts are made for syncs of up to 300 ms.
      - alert: FlotillaSlowDisk
        expr: histogram_quantile(0.99, rate(flotilla_log_sync_duration_seconds_bucket[5m])) > 0.3
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The p99 fsync latency of {{ $labels.instance }} is {{ $value | humanizeDuration }}."

      # A failover can leave a few writes uncertain, but only once.
      - alert: FlotillaUncertainWrites
        expr: rate(flotilla_uncertain_writes_total[5m]) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Writes at {{ $labels.instance }} keep failing with UNCERTAIN. Check the network and the disks, or raise request_timeout."

      # Writes are shed in waves, and each gap restarts the five minutes of FlotillaWarning.
      - alert: FlotillaShedWrites
        expr: rate(flotilla_shed_writes_total[5m]) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} keeps refusing writes, because the cluster is overloaded."

      - alert: FlotillaDamagedBytes
        expr: increase(flotilla_checksum_mismatches_total[1h]) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} got corrupt data from another server. Check the network and the memory of both."
