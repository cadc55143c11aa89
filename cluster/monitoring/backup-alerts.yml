# Alert rules for backups. Load them beside alerts.yml.
groups:
  - name: banyan-backup
    rules:
      # Any voter can archive the log, so the best one counts. +Inf means that there is no archive.
      - alert: BanyanArchiveLagging
        expr: min by (job) (banyan_backup_archive_lag_seconds) > 60
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "the log archive is more than 60 seconds behind"
          runbook: docs/backup.md

      - alert: BanyanAccessRecordsNotArchived
        expr: banyan_backup_access_lag_seconds > 300 unless on (job) min by (job) (banyan_backup_archive_lag_seconds) > 60
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.node }} does not archive its access records"
          runbook: docs/backup.md

      # The nodes compare the age with backup.max_age. +Inf means that no backup is restorable.
      - alert: BanyanBackupStale
        expr: |
          max by (job) (banyan_health_condition{condition="backup_stale"}) == 1
            or min by (job) (banyan_backup_age_seconds) == +Inf
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "there is no recent restorable backup"
          runbook: docs/backup.md
