# `promtool test rules alerts.test.yaml`. Each series has one value per minute.
rule_files: [alerts.yaml]
tests:
  - name: a healthy fleet with old or harmless troubles raises no alert, nor does another program that is down
    interval: 1m
    input_series:
      - { series: 'up{instance="other"}', values: 0+0x400 }
      - { series: 'up{instance="n"}', values: 1+0x400 }
      - { series: 'cairn_info{instance="n", part="node", fleet="f"}', values: 1+0x400 }
      - { series: 'cairn_info{instance="p", part="primary", fleet="f"}', values: 1+0x400 }
      - { series: 'cairn_primary_active{instance="p", part="primary"}', values: 1+0x400 }
      - { series: 'cairn_database_up', values: 1+0x400 }
      - { series: 'cairn_database_behind', values: 0+0x400 }
      - { series: 'cairn_content_store_up', values: 1+0x400 }
      - { series: 'cairn_content_store_damaged', values: 0+0x400 }
      - { series: 'http_request_duration_seconds_count{instance="n", part="node", status="200"}', values: 0+100x400 }
      - { series: 'http_request_duration_seconds_count{instance="n", part="node", status="503"}', values: 0+1x400 }
      - { series: 'cairn_disk_size_bytes{instance="p", part="primary"}', values: 10000+0x400 }
      - { series: 'cairn_disk_free_bytes{instance="p", part="primary"}', values: 9000-1x400 }
      - { series: 'cairn_disk_refuses_writes', values: 0+0x400 }
      - { series: 'cairn_backup_missing', values: 1+0x20 0+0x380 }
      - { series: 'cairn_backup_late', values: 0+0x400 }
      - { series: 'cairn_jobs_failed', values: 0+0x400 }
      - { series: 'cairn_credentials_due', values: 0+0x400 }
      - { series: 'cairn_webhooks_failing', values: 0+0x400 }
      - { series: 'cairn_log_follower_lag{follower="usage"}', values: 5000-10x400 }
      - { series: 'cairn_plugins_failing', values: 0+0x400 }
      - { series: 'cairn_upstream_failing', values: 1+0x400 }
      - { series: 'cairn_upstream_requests_total{outcome="failed"}', values: 3+0x400 }
      - { series: 'cairn_advisory_sources_failing', values: 0+0x400 }
      - { series: 'cairn_advisory_lists_behind{part="primary"}', values: 0+0x400 }
      - { series: 'cairn_advisory_lists_behind{instance="m"}', values: 1+0x400 }
      - { series: 'cairn_versions_malicious', values: 0+0x400 }
      - { series: 'cairn_nodes{state="offline"}', values: 0+0x400 }
      - { series: 'cairn_primary_reachable{instance="n"}', values: 1+0x400 }
      - { series: 'cairn_knowledge_age_seconds{instance="n"}', values: 5+0x400 }
      - { series: 'cairn_node_lag_changes', values: 3+0x400 }
      - { series: 'cairn_primary_reachable{instance="m"}', values: 0+0x400 }
      - { series: 'cairn_pending{instance="m"}', values: 2+0x400 }
      - { series: 'cairn_node_alarms', values: 0+0x400 }
      - { series: 'cairn_log_contradiction', values: 0+0x400 }
      - { series: 'cairn_peer_offences_total', values: 2+0x400 }
    promql_expr_test:
      - { expr: ALERTS, eval_time: 400m, exp_samples: [] }

  - name: each trouble that lasts raises its alert
    interval: 1m
    input_series:
      - { series: 'up{instance="n"}', values: 0+0x400 }
      - { series: 'cairn_info{instance="n", part="node", fleet="f"}', values: 1+0x400 }
      - { series: 'cairn_info{instance="p", part="primary", fleet="f"}', values: 1+0x400 }
      - { series: 'cairn_primary_active{instance="p", part="primary"}', values: 0+0x400 }
      - { series: 'cairn_database_up', values: 0+0x400 }
      - { series: 'cairn_database_behind', values: 1+0x400 }
      - { series: 'cairn_clock_leap_seconds', values: 3600+0x400 }
      - { series: 'cairn_content_store_up', values: 0+0x400 }
      - { series: 'cairn_content_store_damaged', values: 1+0x400 }
      - { series: 'http_request_duration_seconds_count{instance="n", part="node", status="200"}', values: 0+100x400 }
      - { series: 'http_request_duration_seconds_count{instance="n", part="node", status="503"}', values: 0+25x400 }
      - { series: 'cairn_disk_size_bytes{instance="p", part="primary"}', values: 10000+0x400 }
      - { series: 'cairn_disk_free_bytes{instance="p", part="primary"}', values: 800-1x400 }
      - { series: 'cairn_disk_refuses_writes', values: 1+0x400 }
      - { series: 'cairn_backup_late', values: 1+0x400 }
      - { series: 'cairn_configuration_problems', values: 1+0x400 }
      - { series: 'cairn_jobs_failed', values: 1+0x400 }
      - { series: 'cairn_credentials_due', values: 1+0x400 }
      - { series: 'cairn_webhooks_failing', values: 1+0x400 }
      - { series: 'cairn_log_follower_lag{follower="usage"}', values: 1+1x400 }
      - { series: 'cairn_plugins_failing', values: 1+0x400 }
      - { series: 'cairn_upstream_failing', values: 1+0x400 }
      - { series: 'cairn_upstream_requests_total{outcome="failed"}', values: 0+1x400 }
      - { series: 'cairn_advisory_sources_failing', values: 1+0x400 }
      - { series: 'cairn_advisory_lists_behind{part="primary"}', values: 1+0x400 }
      - { series: 'cairn_versions_malicious', values: 1+0x400 }
      - { series: 'cairn_nodes{state="offline"}', values: 1+0x400 }
      - { series: 'cairn_primary_reachable{instance="n"}', values: 0+0x400 }
      - { series: 'cairn_knowledge_age_seconds{instance="n"}', values: 0+60x400 }
      - { series: 'cairn_node_lag_changes', values: 5000+0x400 }
      - { series: 'cairn_primary_reachable{instance="m"}', values: 1+0x400 }
      - { series: 'cairn_pending{instance="m"}', values: 2+0x400 }
      - { series: 'cairn_node_alarms', values: 1+0x400 }
      - { series: 'cairn_log_contradiction', values: 1+0x400 }
      - { series: 'cairn_peer_offences_total', values: 0+1x400 }
    alert_rule_test:
      - { alertname: CairnServerErrors, eval_time: 5m, exp_alerts: [] }
      - alertname: CairnServerErrors
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: warning, instance: n }
            exp_annotations:
              summary: n fails 20% of its requests
              description: Run `cairn doctor`, and search the log for "request failed".
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 400m
        exp_samples:
          - { labels: '{alertname="CairnDown"}', value: 1 }
          - { labels: '{alertname="CairnNoActivePrimary"}', value: 1 }
          - { labels: '{alertname="CairnDatabaseDown"}', value: 1 }
          - { labels: '{alertname="CairnDatabaseBehind"}', value: 1 }
          - { labels: '{alertname="CairnClockLeapt"}', value: 1 }
          - { labels: '{alertname="CairnBucketDown"}', value: 1 }
          - { labels: '{alertname="CairnFilesDamaged"}', value: 1 }
          - { labels: '{alertname="CairnServerErrors"}', value: 1 }
          - { labels: '{alertname="CairnDiskAlmostFull"}', value: 1 }
          - { labels: '{alertname="CairnDiskFillsUp"}', value: 1 }
          - { labels: '{alertname="CairnNodeDiskFull"}', value: 1 }
          - { labels: '{alertname="CairnBackupLate"}', value: 1 }
          - { labels: '{alertname="CairnConfigurationNotApplied"}', value: 1 }
          - { labels: '{alertname="CairnJobFailed"}', value: 1 }
          - { labels: '{alertname="CairnFollowerStuck"}', value: 1 }
          - { labels: '{alertname="CairnCredentialExpires"}', value: 1 }
          - { labels: '{alertname="CairnWebhookFails"}', value: 1 }
          - { labels: '{alertname="CairnPluginFails"}', value: 1 }
          - { labels: '{alertname="CairnUpstreamFails"}', value: 1 }
          - { labels: '{alertname="CairnAdvisoriesStale"}', value: 1 }
          - { labels: '{alertname="CairnAdvisoriesMissing"}', value: 1 }
          - { labels: '{alertname="CairnMalwareHeld"}', value: 1 }
          - { labels: '{alertname="CairnNodeOffline"}', value: 1 }
          - { labels: '{alertname="CairnNodeCutOff"}', value: 1 }
          - { labels: '{alertname="CairnNodeBehind"}', value: 1 }
          - { labels: '{alertname="CairnPublishesStuck"}', value: 1 }
          - { labels: '{alertname="CairnNodeAlarm"}', value: 1 }
          - { labels: '{alertname="CairnLogContradiction"}', value: 1 }
          - { labels: '{alertname="CairnPeerMisbehaves"}', value: 1 }

  - name: a fleet whose nodes have no primary raises an alert for longer than a day, also beside a healthy fleet
    interval: 1m
    input_series:
      - { series: 'cairn_info{instance="n", part="node", fleet="f"}', values: 1+0x1600 }
      - { series: 'cairn_primary_reachable{instance="n"}', values: 0+0x1600 }
      - { series: 'cairn_info{instance="p", part="primary", fleet="g"}', values: 1+0x1600 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples: [{ labels: '{alertname="CairnPrimaryMissing"}', value: 1 }]
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 26h
        exp_samples: [{ labels: '{alertname="CairnPrimaryMissing"}', value: 1 }]

  - name: a sole primary whose new pod does not start raises an alert for longer than a day
    interval: 1m
    input_series:
      - { series: 'cairn_info{instance="p", part="primary", fleet="f"}', values: 1+0x10 stale }
      - { series: 'up{instance="new"}', values: 0+0x1600 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 12m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples: [{ labels: '{alertname="CairnPrimaryMissing"}', value: 1 }]
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 26h
        exp_samples: [{ labels: '{alertname="CairnAbsent"}', value: 1 }]

  - name: nodes that reach a primary which is not scraped raise no alert
    interval: 1m
    input_series:
      - { series: 'cairn_info{instance="n", part="node", fleet="f"}', values: 1+0x30 }
      - { series: 'cairn_primary_reachable{instance="n"}', values: 1+0x30 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples: []

  - name: a missing backup raises an alert after an hour, although the pod was replaced
    interval: 1m
    input_series:
      - { series: 'cairn_info{instance="p", part="primary", fleet="f"}', values: 1+0x70 }
      - { series: 'cairn_backup_missing{instance="p"}', values: 1+0x40 stale }
      - { series: 'cairn_backup_missing{instance="new"}', values: _x43 1+0x30 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 50m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 65m
        exp_samples: [{ labels: '{alertname="CairnBackupMissing"}', value: 1 }]
