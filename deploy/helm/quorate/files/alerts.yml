# Prometheus alert rules for Quorate. They expect one job per cluster, with "etcd" or "quorate" in its name.
# See docs/operations/monitoring.md.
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

      - alert: QuorateNoLeader
        expr: etcd_server_has_leader{job=~".*(etcd|quorate).*"} == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} has no leader."
          description: Bring a majority of the voters back, and check the network between them.

      - alert: QuorateLeaderFlapping
        expr: increase(etcd_server_leader_changes_seen_total{job=~".*(etcd|quorate).*"}[15m]) > 4
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} keeps seeing new leaders."
          description: Check disks, CPU and round trips before raising --election-timeout.

      - alert: QuorateAlarm
        expr: etcd_debugging_server_alarms{job=~".*(etcd|quorate).*"} > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Member {{ $labels.server_id }} raised {{ $labels.alarm_type }}."
          description: For NOSPACE, delete keys and compact, or raise the quota. For CORRUPT, replace the member.

      - alert: QuorateQuotaNearlyFull
        expr: etcd_mvcc_db_total_size_in_bytes{job=~".*(etcd|quorate).*"} / (etcd_server_quota_backend_bytes{job=~".*(etcd|quorate).*"} > 0) > 0.8
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its quota."
          description: Shorten --auto-compaction-retention or raise --quota-backend-bytes.

      - alert: QuorateDiskNearlyFull
        # Once for a member, since log and store usually share a disk. Lower it for disks of a few GiB.
        expr: min without (part) (quorate_disk_free_bytes{job=~".*(etcd|quorate).*"}) < 1024 ^ 3
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "A disk of {{ $labels.instance }} has {{ $value | humanize1024 }}B left."
          description: A full disk stops all writes. Enlarge it, or delete files outside the data folder and --wal-dir.

      - alert: QuorateSlowDisk
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(etcd_disk_wal_fsync_duration_seconds_bucket{job=~".*(etcd|quorate).*"}[5m]))) > 0.25
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Log syncs on {{ $labels.instance }} take {{ $value | humanizeDuration }}."
          description: Put --wal-dir on an SSD that nothing else writes to.

      - alert: QuorateDiskHung
        # A sync that never returns is in no histogram, and clients may notice nothing.
        expr: quorate_disk_wait_seconds{job=~".*(etcd|quorate).*"} > 30
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The {{ $labels.part }} of {{ $labels.instance }} has waited {{ $value | humanizeDuration }} for its disk."
          description: Unless a long defragmentation runs, mend the disk or replace the member.

      - alert: QuorateSlowRequests
        expr: rate(quorate_slow_requests_total{job=~".*(etcd|quorate).*"}[5m]) > 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Requests to {{ $labels.instance }} are slow in the step {{ $labels.step }}."
          description: Follow the hint in the "slow request" lines of its log.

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

      - alert: QuorateHeapNearlyFull
        expr: quorate_heap_used_bytes{job=~".*(etcd|quorate).*"} / quorate_heap_limit_bytes{job=~".*(etcd|quorate).*"} > 0.85
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} is about to run out of heap."
          description: Look for clients that leak watches or leases, or raise --max-old-space-size in NODE_OPTIONS.

      - alert: QuorateDescriptorsNearlyExhausted
        expr: process_open_fds{job=~".*(etcd|quorate).*"} / process_max_fds{job=~".*(etcd|quorate).*"} > 0.8
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is running out of file descriptors."
          description: Look for clients that leak connections, or raise the limit on open files.

      - alert: QuorateClockSkew
        expr: abs(quorate_peer_clock_offset_seconds{job=~".*(etcd|quorate).*"}) > 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The clocks of {{ $labels.instance }} and member {{ $labels.To }} differ."
          description: Run NTP on every member.

      - alert: QuorateEvenVoters
        expr: max by (job) (quorate_cluster_members{job=~".*(etcd|quorate).*", role="voter"}) % 2 == 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }} has an even number of voters."
          description: Add or remove one. The last voter adds no fault tolerance.

      - alert: QuorateCertificateExpiring
        expr: quorate_tls_expiry_timestamp_seconds{job=~".*(etcd|quorate).*"} - time() < 14 * 86400
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "A {{ $labels.scope }} certificate of {{ $labels.instance }} expires within 14 days."
          description: Replace the file. It is reloaded without a restart.

      - alert: QuorateCertificateReloadFailed
        expr: quorate_tls_last_reload_successful{job=~".*(etcd|quorate).*"} == 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} cannot use a changed {{ $labels.scope }} TLS file."
          description: Repair the file before the next restart. The log says what is wrong.

      - alert: QuorateBackupBehind
        expr: quorate_backup_lag_seconds{job=~".*(etcd|quorate).*"} > 60 or quorate_backup_has_snapshot{job=~".*(etcd|quorate).*"} == 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "The backup of {{ $labels.instance }} is not up to date."
          description: Check the target of --backup-to. The log says what failed.

      - alert: QuorateBackupFailing
        expr: increase(quorate_backup_failures_total{job=~".*(etcd|quorate).*"}[10m]) > 0
        # Long enough that a few requests which succeed when repeated do not fire it.
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "A step of the backup of {{ $labels.instance }} keeps failing."
          description: Snapshots or retention may be stuck although the log is shipped. The log says what failed.

      - alert: QuorateBackupLostFiles
        expr: time() - (quorate_backup_last_loss_timestamp_seconds{job=~".*(etcd|quorate).*"} > 0) < 3600
        labels:
          severity: warning
        annotations:
          summary: "The storage has lost files of the backup of {{ $labels.instance }}."
          description: The member takes a new snapshot, but earlier points may be gone. Check that the storage is mounted, and that nothing else deletes there.
