rule_files: [alerts.yml]
tests:
  - name: a server's alert keeps its severity, and a restart's warning stays silent
    interval: 1m
    input_series:
      - { series: 'flotilla_alert{instance="a", alert="no-leader", severity="critical"}', values: 0 1x9 }
      - { series: 'flotilla_alert{instance="a", alert="quorum-at-risk", severity="warning"}', values: 0 1 1 0x7 }
      - { series: 'flotilla_alert{instance="b", alert="disk-nearly-full", severity="warning"}', values: 1x10 }
      - { series: 'flotilla_ready{instance="a"}', values: 0x10 }
    promql_expr_test:
      - expr: count by (alertname, alert, severity) (count_over_time(ALERTS{alertstate="firing"}[10m]))
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="FlotillaCritical", alert="no-leader", severity="critical"}', value: 1 }
          - { labels: '{alertname="FlotillaWarning", alert="disk-nearly-full", severity="warning"}', value: 1 }

  - name: each other rule fires for the sick server alone
    interval: 1m
    input_series:
      - { series: 'up{job="flotilla", instance="sick"}', values: 0x20 }
      - { series: 'up{job="flotilla", instance="well"}', values: 1x20 }
      - { series: 'flotilla_ready{instance="sick"}', values: 0x20 }
      - { series: 'flotilla_ready{job="flotilla", instance="well"}', values: 1x20 }
      - { series: 'flotilla_uncertain_writes_total{instance="sick"}', values: 0+1x20 }
      - { series: 'flotilla_uncertain_writes_total{instance="well"}', values: 0x17 9 9 9 }
      - { series: 'flotilla_shed_writes_total{instance="sick"}', values: 0+9x4 36+9x4 72+9x4 108+9x5 }
      - { series: 'flotilla_shed_writes_total{instance="well"}', values: 0x17 9 9 9 }
      - { series: 'flotilla_term{instance="sick"}', values: 1+1x20 }
      - { series: 'flotilla_term{instance="well"}', values: 1x15 2 3 4 4 4 }
      - { series: 'flotilla_log_sync_duration_seconds_bucket{instance="sick", le="0.1"}', values: 0+50x20 }
      - { series: 'flotilla_log_sync_duration_seconds_bucket{instance="sick", le="1"}', values: 0+100x20 }
      - { series: 'flotilla_log_sync_duration_seconds_bucket{instance="sick", le="+Inf"}', values: 0+100x20 }
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="FlotillaServerDown", instance="sick"}', value: 1 }
          - { labels: '{alertname="FlotillaNotReady", instance="sick"}', value: 1 }
          - { labels: '{alertname="FlotillaFrequentElections", instance="sick"}', value: 1 }
          - { labels: '{alertname="FlotillaUncertainWrites", instance="sick"}', value: 1 }
          - { labels: '{alertname="FlotillaShedWrites", instance="sick"}', value: 1 }
          - { labels: '{alertname="FlotillaSlowDisk", instance="sick"}', value: 1 }

  - name: alerts about certificates, settings and a full cache reach the operator
    interval: 1m
    input_series:
      - { series: 'flotilla_alert{instance="a", alert="certificate-ends-soon", severity="warning"}', values: 1x10 }
      - { series: 'flotilla_alert{instance="a", alert="bootstrap-unsafe", severity="warning"}', values: 1x10 }
      - { series: 'flotilla_alert{instance="a", alert="queue-evicted", severity="warning"}', values: 1x10 }
      - { series: 'flotilla_alert{instance="a", alert="cache-nearly-full", severity="warning"}', values: 1x10 }
      - { series: 'flotilla_certificate_end_timestamp_seconds{instance="a"}', values: 500000x10 }
      - { series: 'flotilla_certificate_end_timestamp_seconds{instance="b"}', values: 700000x10 }
      - { series: 'flotilla_ready{instance="a"}', values: 1x10 }
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="FlotillaWarning", instance="a"}', value: 4 }
          - { labels: '{alertname="FlotillaCertificateEnds", instance="a"}', value: 1 }

  - name: no server answers
    alert_rule_test:
      - alertname: FlotillaNoServer
        eval_time: 3m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations: { summary: No Flotilla server answers Prometheus. }

  - name: a cluster that is down or has lost its targets is critical, beside one that still answers
    interval: 1m
    input_series:
      - { series: 'up{job="flotilla-down", instance="a"}', values: 0x10 }
      - { series: 'flotilla_ready{job="flotilla-gone", instance="b"}', values: 1 1 stale }
      - { series: 'up{job="flotilla-well", instance="c"}', values: 0x10 }
      - { series: 'flotilla_ready{job="flotilla-well", instance="d"}', values: 1x10 }
    alert_rule_test:
      - alertname: FlotillaNoServer
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: critical, job: flotilla-down }
            exp_annotations: { summary: No Flotilla server of the job flotilla-down answers Prometheus. }
          - exp_labels: { severity: critical, job: flotilla-gone }
            exp_annotations: { summary: No Flotilla server of the job flotilla-gone answers Prometheus. }
