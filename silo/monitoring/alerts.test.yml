# Run with: promtool test rules alerts.test.yml
# In each test, db1 has the problem and db2 does not.
rule_files: [alerts.yml]
tests:
  # db2 serves alone, loses its quorum, restarts twice, and recovers. The alert must have no gap.
  - interval: 1m
    input_series:
      - { series: 'doozer_writable{job="doozer",instance="db1"}', values: 0 0 0 stale }
      - { series: 'doozer_writable{job="doozer",instance="db2"}', values: 1 1 1 0 0 stale 0 stale _x20 1 }
    alert_rule_test:
      - { eval_time: 2m, alertname: DoozerUnavailable, exp_alerts: [] }
      - eval_time: 4m
        alertname: DoozerUnavailable
        exp_alerts: &unavailable
          - exp_labels: { severity: critical, job: doozer }
            exp_annotations:
              summary: "No node reports that it accepts writes."
              description: "Run 'doozer status'. If it succeeds, check the targets and the token of the scrape job 'doozer'."
      - { eval_time: 5m, alertname: DoozerUnavailable, exp_alerts: *unavailable }
      - { eval_time: 6m, alertname: DoozerUnavailable, exp_alerts: *unavailable }
      - { eval_time: 25m, alertname: DoozerUnavailable, exp_alerts: *unavailable }
      - { eval_time: 29m, alertname: DoozerUnavailable, exp_alerts: [] }
  - interval: 1m
    input_series:
      - { series: 'up{job="doozer",instance="db1"}', values: 0+0x30 }
      - { series: 'up{job="doozer",instance="db2"}', values: 1+0x30 }
    alert_rule_test:
      - eval_time: 25m
        alertname: DoozerNodeDown
        exp_alerts:
          - exp_labels: { severity: warning, instance: db1, job: doozer }
            exp_annotations:
              summary: "db1 cannot be scraped."
              description: "Start the node, or check its web port and the token."
  - interval: 1m
    input_series:
      - { series: 'doozer_leader_known{instance="db1"}', values: 0+0x30 }
      - { series: 'doozer_leader_known{instance="db2"}', values: 1+0x30 }
    alert_rule_test:
      - eval_time: 25m
        alertname: DoozerNoLeader
        exp_alerts:
          - exp_labels: { severity: critical, instance: db1 }
            exp_annotations:
              summary: "db1 knows no leader."
              description: "Run 'doozer status'; a majority of the voters may be down."
  - interval: 1m
    input_series:
      - { series: 'doozer_writable{instance="db1"}', values: 0+0x30 }
      - { series: 'doozer_writable{instance="db2"}', values: 1+0x30 }
    alert_rule_test:
      - eval_time: 25m
        alertname: DoozerNotWritable
        exp_alerts:
          - exp_labels: { severity: critical, instance: db1 }
            exp_annotations:
              summary: "db1 cannot accept writes."
              description: "Run 'doozer status', which names the cause."
  - interval: 1m
    input_series:
      - { series: 'doozer_voters_missing{instance="db1"}', values: 1+0x30 }
      - { series: 'doozer_voters_missing{instance="db2"}', values: 0+0x30 }
    alert_rule_test:
      - eval_time: 25m
        alertname: DoozerVoterMissing
        exp_alerts:
          - exp_labels: { severity: warning, instance: db1 }
            exp_annotations:
              summary: "db1 cannot reach every voter."
              description: "Start or replace the missing voter before another one fails."
  - interval: 1m
    input_series:
      - { series: 'doozer_joined{instance="db1"}', values: 0+0x30 }
      - { series: 'doozer_joined{instance="db2"}', values: 1+0x30 }
    alert_rule_test:
      - eval_time: 25m
        alertname: DoozerNotJoined
        exp_alerts:
          - exp_labels: { severity: warning, instance: db1 }
            exp_annotations:
              summary: "db1 has not copied the store."
              description: "Run 'doozer status', which shows what the node waits for."
  - interval: 1m
    input_series:
      - { series: 'doozer_behind{instance="db1"}', values: 1+0x30 }
      - { series: 'doozer_behind{instance="db2"}', values: 0+0x30 }
    alert_rule_test:
      - eval_time: 25m
        alertname: DoozerBehind
        exp_alerts:
          - exp_labels: { severity: warning, instance: db1 }
            exp_annotations:
              summary: "db1 is not catching up."
              description: "Check its disk and its network link."
  - interval: 1m
    input_series:
      - { series: 'doozer_disk_healthy{instance="db1"}', values: 0+0x30 }
      - { series: 'doozer_disk_healthy{instance="db2"}', values: 1+0x30 }
    alert_rule_test:
      - eval_time: 25m
        alertname: DoozerDiskUnhealthy
        exp_alerts:
          - exp_labels: { severity: warning, instance: db1 }
            exp_annotations:
              summary: "The disk of db1 is slow, full or failing."
              description: "Free space, or replace the disk."
  - interval: 1m
    input_series:
      - { series: 'doozer_disk_free_bytes{instance="db1"}', values: 100000000+0x30 }
      - { series: 'doozer_disk_free_bytes{instance="db2"}', values: 900000000+0x30 }
    alert_rule_test:
      - eval_time: 25m
        alertname: DoozerDiskAlmostFull
        exp_alerts:
          - exp_labels: { severity: warning, instance: db1 }
            exp_annotations:
              summary: "The disk of db1 has less than 256 MiB left."
              description: "Free space. The node stops voting at 32 MiB."
  - interval: 1m
    input_series:
      - { series: 'doozer_token_projected_bytes{instance="db1",token="shop"}', values: 45+0x30 }
      - { series: 'doozer_token_projected_bytes{instance="db1",token="mail"}', values: 30+0x30 }
      - { series: 'doozer_token_bytes_max{instance="db1",token="shop"}', values: 50+0x30 }
      - { series: 'doozer_token_bytes_max{instance="db1",token="mail"}', values: 50+0x30 }
    alert_rule_test:
      - eval_time: 25m
        alertname: DoozerTokenQuotaAlmostFull
        exp_alerts:
          - exp_labels: { severity: warning, token: shop }
            exp_annotations:
              summary: "The access token shop uses over 80% of its quota."
              description: "Delete some of its files, drain its stream events, or raise the quota with 'doozer access limit'."
  - interval: 1m
    input_series:
      - { series: 'doozer_store_capacity_projected_percent{instance="db1",resource="size"}', values: 80+0x30 }
      - { series: 'doozer_store_capacity_projected_percent{instance="db2",resource="memory"}', values: 90+0x30 }
      - { series: 'doozer_store_capacity_projected_percent{instance="db3",resource="disk"}', values: 90+0x30 }
      - { series: 'doozer_store_capacity_projected_percent{instance="db4",resource="size"}', values: 79+0x30 }
    alert_rule_test:
      - eval_time: 25m
        alertname: DoozerStoreAlmostFull
        exp_alerts:
          - exp_labels: { severity: warning, instance: db1, limit: size, resource: size }
            exp_annotations:
              summary: "The store is close to its size limit on db1."
              description: "Run 'doozer status', which shows whether to delete files, or to add memory or disk space."
          - exp_labels: { severity: warning, instance: db2, limit: memory, resource: memory }
            exp_annotations:
              summary: "The store is close to its memory limit on db2."
              description: "Run 'doozer status', which shows whether to delete files, or to add memory or disk space."
          - exp_labels: { severity: warning, instance: db3, limit: disk, resource: disk }
            exp_annotations:
              summary: "The store is close to its disk limit on db3."
              description: "Run 'doozer status', which shows whether to delete files, or to add memory or disk space."
  - interval: 1m
    input_series:
      - { series: 'doozer_write_duration_seconds_count{outcome="ok",instance="db1"}', values: 0+10x30 }
      - { series: 'doozer_write_duration_seconds_count{outcome="ok",instance="db2"}', values: 0+10x30 }
      - { series: 'doozer_write_duration_seconds_count{outcome="Unavailable",instance="db1"}', values: 0+10x30 }
      - { series: 'doozer_write_duration_seconds_count{outcome="Unavailable",instance="db2"}', values: 0+0x30 }
    alert_rule_test:
      - eval_time: 25m
        alertname: DoozerWritesFailing
        exp_alerts:
          - exp_labels: { severity: warning, instance: db1 }
            exp_annotations:
              summary: "Over 5% of the writes at db1 fail."
              description: "Run 'doozer status', and read the node's log."
  - interval: 1m
    input_series:
      - { series: 'doozer_leader_changes_total{instance="db1"}', values: 0+2x30 }
      - { series: 'doozer_leader_changes_total{instance="db2"}', values: 3+0x30 }
    alert_rule_test:
      - eval_time: 25m
        alertname: DoozerLeaderChangesOften
        exp_alerts:
          - exp_labels: { severity: warning, instance: db1 }
            exp_annotations:
              summary: "db1 sees frequent leader changes."
              description: "Look for stalls of the hosts, the disks or the network."
  - interval: 1m
    input_series:
      - { series: 'doozer_journal_sync_duration_seconds_bucket{le="0.05",instance="db1"}', values: 0+1x30 }
      - { series: 'doozer_journal_sync_duration_seconds_bucket{le="0.05",instance="db2"}', values: 0+10x30 }
      - { series: 'doozer_journal_sync_duration_seconds_bucket{le="1",instance="db1"}', values: 0+10x30 }
      - { series: 'doozer_journal_sync_duration_seconds_bucket{le="1",instance="db2"}', values: 0+10x30 }
      - { series: 'doozer_journal_sync_duration_seconds_bucket{le="+Inf",instance="db1"}', values: 0+10x30 }
      - { series: 'doozer_journal_sync_duration_seconds_bucket{le="+Inf",instance="db2"}', values: 0+10x30 }
    alert_rule_test:
      - eval_time: 25m
        alertname: DoozerSlowDisk
        exp_alerts:
          - exp_labels: { severity: warning, instance: db1 }
            exp_annotations:
              summary: "The p99 of fsync on db1 exceeds 100 ms."
              description: "Give the node a faster disk, or one of its own."
  - interval: 1m
    input_series:
      - { series: 'doozer_certificate_remaining_seconds{instance="db1"}', values: 86400+0x30 }
      - { series: 'doozer_certificate_remaining_seconds{instance="db2"}', values: 8640000+0x30 }
    alert_rule_test:
      - eval_time: 25m
        alertname: DoozerCertificateExpiring
        exp_alerts:
          - exp_labels: { severity: warning, instance: db1 }
            exp_annotations:
              summary: "The certificate of db1 expires within 14 days."
              description: "Replace the file, which reloads automatically."
  - interval: 1m
    input_series:
      - { series: 'doozer_disk_damaged{instance="db1"}', values: 1+0x90 }
      - { series: 'doozer_disk_damaged{instance="db2"}', values: 0+0x90 }
    alert_rule_test:
      - eval_time: 25m
        alertname: DoozerDiskDamaged
        exp_alerts:
          - exp_labels: { severity: critical, instance: db1 }
            exp_annotations:
              summary: "The journal of db1 has damage that is not repaired."
              description: "Run 'doozer status', which names the remedy."
  - interval: 1m
    input_series:
      - { series: 'doozer_disk_repairs{instance="db1"}', values: 1+0x90 }
      - { series: 'doozer_disk_repairs{instance="db2"}', values: 0+0x90 }
    alert_rule_test:
      - eval_time: 25m
        alertname: DoozerDiskRepaired
        exp_alerts:
          - exp_labels: { severity: warning, instance: db1 }
            exp_annotations:
              summary: "db1 has repaired damaged data."
              description: "Nothing was lost. Check the disk, and replace it if repairs recur."
      - { eval_time: 70m, alertname: DoozerDiskRepaired, exp_alerts: [] }
  - interval: 1m
    input_series:
      - { series: 'doozer_disk_damaged_copy{instance="db1"}', values: 1+0x90 }
      - { series: 'doozer_disk_damaged_copy{instance="db2"}', values: 0+0x90 }
    alert_rule_test:
      - eval_time: 80m
        alertname: DoozerNodeReplaced
        exp_alerts:
          - exp_labels: { severity: warning, instance: db1 }
            exp_annotations:
              summary: "db1 has replaced itself after disk damage."
              description: "Check the disk. Once 'doozer status' shows all voters healthy, delete damaged-copy in the data directory."
  - interval: 1m
    input_series:
      - { series: 'doozer_state_differs{instance="db1"}', values: 1+0x90 }
      - { series: 'doozer_state_differs{instance="db2"}', values: 0+0x90 }
    alert_rule_test:
      - eval_time: 80m
        alertname: DoozerStateDiffers
        exp_alerts:
          - exp_labels: { severity: critical, instance: db1 }
            exp_annotations:
              summary: "The state of db1 differs from that of the other nodes."
              description: "Run 'doozer status', which names the remedy."
  - interval: 1m
    input_series:
      - { series: 'doozer_state_mismatches{instance="db1"}', values: 1+0x90 }
      - { series: 'doozer_state_mismatches{instance="db2"}', values: 0+0x90 }
    alert_rule_test:
      - eval_time: 80m
        alertname: DoozerMemoryDamaged
        exp_alerts:
          - exp_labels: { severity: warning, instance: db1 }
            exp_annotations:
              summary: "The memory of db1 did not match the state's checksum."
              description: "Check the machine's memory, and restart the node."
  - interval: 1m
    input_series:
      - { series: 'doozer_stream_age_seconds{job="doozer",instance="app1",doozer_stream_provider="events",doozer_stream_queue="0"}', values: 0+60x9 }
      - { series: 'doozer_stream_age_seconds{job="doozer",instance="app2",doozer_stream_provider="events",doozer_stream_queue="0"}', values: 0+60x9 }
      - { series: 'doozer_stream_age_seconds{job="doozer",instance="app1",doozer_stream_provider="audit",doozer_stream_queue="0"}', values: 5+0x9 }
      - { series: 'doozer_stream_failed{job="doozer",instance="app1",doozer_stream_provider="events",doozer_stream_queue="0"}', values: 0+0x9 }
      - { series: 'doozer_stream_failed{job="doozer",instance="app1",doozer_stream_provider="audit",doozer_stream_queue="3"}', values: 1+0x9 }
    alert_rule_test:
      - eval_time: 5m
        alertname: DoozerStreamDelayed
        exp_alerts:
          - exp_labels: { severity: warning, job: doozer, doozer_stream_provider: events }
            exp_annotations:
              summary: "The stream provider events has an event that is older than a minute."
              description: "Run 'doozer streams', which names the stream and the cause. If it names no cause, check that every silo adds the provider."
      - eval_time: 5m
        alertname: DoozerStreamEventsFailed
        exp_alerts:
          - exp_labels: { severity: warning, job: doozer, doozer_stream_provider: audit }
            exp_annotations:
              summary: "The stream provider audit keeps events that were not delivered."
              description: "Run 'doozer streams', which names the error. Repair the subscriber, and run 'doozer streams retry'."
  # Each namespace is named after its backups. That of "foreign" belongs to another product.
  - interval: 1h
    input_series:
      - { series: 'kube_cronjob_created{namespace="never",cronjob="doozer-backup"}', values: 0+0x30 }
      - { series: 'kube_cronjob_spec_suspend{namespace="never",cronjob="doozer-backup"}', values: 0+0x30 }
      - { series: 'kube_cronjob_created{namespace="never",cronjob="doozer-maintenance"}', values: 0+0x30 }
      - { series: 'kube_cronjob_created{namespace="stopped",cronjob="backup"}', values: 0+0x30 }
      - { series: 'kube_cronjob_spec_suspend{namespace="stopped",cronjob="backup"}', values: 0+0x30 }
      - { series: 'kube_cronjob_status_last_successful_time{namespace="stopped",cronjob="backup"}', values: _ 3600+0x29 }
      - { series: 'kube_cronjob_created{namespace="stopped",cronjob="maintenance"}', values: 0+0x30 }
      - { series: 'kube_cronjob_created{namespace="daily",cronjob="backup"}', values: 0+0x30 }
      - { series: 'kube_cronjob_spec_suspend{namespace="daily",cronjob="backup"}', values: 0+0x30 }
      - { series: 'kube_cronjob_status_last_successful_time{namespace="daily",cronjob="backup"}', values: 0+0x23 86400+0x6 }
      - { series: 'kube_cronjob_created{namespace="daily",cronjob="maintenance"}', values: 0+0x30 }
      - { series: 'kube_cronjob_created{namespace="suspended",cronjob="backup"}', values: 0+0x30 }
      - { series: 'kube_cronjob_spec_suspend{namespace="suspended",cronjob="backup"}', values: 1+0x30 }
      - { series: 'kube_cronjob_created{namespace="suspended",cronjob="maintenance"}', values: 0+0x30 }
      - { series: 'kube_cronjob_created{namespace="none",cronjob="maintenance"}', values: 0+0x30 }
      - { series: 'kube_cronjob_spec_suspend{namespace="none",cronjob="maintenance"}', values: 1+0x30 }
      - { series: 'kube_cronjob_created{namespace="foreign",cronjob="backup"}', values: 0+0x30 }
      - { series: 'kube_cronjob_spec_suspend{namespace="foreign",cronjob="backup"}', values: 0+0x30 }
    alert_rule_test:
      - { eval_time: 25h, alertname: DoozerBackupOverdue, exp_alerts: [] }
      - eval_time: 28h
        alertname: DoozerBackupOverdue
        exp_alerts:
          - exp_labels: { severity: warning, namespace: never, cronjob: doozer-backup }
            exp_annotations:
              summary: "The CronJob never/doozer-backup has taken no backup for over a day."
              description: "Run 'silo/kubernetes/runbook NAMESPACE backup', and read its warnings and the namespace's events."
          - exp_labels: { severity: warning, namespace: stopped, cronjob: backup }
            exp_annotations:
              summary: "The CronJob stopped/backup has taken no backup for over a day."
              description: "Run 'silo/kubernetes/runbook NAMESPACE backup', and read its warnings and the namespace's events."
