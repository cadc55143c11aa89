# Alert rules for Prometheus. See `README.md` beside this file, and docs/operate/drills.md.
#
# A rule speaks of what somebody has to know or do now. Each links to the page that says what.
groups:
  - name: banyan
    rules:
      # The active conditions, each with the severity that its node gives it. Nodes of releases
      # before 0.4 give none.
      - record: banyan:health_condition:active
        expr: |
          (banyan_health_condition == 1) * ignoring(blocks, severity) group_left(severity) banyan_health_alert
            or ignoring(severity) banyan_health_condition == 1

      - alert: BanyanNodeDown
        expr: up{job="banyan"} == 0
        for: 5s
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.node }} does not answer"
          runbook: docs/runbooks/node-down.md

      - alert: BanyanSiteDown
        expr: sum by (site) (up{job="banyan",site_role!="province"}) == 0
        for: 5s
        labels: { severity: critical }
        annotations:
          summary: "no node of {{ $labels.site }} answers"
          runbook: docs/runbooks/site-down.md

      # Some province is usually offline, and the others do not depend on it.
      - alert: BanyanSiteDown
        expr: sum by (site) (up{job="banyan",site_role="province"}) == 0
        for: 5s
        labels: { severity: warning }
        annotations:
          summary: "no node of {{ $labels.site }} answers"
          runbook: docs/runbooks/site-down.md

      # A node that hears no leader whom a majority follows cannot say that its state is fresh. Cut off, or without a majority: the same to its readers.
      - alert: BanyanCutOff
        # BanyanStalenessUnknown covers +Inf, which is normal for a moment after a start.
        # One that has not applied all that it knows is not cut off but slow.
        expr: banyan_staleness_seconds > 5 and banyan_staleness_seconds < +Inf and banyan_raft_committed_index == banyan_applied_index
        for: 2s
        labels: { severity: critical }
        annotations:
          summary: "answers of {{ $labels.node }} grow old: it hears no leader that a majority follows"
          runbook: docs/runbooks/partition.md

      - alert: BanyanStalenessUnknown
        expr: banyan_staleness_seconds == +Inf
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.node }} has started, and no leader has confirmed its state since"
          runbook: docs/runbooks/partition.md

      - alert: BanyanNotReady
        expr: banyan:health_condition:active{blocks="readiness",condition!="certificate_expired"}
        for: 30s
        labels: { severity: '{{ or $labels.severity "critical" }}' }
        annotations:
          summary: "{{ $labels.node }} is not ready: {{ $labels.condition }}"
          runbook: docs/operate/operations.md#health

      - alert: BanyanWritesRefused
        expr: banyan:health_condition:active{blocks="writes",condition!="no_quorum"}
        for: 30s
        labels: { severity: '{{ or $labels.severity "critical" }}' }
        annotations:
          summary: "{{ $labels.node }} refuses writes: {{ $labels.condition }}"
          runbook: docs/operate/operations.md#health

      - alert: BanyanReplicasDiffer
        expr: max by (condition) (banyan_health_condition{condition=~"replicas_differ|member_diverged"}) == 1
        labels: { severity: critical }
        annotations:
          summary: "the replicas do not agree: {{ $labels.condition }}"
          runbook: docs/runbooks/damage.md

      - alert: BanyanJobFailing
        expr: banyan_job_failing == 1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "the job {{ $labels.name }} keeps failing on {{ $labels.node }}"
          runbook: docs/operate/jobs.md

      - alert: BanyanDegraded
        expr: banyan:health_condition:active{blocks="nothing",condition!~"certificate_expiring|clock_wrong|outbox_delayed|job_failing|drill_failed|drill_overdue"}
        for: 1m
        labels: { severity: '{{ or $labels.severity "warning" }}' }
        annotations:
          summary: "{{ $labels.node }} reports {{ $labels.condition }}"
          runbook: docs/operate/operations.md#health

      - alert: BanyanSurvivalAtRisk
        expr: banyan_loss_stops{promised="true"} > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "losing {{ $labels.lost }} would stop {{ $labels.service }} ({{ $labels.certainty }}); `banyan cluster check` names the cause"
          runbook: docs/operate/health.md

      # Only the leader reports these, so the rules ignore which node that is.
      - alert: BanyanDrillFailed
        expr: max(banyan_health_condition{condition="drill_failed"}) == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "a drill failed or did not finish; `banyan drill status` names it"
          runbook: docs/operate/drills.md

      - alert: BanyanDrillOverdue
        expr: max by (scenario) (banyan_drill_due_timestamp_seconds) < time()
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "the drill {{ $labels.scenario }} is overdue"
          runbook: docs/operate/drills.md

      - alert: BanyanDiskFilling
        expr: banyan_disk_available_bytes < 2 * banyan_disk_reserve_bytes
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.node }} has {{ $value | humanize1024 }}B of disk space left"
          runbook: docs/runbooks/disk-full.md

      - alert: BanyanCertificateExpiring
        expr: (banyan_certificate_expiry_timestamp_seconds - time() >= 0) < 30 * 86400
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "the {{ $labels.certificate }} certificate of {{ $labels.node }} expires in {{ $value | humanizeDuration }}"
          runbook: docs/operate/certificates.md

      - alert: BanyanCertificateExpired
        expr: banyan_certificate_expiry_timestamp_seconds < time()
        for: 5s
        labels: { severity: critical }
        annotations:
          summary: "the {{ $labels.certificate }} certificate of {{ $labels.node }} has expired"
          runbook: docs/operate/certificates.md

      # The leader on the lost side of a partition, or the only one of a cluster without a majority: what is written there is not acknowledged.
      - alert: BanyanLeaderAlone
        expr: banyan_quorum_age_seconds > 3
        for: 2s
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.node }} leads, and no majority has answered it for {{ $value | humanizeDuration }}"
          runbook: docs/runbooks/partition.md

      - alert: BanyanLeadershipMoved
        expr: max(changes(banyan_raft_term[1m])) > 0
        labels: { severity: info }
        annotations:
          summary: "another node leads, or the same one again"
          runbook: docs/runbooks/leader-transfer.md

      - alert: BanyanNodesRestarted
        expr: sum(resets(banyan_uptime_seconds[5m])) >= 5
        labels: { severity: info }
        annotations:
          summary: "{{ $value }} restarts of nodes within five minutes: a roll-out, or crashes"
          runbook: docs/runbooks/rolling-restart.md

      - alert: BanyanDiskSlow
        expr: |
          rate(banyan_log_sync_seconds_total[45s])
            / rate(banyan_log_syncs_total[45s]) > 0.1
        for: 5s
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.node }} needs more than 100 ms to sync its log"
          runbook: docs/runbooks/slow-disk.md

      - alert: BanyanApplyBehind
        expr: banyan_staleness_seconds > 5 and banyan_staleness_seconds < +Inf and banyan_raft_committed_index > banyan_applied_index
        for: 15s
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.node }} applies more slowly than others write: its answers are {{ $value | humanizeDuration }} old"
          runbook: docs/runbooks/slow-disk.md

      # A node flushes what it has applied after 30 s at the latest. One that was restarted begins to count anew.
      - alert: BanyanStateNotFlushed
        expr: |
          banyan_applied_index offset 1m
            > banyan_state_durable_index
        for: 45s
        labels: { severity: warning }
        annotations:
          summary: "what {{ $labels.node }} applied a minute ago is in memory alone: its disk hardly finishes anything"
          runbook: docs/runbooks/slow-disk.md

      # The budgets follow from `[snapshots]` in the node's configuration. RocksDB keeps memtables, and what it has not compacted yet, beside them.
      - alert: BanyanLogNotPurged
        expr: |
          max by (node, site) (banyan_raft_last_log_index - banyan_raft_purged_index)
              > 1.5 * max by (node, site) (banyan_log_budget_entries)
            or
          max by (node, site) (banyan_log_sst_bytes + banyan_log_memtable_bytes)
              > 2^28 + 1.5 * max by (node, site) (banyan_log_budget_bytes)
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "the log of {{ $labels.node }} is longer than its settings allow, and grows: the node takes no snapshots, or drops nothing of what they cover"
          runbook: docs/runbooks/disk-full.md

      - alert: BanyanMatcherFailing
        expr: banyan_biometric_failing > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "card files are waiting because the biometric matcher fails"
          runbook: docs/guides/biometrics.md

      - alert: BanyanMatchingSuspended
        expr: banyan_biometric_suspended > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "cards are being issued without biometric checks"
          runbook: docs/guides/biometrics.md

      - alert: BanyanCapturesSkipped
        expr: banyan_biometric_skipped_captures > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} captures are missing from duplicate searches"
          runbook: docs/guides/biometrics.md

      - alert: BanyanWebhookBacklog
        expr: banyan_webhook_backlog_seconds > 900
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "a webhook subscriber is {{ $value | humanizeDuration }} behind"
          runbook: docs/integrate/change-feed.md

      - alert: BanyanOutboxDelayed
        expr: banyan_outbox_oldest_waiting_seconds > 3600
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "a command has waited in the outbox of {{ $labels.node }} for {{ $value | humanizeDuration }}"
          runbook: docs/runbooks/province-cut-off.md

      - alert: BanyanAccessLogBacklog
        expr: banyan_access_backlog_seconds > 300
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "access records of {{ $labels.node }} have not reached two sites for {{ $value | humanizeDuration }}"
          runbook: docs/operate/access-log.md

      - alert: BanyanJournalNearBudget
        expr: |
          banyan_journal_used_bytes
            / banyan_journal_budget_bytes > 0.8
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "the journal of {{ $labels.node }} is at {{ $value | humanizePercentage }} of its budget; full, the node refuses reads of persons"
          runbook: docs/errors/BNY-0412.md

      # The series appears with the first refusal, which `increase` alone would miss.
      - alert: BanyanPinGuessing
        expr: |
          sum by (node, site) (
            increase(banyan_requests_total{code="BNY-0212"}[15m]) > 0
              or (banyan_requests_total{code="BNY-0212"} unless banyan_requests_total offset 15m)
          )
        labels: { severity: warning }
        annotations:
          summary: "an agency at {{ $labels.node }} has reached its limit of queries that find nobody"
          runbook: docs/errors/BNY-0212.md

      - alert: BanyanClockWrong
        expr: banyan_health_condition{condition="clock_wrong"} == 1
        for: 30s
        labels: { severity: warning }
        annotations:
          summary: "the clock of {{ $labels.node }} is far from the cluster's time"
          runbook: docs/runbooks/clock-jump.md

      - alert: BanyanClockOff
        expr: abs(banyan_voter_clock_offset_seconds) > 1
        for: 30s
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.node }} and voter {{ $labels.exported_node }} disagree on the time by {{ $value }} s"
          runbook: docs/operate/operations.md
