# Alert rules for Prometheus: name this file under `rule_files`, and scrape /metrics of each primary and node, under any job name.
# If the scrapes of primaries send an auditor's token (`authorization: { credentials_file: … }`), upstreams are told apart by host.
# After a change, `promtool test rules alerts.test.yaml` checks that each alert fires when it should.
groups:
  - name: cairn
    rules:
      - alert: CairnDown
        expr: up == 0 and on (job, instance) max_over_time(cairn_info[1d])
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} does not answer'
          description: 'Run `cairn doctor` on that machine: it also finds out why a primary or node does not start.'
      # These two need no target that is down: a pod that fails to start has a new address, or none.
      - alert: CairnPrimaryMissing
        # A Prometheus that scrapes only nodes stays quiet while one of them reaches the primary.
        expr: >-
          count by (fleet) (max_over_time(cairn_info[1d]))
          unless on (fleet) cairn_info{part="primary"}
          unless on (fleet) (cairn_info and on (job, instance) cairn_primary_reachable == 1)
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: No primary of the fleet {{ $labels.fleet }} answers, so nothing can be published
          description: Run `cairn doctor` on the machine of the primary, or read the log of its pod. Nodes go on serving what they hold.
      - alert: CairnAbsent
        expr: absent(cairn_info)
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: No primary or node answers
          description: Run `cairn doctor` on the machine of the primary, and check that Prometheus scrapes its /metrics.
      - alert: CairnNoActivePrimary
        expr: sum by (fleet) (cairn_primary_active * on (job, instance) group_left (fleet) cairn_info) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: No primary is active, so nothing can be published
          description: A standby takes over only if it reaches Postgres. Check the database, and read the logs of the primaries.
      - alert: CairnDatabaseDown
        expr: cairn_database_up == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: The database of {{ $labels.instance }} takes no writes
          description: Run `cairn doctor`, then start Postgres or free space on its disk. Nodes go on serving what they hold.
      - alert: CairnDatabaseBehind
        expr: cairn_database_behind == 1
        labels: { severity: critical }
        annotations:
          summary: The database lacks committed changes, so nothing can be written
          description: Return to the Postgres that has all changes, or stop the primary and run `cairn rescue --restored`.
      - alert: CairnClockLeapt
        expr: cairn_clock_leap_seconds != 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: The clock of {{ $labels.instance }} has leapt
          description: Set the clock. If it is right, run `cairn log confirm-clock`. Until then, nothing is deleted by age.
      - alert: CairnFilesDamaged
        expr: cairn_content_store_damaged == 1
        labels: { severity: critical }
        annotations:
          summary: Stored files are damaged or missing
          description: Run `cairn storage check`, which names the files and repairs them from nodes and backups.
      - alert: CairnBucketDown
        expr: cairn_content_store_up == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} cannot use the bucket with the files'
          description: Run `cairn doctor`, then check the S3 service and its credentials. Publishing fails; cached files are served.
      - alert: CairnServerErrors
        expr: >-
          sum by (job, instance) (rate(http_request_duration_seconds_count{part=~"primary|node", status=~"5.."}[5m]))
          / sum by (job, instance) (rate(http_request_duration_seconds_count{part=~"primary|node"}[5m])) > 0.05
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} fails {{ $value | humanizePercentage }} of its requests'
          description: Run `cairn doctor`, and search the log for "request failed".
      - alert: CairnDiskAlmostFull
        expr: cairn_disk_free_bytes / cairn_disk_size_bytes < 0.05
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: The disk of {{ $labels.instance }} has {{ $value | humanizePercentage }} left
          description: Enlarge the disk. At a primary, `cairn usage` shows what takes the space; at a node, lower CAIRN_CACHE_BYTES.
      - alert: CairnDiskFillsUp
        expr: predict_linear(cairn_disk_free_bytes{part="primary"}[6h], 86400) < 0 and cairn_disk_free_bytes / cairn_disk_size_bytes < 0.25
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: The disk of {{ $labels.instance }} will be full within a day
          description: Find what grows with `cairn usage`, then set retention rules or CAIRN_REMOTE_CACHE_BYTES, or enlarge the disk.
      - alert: CairnNodeDiskFull
        expr: cairn_disk_refuses_writes == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: The node {{ $labels.instance }} takes in nothing new
          description: Free space on its disk, and lower CAIRN_CACHE_BYTES. The node recovers by itself.
      - alert: CairnBackupLate
        expr: cairn_backup_late == 1
        labels: { severity: critical }
        annotations:
          summary: The newest backup is too old
          description: Read why in `cairn job list`, check the place under Operations, Backups, and run `cairn job run backup`.
      - alert: CairnBackupMissing
        # The sum has no instance, so a new pod does not begin the hour again.
        expr: sum by (job) (last_over_time(cairn_backup_missing[10m])) > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: The registry has no backup
          description: Set up backups in the console under Operations, Backups. If they are set up, `cairn doctor` says what is wrong.
      - alert: CairnConfigurationNotApplied
        expr: cairn_configuration_problems > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The primary has not applied its configuration files
          description: Run `cairn doctor`, which names the file and line of the problems.
      - alert: CairnJobFailed
        expr: cairn_jobs_failed > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: The last run of a job failed
          description: Read why in `cairn job list`, remove the cause, and run the job again.
      - alert: CairnFollowerStuck
        expr: cairn_log_follower_lag > 0 and resets(cairn_log_follower_lag[15m]) == 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: The follower {{ $labels.follower }} does not catch up with the log, so what it reports is out of date
          description: Search the log of the primary for the follower's name, and check the load of Postgres.
      - alert: CairnCredentialExpires
        expr: cairn_credentials_due > 0
        labels: { severity: warning }
        annotations:
          summary: A token, certificate or key expires soon
          description: Renew what `cairn doctor` names.
      - alert: CairnWebhookFails
        expr: cairn_webhooks_failing > 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: A webhook fails or is paused
          description: Find it with `cairn webhook list`, and repair its receiver. Its events are kept meanwhile.
      - alert: CairnPluginFails
        expr: cairn_plugins_failing > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: The last run of a plugin failed
          description: Find it with `cairn plugin list`, read its log, and repair or disable it.
      - alert: CairnUpstreamFails
        expr: cairn_upstream_failing > 0 and ignoring (outcome) increase(cairn_upstream_requests_total{outcome="failed"}[15m]) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: An upstream fails, so only cached packages of it are served
          description: Run `cairn doctor`, which tries each upstream and the proxy, and names the reason.
      - alert: CairnAdvisoriesStale
        expr: cairn_advisory_sources_failing > 0
        for: 6h
        labels: { severity: warning }
        annotations:
          summary: A source of advisories is not updated, so new vulnerabilities go unnoticed
          description: The page Advisory sources in the console names the source and the reason.
      - alert: CairnAdvisoriesMissing
        expr: cairn_advisory_lists_behind{part="primary"} > 0 or (cairn_advisory_lists_behind > 0 and cairn_primary_reachable == 1)
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} lacks a list of advisories, and may serve malware'
          description: Run `cairn doctor` at the primary, which names the source and the remedy.
      - alert: CairnMalwareHeld
        expr: cairn_versions_malicious > 0
        labels: { severity: critical }
        annotations:
          summary: The registry holds versions that are known as malware
          description: The page Advisories in the console lists them. Find out who installed them, and remove them.
      - alert: CairnNodeOffline
        expr: cairn_nodes{state="offline"} > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: Nodes have stopped reporting to the primary
          description: Start the nodes that `cairn doctor` names, or remove those that are gone for good.
      - alert: CairnNodeCutOff
        expr: cairn_primary_reachable == 0 and cairn_knowledge_age_seconds > 300
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The node {{ $labels.instance }} hears nothing of the primary
          description: Check its way to the TLS port of the primary. It refuses private repositories once they are too stale.
      - alert: CairnNodeBehind
        expr: cairn_node_lag_changes > 1000
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: A node is {{ $value }} changes behind
          description: Find it with `cairn doctor`, and check its disk and its bandwidth.
      - alert: CairnPublishesStuck
        expr: cairn_pending > 0 and cairn_primary_reachable == 1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: Publishes on lease wait at {{ $labels.instance }} although the primary answers
          description: Read the log of the node. Keep its data, which may hold the only copy.
      - alert: CairnNodeAlarm
        expr: cairn_node_alarms > 0
        labels: { severity: critical }
        annotations:
          summary: A node rejects the signed log, or runs on two machines
          description: Run `cairn doctor`, which names the node and the remedy.
      - alert: CairnLogContradiction
        expr: cairn_log_contradiction == 1
        labels: { severity: critical }
        annotations:
          summary: The primary signed two logs that contradict each other
          description: If the primary was restored, stop it and run `cairn rescue --restored`. Otherwise treat its key as stolen, and keep the node's data as evidence.
      - alert: CairnPeerMisbehaves
        expr: cairn_peers_refused > 0 or increase(cairn_peer_offences_total[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: A peer sends wrong data to {{ $labels.instance }}
          description: Search the log of this node for "violated the protocol", then check or remove the peer that it names.
