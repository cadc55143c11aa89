# Alert rules for backups. Load them beside alerts.yml.
groups:
  - name: banyan-backup
    rules:
      # Any voter can archive the log, so the best one counts. +Inf means that there is no archive.
      # The limit follows backup.interval. Nodes before 0.4.0 report none, and get 60 seconds.
      - record: banyan:backup_archive_lag_seconds:excessive
        expr: |
          min by (job) (banyan_backup_archive_lag_seconds) > 60
            unless on (job) banyan_backup_archive_lag_seconds <= banyan_backup_lag_limit_seconds

      - alert: BanyanArchiveLagging
        expr: banyan:backup_archive_lag_seconds:excessive
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "the log archive is too far behind"
          runbook: docs/operate/backup.md

      - alert: BanyanAccessRecordsNotArchived
        expr: |
          banyan_backup_access_lag_seconds > 300
            unless banyan_backup_access_lag_seconds <= banyan_backup_lag_limit_seconds
            unless on (job) banyan:backup_archive_lag_seconds:excessive
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.node }} does not archive its access records"
          runbook: docs/operate/backup.md

      # The nodes compare the age with backup.max_age. +Inf means that no backup is restorable.
      - alert: BanyanBackupStale
        expr: |
          max by (job) (banyan_health_condition{condition="backup_stale"}) == 1
            or min by (job) (banyan_backup_age_seconds) == +Inf
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "there is no recent restorable backup"
          runbook: docs/operate/backup.md
