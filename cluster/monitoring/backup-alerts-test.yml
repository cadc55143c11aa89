# Tests of backup-alerts.yml, run by `make alerts`.
rule_files: [backup-alerts.yml]
evaluation_interval: 30s
tests:
  - name: a learner does not archive, and later the repository fails
    interval: 1m
    input_series:
      - { series: 'banyan_backup_archive_lag_seconds{job="banyan",node="voter"}', values: "5 5 5 65 125 5" }
      - { series: 'banyan_backup_archive_lag_seconds{job="banyan",node="learner"}', values: "+Inf +Inf" }
      - { series: 'banyan_backup_access_lag_seconds{job="banyan",node="voter"}', values: "5x5" }
      - { series: 'banyan_backup_access_lag_seconds{job="banyan",node="learner"}', values: "400+60x5" }
    alert_rule_test:
      - { eval_time: 2m, alertname: BanyanArchiveLagging }
      - eval_time: 2m
        alertname: BanyanAccessRecordsNotArchived
        exp_alerts:
          - exp_labels: { severity: warning, job: banyan, node: learner }
            exp_annotations: { summary: learner does not archive its access records, runbook: docs/operate/backup.md }
      - &lagging
        eval_time: 4m
        alertname: BanyanArchiveLagging
        exp_alerts:
          - exp_labels: { severity: critical, job: banyan }
            exp_annotations: { summary: the log archive is too far behind, runbook: docs/operate/backup.md }
      - { eval_time: 4m, alertname: BanyanAccessRecordsNotArchived }
      - { eval_time: 5m, alertname: BanyanArchiveLagging }

  - name: an hourly archive is within its limit, and then past it
    interval: 1m
    input_series:
      - { series: 'banyan_backup_lag_limit_seconds{job="banyan",node="voter"}', values: "43200x4" }
      - { series: 'banyan_backup_archive_lag_seconds{job="banyan",node="voter"}', values: "43050+60x4" }
      - { series: 'banyan_backup_access_lag_seconds{job="banyan",node="voter"}', values: "3000+60x4" }
    alert_rule_test:
      - { eval_time: 2m, alertname: BanyanArchiveLagging }
      - { eval_time: 2m, alertname: BanyanAccessRecordsNotArchived }
      - *lagging

  - name: no backup was ever taken
    interval: 1m
    input_series:
      - { series: 'banyan_backup_archive_lag_seconds{job="banyan",node="voter"}', values: "+Inf +Inf" }
    alert_rule_test: [*lagging]

  - name: a learner knows no backup
    interval: 5m
    input_series:
      - { series: 'banyan_backup_age_seconds{job="banyan",node="voter"}', values: "600 900 1200" }
      - { series: 'banyan_backup_age_seconds{job="banyan",node="learner"}', values: "+Inf +Inf +Inf" }
    alert_rule_test:
      - { eval_time: 12m, alertname: BanyanBackupStale }

  - name: a weekly backup is within its max_age, and then past it
    interval: 1m
    input_series:
      - { series: 'banyan_backup_age_seconds{job="banyan",node="voter"}', values: "600000+60x30" }
      - { series: 'banyan_health_condition{job="banyan",node="voter",condition="backup_stale"}', values: "0x12 1x17" }
    alert_rule_test:
      - { eval_time: 12m, alertname: BanyanBackupStale }
      - &stale
        eval_time: 24m
        alertname: BanyanBackupStale
        exp_alerts:
          - exp_labels: { severity: critical, job: banyan }
            exp_annotations: { summary: there is no recent restorable backup, runbook: docs/operate/backup.md }

  - name: no backup is restorable
    interval: 4m
    input_series:
      - { series: 'banyan_backup_age_seconds{job="banyan",node="voter"}', values: "+Inf +Inf +Inf +Inf +Inf +Inf +Inf" }
    alert_rule_test: [*stale]
