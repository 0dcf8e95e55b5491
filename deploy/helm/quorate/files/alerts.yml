# Prometheus alert rules for Quorate. They expect one job per cluster, with "etcd" or "quorate" in its name.
# Each runbook_url is a page of Quorate's repository. docs/operations/monitoring.md says how to add its host.
groups:
  - name: quorate
    rules:
      - alert: QuorateMemberDown
        expr: up{job=~".*(etcd|quorate).*"} == 0
        for: 3m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} cannot be scraped."
          description: Restart the member, or replace it if its data is lost.
          runbook_url: docs/operations/clusters.md#restart-a-member

      - alert: QuorateNoLeader
        expr: etcd_server_has_leader{job=~".*(etcd|quorate).*"} == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} has no leader."
          description: Bring a majority of the voters back, and check the network between them.
          runbook_url: docs/operations/clusters.md#when-the-majority-is-lost

      - alert: QuorateSeveralLeaders
        # The second leader may be a copy that nobody scrapes, so the terms of the followers are compared too.
        expr: |
          sum by (job) (etcd_server_is_leader{job=~".*(etcd|quorate).*"}) > 1
          or stddev by (job) (quorate_raft_term{job=~".*(etcd|quorate).*"} and etcd_server_has_leader{job=~".*(etcd|quorate).*"} == 1) > 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "The members of {{ $labels.job }} follow different leaders."
          description: The cluster has two halves that may both take writes. `quoratectl doctor` names them.
          runbook_url: docs/operations/failures.md#what-no-member-can-detect

      - alert: QuorateDuplicateMember
        expr: time() - (quorate_server_duplicate_last_seen_timestamp_seconds{job=~".*(etcd|quorate).*"} > 0) < 3600
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has refused a copied or outdated folder of another member."
          description: "`quoratectl doctor` names the member, and the log line `refused a peer` has the address."
          runbook_url: docs/operations/failures.md#copied-and-outdated-folders

      - alert: QuorateLeaderFlapping
        expr: increase(etcd_server_leader_changes_seen_total{job=~".*(etcd|quorate).*"}[15m]) > 4
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} keeps seeing new leaders."
          description: Check disks, CPU and round trips before raising --election-timeout.
          runbook_url: docs/operations/tuning.md#network

      - alert: QuorateAlarm
        # A live move fences etcd with a CORRUPT alarm. Only Quorate has the second series.
        expr: |
          etcd_debugging_server_alarms{job=~".*(etcd|quorate).*"} > 0
          and on (job, instance) quorate_cluster_members{job=~".*(etcd|quorate).*"}
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Member {{ $labels.server_id }} raised {{ $labels.alarm_type }}."
          description: Writes are refused. `quoratectl doctor` says why, and what to do.
          runbook_url: docs/operations/monitoring.md#alarms

      - alert: QuorateQuotaFillingUp
        # A first import into an empty store says little about its growth.
        expr: |
          predict_linear(etcd_mvcc_db_total_size_in_use_in_bytes{job=~".*(etcd|quorate).*"}[6h], 3 * 86400)
            > (etcd_server_quota_backend_bytes{job=~".*(etcd|quorate).*"} > 0)
          and etcd_mvcc_db_total_size_in_use_in_bytes{job=~".*(etcd|quorate).*"} > etcd_server_quota_backend_bytes{job=~".*(etcd|quorate).*"} / 4
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "At its present growth, {{ $labels.instance }} reaches its quota within three days."
          description: See with `quoratectl du` what grows. Shorten the retention, or raise the quota.
          runbook_url: docs/operations/full-store.md

      - alert: QuorateQuotaNearlyFull
        expr: etcd_mvcc_db_total_size_in_bytes{job=~".*(etcd|quorate).*"} / (etcd_server_quota_backend_bytes{job=~".*(etcd|quorate).*"} > 0) > 0.8
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its quota."
          description: Shorten --auto-compaction-retention or raise --quota-backend-bytes.
          runbook_url: docs/operations/full-store.md

      - alert: QuorateDiskNearlyFull
        # Once for a member, since log and store usually share a disk. Lower it for disks of a few GiB.
        expr: min without (part) (quorate_disk_free_bytes{job=~".*(etcd|quorate).*"}) < 1024 ^ 3
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "A disk of {{ $labels.instance }} has {{ $value | humanize1024 }}B left."
          description: Enlarge it, or delete files outside the data folder and --wal-dir.
          runbook_url: docs/operations/full-store.md#a-disk-that-fills-up

      - alert: QuorateSlowDisk
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(etcd_disk_wal_fsync_duration_seconds_bucket{job=~".*(etcd|quorate).*"}[5m]))) > 0.25
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Log syncs on {{ $labels.instance }} take {{ $value | humanizeDuration }}."
          description: Put --wal-dir on an SSD that nothing else writes to.
          runbook_url: docs/operations/tuning.md#disk

      - alert: QuorateDiskHung
        # A sync that never returns is in no histogram, and clients may notice nothing.
        expr: quorate_disk_wait_seconds{job=~".*(etcd|quorate).*"} > 30
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The {{ $labels.part }} of {{ $labels.instance }} has waited {{ $value | humanizeDuration }} for its disk."
          description: Unless a long defragmentation runs, mend the disk or replace the member.
          runbook_url: docs/operations/failures.md#members-that-are-slow-but-not-dead

      - alert: QuorateSlowRequests
        expr: rate(quorate_slow_requests_total{job=~".*(etcd|quorate).*"}[5m]) > 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Requests to {{ $labels.instance }} are slow in the step {{ $labels.step }}."
          description: Follow the hint in the "slow request" lines of its log.
          runbook_url: docs/operations/monitoring.md#slow-requests

      - alert: QuorateMainThreadBusy
        # The thread also counts as busy while it waits for a lone writer's sync.
        expr: |
          rate(quorate_event_loop_busy_seconds_total{job=~".*(etcd|quorate).*"}[5m]) > 0.9
          and rate(process_cpu_seconds_total{job=~".*(etcd|quorate).*"}[5m]) > 0.4
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "The main thread of {{ $labels.instance }} is saturated."
          description: Spread clients over all members, or use a faster core. More cores will not help.
          runbook_url: docs/operations/tuning.md#cpu-and-memory

      - alert: QuorateHeapNearlyFull
        expr: quorate_heap_used_bytes{job=~".*(etcd|quorate).*"} / quorate_heap_limit_bytes{job=~".*(etcd|quorate).*"} > 0.85
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} is about to run out of heap."
          description: Look for clients that leak watches or leases, or raise --max-old-space-size in NODE_OPTIONS.
          runbook_url: docs/operations/tuning.md#cpu-and-memory

      - alert: QuorateDescriptorsNearlyExhausted
        expr: process_open_fds{job=~".*(etcd|quorate).*"} / process_max_fds{job=~".*(etcd|quorate).*"} > 0.8
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is running out of file descriptors."
          description: Look for clients that leak connections, or raise the limit on open files.
          runbook_url: docs/operations/faq.md#a-running-member-is-in-trouble

      - alert: QuorateClockSkew
        expr: abs(quorate_peer_clock_offset_seconds{job=~".*(etcd|quorate).*"}) > 1 or abs(quorate_clock_offset_seconds{job=~".*(etcd|quorate).*"}) > 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The clock of {{ $labels.instance }} differs from that of {{ with $labels.To }}member {{ . }}{{ else }}the cluster{{ end }}."
          description: Run NTP on every member.
          runbook_url: docs/operations/monitoring.md#warnings

      - alert: QuorateEvenVoters
        expr: max by (job) (quorate_cluster_members{job=~".*(etcd|quorate).*", role="voter"}) % 2 == 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }} has an even number of voters."
          description: Add or remove one. The last voter adds no fault tolerance.
          runbook_url: docs/operations/clusters.md#add-a-member

      - alert: QuorateCertificateExpiring
        expr: quorate_tls_expiry_timestamp_seconds{job=~".*(etcd|quorate).*"} - time() < 14 * 86400
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "A {{ $labels.scope }} certificate of {{ $labels.instance }} expires within 14 days."
          description: Replace the file. It is reloaded without a restart.
          runbook_url: docs/operations/security.md#renewing-and-revoking

      - alert: QuorateUserCertificateExpiring
        expr: max by (job, user) (quorate_user_certificate_expiry_timestamp_seconds{job=~".*(etcd|quorate).*"}) - time() < 14 * 86400
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The last certificate of the user {{ $labels.user }} ends within 14 days, or has ended."
          description: Give its program a new one from `quoratectl cert issue`, or revoke it if it needs none.
          runbook_url: docs/operations/setup.md#renew-a-programs-certificate

      - alert: QuorateCertificateReloadFailed
        expr: quorate_tls_last_reload_successful{job=~".*(etcd|quorate).*"} == 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} cannot use a changed {{ $labels.scope }} TLS file."
          description: Repair the file before the next restart. The log says what is wrong.
          runbook_url: docs/operations/security.md#renewing-and-revoking

      - alert: QuorateBackupBehind
        expr: quorate_backup_lag_seconds{job=~".*(etcd|quorate).*"} > 60 or quorate_backup_has_snapshot{job=~".*(etcd|quorate).*"} == 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "The backup of {{ $labels.instance }} is not up to date."
          description: Check the target of --backup-to. The log says what failed.
          runbook_url: docs/operations/backup.md#when-the-storage-fails

      - alert: QuorateBackupFailing
        expr: increase(quorate_backup_failures_total{job=~".*(etcd|quorate).*"}[10m]) > 0
        # Long enough that a few requests which succeed when repeated do not fire it.
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "A step of the backup of {{ $labels.instance }} keeps failing."
          description: Snapshots or retention may be stuck although the log is shipped. The log says what failed.
          runbook_url: docs/operations/backup.md#when-the-storage-fails

      - alert: QuorateBackupLostFiles
        expr: time() - (quorate_backup_last_loss_timestamp_seconds{job=~".*(etcd|quorate).*"} > 0) < 3600
        labels:
          severity: warning
        annotations:
          summary: "The storage has lost files of the backup of {{ $labels.instance }}."
          description: The member takes a new snapshot, but earlier points may be gone. Check that the storage is mounted, and that nothing else deletes there.
          runbook_url: docs/operations/backup.md#when-the-storage-fails
