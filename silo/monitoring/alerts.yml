# Prometheus alert rules for nodes that are scraped as the job "doozer". alerts.test.yml tests them.
groups:
  - name: doozer
    rules:
      # This needs no answer from any node, so it keeps firing while the nodes restart, reject the token or leave discovery.
      - alert: DoozerUnavailable
        expr: absent(doozer_writable{job="doozer"} == 1)
        for: 1m
        labels: { severity: critical, job: doozer }
        annotations:
          summary: "No node reports that it accepts writes."
          description: "Run 'doozer status'. If it succeeds, check the targets and the token of the scrape job 'doozer'."
      - alert: DoozerNodeDown
        expr: up{job="doozer"} == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot be scraped."
          description: "Start the node, or check its web port and the token."
      - alert: DoozerNoLeader
        expr: doozer_leader_known == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} knows no leader."
          description: "Run 'doozer status'; a majority of the voters may be down."
      - alert: DoozerNotWritable
        expr: doozer_writable == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} cannot accept writes."
          description: "Run 'doozer status', which names the cause."
      - alert: DoozerVoterMissing
        expr: doozer_voters_missing > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot reach every voter."
          description: "Start or replace the missing voter before another one fails."
      - alert: DoozerNotJoined
        expr: doozer_joined == 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has not copied the store."
          description: "Run 'doozer status', which shows what the node waits for."
      - alert: DoozerBehind
        expr: doozer_behind == 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is not catching up."
          description: "Check its disk and its network link."
      - alert: DoozerDiskUnhealthy
        expr: doozer_disk_healthy == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "The disk of {{ $labels.instance }} is slow, full or failing."
          description: "Free space, or replace the disk."
      - alert: DoozerDiskDamaged
        expr: doozer_disk_damaged == 1
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "The journal of {{ $labels.instance }} has damage that is not repaired."
          description: "Run 'doozer status', which names the remedy."
      # A repair at startup precedes the first scrape, so increase() would miss it.
      - alert: DoozerDiskRepaired
        expr: doozer_disk_repairs > 0 unless doozer_disk_repairs == doozer_disk_repairs offset 1h
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has repaired damaged data."
          description: "Nothing was lost. Check the disk, and replace it if repairs recur."
      - alert: DoozerNodeReplaced
        expr: doozer_disk_damaged_copy == 1
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has replaced itself after disk damage."
          description: "Check the disk. Once 'doozer status' shows all voters healthy, delete damaged-copy in the data directory."
      - alert: DoozerStateDiffers
        expr: doozer_state_differs == 1
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "The state of {{ $labels.instance }} differs from that of the other nodes."
          description: "Run 'doozer status', which names the remedy."
      - alert: DoozerMemoryDamaged
        expr: doozer_state_mismatches > 0
        labels: { severity: warning }
        annotations:
          summary: "The memory of {{ $labels.instance }} did not match the state's checksum."
          description: "Check the machine's memory, and restart the node."
      - alert: DoozerDiskAlmostFull
        expr: doozer_disk_free_bytes < 256 * 1024 * 1024
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The disk of {{ $labels.instance }} has less than 256 MiB left."
          description: "Free space. The node stops voting at 32 MiB."
      - alert: DoozerStoreAlmostFull
        expr: label_replace(doozer_store_capacity_projected_percent >= 80, "limit", "$1", "resource", "(.*)")
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The store is close to its {{ $labels.limit }} limit on {{ $labels.instance }}."
          description: "Run 'doozer status', which shows whether to delete files, or to add memory or disk space."
      - alert: DoozerTokenQuotaAlmostFull
        expr: max by (job, token) (doozer_token_projected_bytes / (doozer_token_bytes_max > 0)) > 0.8
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The access token {{ $labels.token }} uses over 80% of its quota."
          description: "Delete some of its files, drain its stream events, or raise the quota with 'doozer access limit'."
      - alert: DoozerWritesFailing
        expr: |-
          sum by (instance) (rate(doozer_write_duration_seconds_count{outcome=~"Unavailable|OutcomeUnknown|ReadOnly|LimitExceeded"}[5m]))
            / sum by (instance) (rate(doozer_write_duration_seconds_count[5m])) > 0.05
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Over 5% of the writes at {{ $labels.instance }} fail."
          description: "Run 'doozer status', and read the node's log."
      - alert: DoozerLeaderChangesOften
        expr: increase(doozer_leader_changes_total[15m]) > 6
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} sees frequent leader changes."
          description: "Look for stalls of the hosts, the disks or the network."
      - alert: DoozerSlowDisk
        expr: |-
          histogram_quantile(0.99, sum by (instance, le) (rate(doozer_journal_sync_duration_seconds_bucket[5m]))) > 0.1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The p99 of fsync on {{ $labels.instance }} exceeds 100 ms."
          description: "Give the node a faster disk, or one of its own."
      - alert: DoozerCertificateExpiring
        expr: doozer_certificate_remaining_seconds < 14 * 86400
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The certificate of {{ $labels.instance }} expires within 14 days."
          description: "Replace the file, which reloads automatically."
      - alert: DoozerStreamDelayed
        expr: max by (job, doozer_stream_provider) (doozer_stream_age_seconds) > 60
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The stream provider {{ $labels.doozer_stream_provider }} has an event that is older than a minute."
          description: "Run 'doozer streams', which names the stream and the cause. If it names no cause, check that every silo adds the provider."
      - alert: DoozerStreamEventsFailed
        expr: max by (job, doozer_stream_provider) (doozer_stream_failed) > 0
        labels: { severity: warning }
        annotations:
          summary: "The stream provider {{ $labels.doozer_stream_provider }} keeps events that were not delivered."
          description: "Run 'doozer streams', which names the error. Repair the subscriber, and run 'doozer streams retry'."
      # This needs kube-state-metrics, and allows for one backup a day. The CronJob "maintenance" identifies Doozer's namespaces.
      - alert: DoozerBackupOverdue
        expr: |-
          time() - max by (namespace, cronjob) (
              kube_cronjob_status_last_successful_time{cronjob=~"(doozer-)?backup"}
                or kube_cronjob_created{cronjob=~"(doozer-)?backup"}
            ) > 26 * 3600
            and on (namespace, cronjob) kube_cronjob_spec_suspend == 0
            and on (namespace) kube_cronjob_created{cronjob=~"(doozer-)?maintenance"}
        labels: { severity: warning }
        annotations:
          summary: "The CronJob {{ $labels.namespace }}/{{ $labels.cronjob }} has taken no backup for over a day."
          description: "Run 'silo/kubernetes/runbook NAMESPACE backup', and read its warnings and the namespace's events."
