# What makes each rule of `alerts.yml` fire, and what does not, with a scrape every 15 seconds. `make alerts` runs it.
rule_files: [alerts.yml]
evaluation_interval: 15s

tests:
  - name: a calm hour, with a snapshot every ten minutes, and at its beginning a node that catches up for half a minute
    interval: 15s
    input_series:
      - { series: 'up{job="banyan",node="c-1",site="c"}', values: "1x240" }
      - { series: 'up{job="banyan",node="c-2",site="c"}', values: "1x240" }
      - { series: 'banyan_uptime_seconds{node="c-1",site="c"}', values: "100+15x240" }
      - { series: 'banyan_staleness_seconds{node="c-1",site="c"}', values: "Inf Inf Inf 0.1x237" }
      - { series: 'banyan_quorum_age_seconds{node="c-1",site="c"}', values: "0.1x240" }
      - { series: 'banyan_raft_term{node="c-1",site="c"}', values: "3x240" }
      - { series: 'banyan_log_syncs_total{node="c-1",site="c"}', values: "0+1500x240" }
      - { series: 'banyan_log_sync_seconds_total{node="c-1",site="c"}', values: "0+6x240" }
      - { series: 'banyan_log_sst_bytes{node="c-1",site="c"}', values: "2000000000x240" }
      - { series: 'banyan_log_memtable_bytes{node="c-1",site="c"}', values: "64000000x240" }
      - { series: 'banyan_journal_used_bytes{node="c-1",site="c"}', values: "0+20000x240" }
      - { series: 'banyan_journal_budget_bytes{node="c-1",site="c"}', values: "8589934592x240" }
      - { series: 'banyan_voter_clock_offset_seconds{node="c-1",site="c",exported_node="2"}', values: "0.02x240" }
      - { series: 'banyan_raft_committed_index{node="c-1",site="c"}', values: "90000x2 90000+1200x238" }
      - { series: 'banyan_applied_index{node="c-1",site="c"}', values: "1000x2 90000+1200x238" }
      - { series: 'banyan_state_durable_index{node="c-1",site="c"}', values: "1000x2 87600+1200x238" }
      - { series: 'banyan_raft_last_log_index{node="c-1",site="c"}', values: "90000x2 90000+1200x238" }
      - { series: 'banyan_raft_purged_index{node="c-1",site="c"}', values: "0x240" }
      - { series: 'banyan_log_budget_entries{node="c-1",site="c"}', values: "2050000x240" }
      - { series: 'banyan_log_budget_bytes{node="c-1",site="c"}', values: "2415919104x240" }
    promql_expr_test:
      - { expr: 'max_over_time(ALERTS{alertstate="firing"}[1h])', eval_time: 1h, exp_samples: [] }

  - name: a site goes dark, one node after the other, and so do sites that have one node
    interval: 15s
    input_series:
      - { series: 'up{job="banyan",node="c-1",site="c"}', values: "1x3 0x20" }
      - { series: 'up{job="banyan",node="c-2",site="c"}', values: "1x11 0x12" }
      - { series: 'up{job="banyan",node="q-1",site="q"}', values: "1x11 0x12" }
      - { series: 'up{job="banyan",node="p-1",site="p",site_role="province"}', values: "1x11 0x12" }
    promql_expr_test:
      - expr: 'ALERTS{alertstate="firing"}'
        eval_time: 2m
        exp_samples:
          - { labels: 'ALERTS{alertname="BanyanNodeDown",alertstate="firing",severity="warning",job="banyan",node="c-1",site="c"}', value: 1 }
      - expr: 'ALERTS{alertstate="firing",alertname="BanyanSiteDown"}'
        eval_time: 4m
        exp_samples:
          - { labels: 'ALERTS{alertname="BanyanSiteDown",alertstate="firing",severity="critical",site="c"}', value: 1 }
          - { labels: 'ALERTS{alertname="BanyanSiteDown",alertstate="firing",severity="critical",site="q"}', value: 1 }
          - { labels: 'ALERTS{alertname="BanyanSiteDown",alertstate="firing",severity="warning",site="p"}', value: 1 }

  - name: a province that is cut off, one that restarted while cut off, a leader alone, and one that follows
    interval: 15s
    input_series:
      - { series: 'banyan_staleness_seconds{node="p-1",site="p"}', values: "0.1 0.1 5+15x6" }
      - { series: 'banyan_staleness_seconds{node="q-1",site="q"}', values: "Inf Inf Inf Inf Inf Inf Inf" }
      - { series: 'banyan_raft_committed_index{node="p-1",site="p"}', values: "7x8" }
      - { series: 'banyan_applied_index{node="p-1",site="p"}', values: "7x8" }
      - { series: 'banyan_quorum_age_seconds{node="c-1",site="c"}', values: "0.1 0.1 5+15x6" }
      - { series: 'banyan_quorum_age_seconds{node="c-2",site="c"}', values: "NaN NaN NaN NaN NaN NaN NaN" }
    promql_expr_test:
      - expr: 'ALERTS{alertstate="firing"}'
        eval_time: 75s
        exp_samples:
          - { labels: 'ALERTS{alertname="BanyanCutOff",alertstate="firing",severity="critical",node="p-1",site="p"}', value: 1 }
          - { labels: 'ALERTS{alertname="BanyanStalenessUnknown",alertstate="firing",severity="critical",node="q-1",site="q"}', value: 1 }
          - { labels: 'ALERTS{alertname="BanyanLeaderAlone",alertstate="firing",severity="critical",node="c-1",site="c"}', value: 1 }

  - name: health conditions, disk space and certificates
    interval: 15s
    input_series:
      - { series: 'banyan_health_condition{condition="journal_full",blocks="readiness"}', values: "1x12" }
      - { series: 'banyan_health_condition{condition="time_unconfirmed",blocks="writes"}', values: "1x12" }
      - { series: 'banyan_health_condition{condition="member_rolled_back",blocks="nothing"}', values: "1x12" }
      - { series: 'banyan_health_condition{condition="disk_low",blocks="writes"}', values: "0x12" }
      - { series: 'banyan_disk_available_bytes{node="a"}', values: "150x12" }
      - { series: 'banyan_disk_reserve_bytes{node="a"}', values: "100x12" }
      - { series: 'banyan_disk_available_bytes{node="b"}', values: "250x12" }
      - { series: 'banyan_disk_reserve_bytes{node="b"}', values: "100x12" }
      - { series: 'banyan_certificate_expiry_timestamp_seconds{certificate="peer"}', values: "30x12" }
      - { series: 'banyan_certificate_expiry_timestamp_seconds{certificate="server"}', values: "2500000x12" }
      - { series: 'banyan_certificate_expiry_timestamp_seconds{certificate="peer-ca"}', values: "2700000x12" }
    promql_expr_test:
      - expr: 'ALERTS{alertstate="firing"}'
        eval_time: 2m
        exp_samples:
          - { labels: 'ALERTS{alertname="BanyanNotReady",alertstate="firing",severity="critical",condition="journal_full",blocks="readiness"}', value: 1 }
          - { labels: 'ALERTS{alertname="BanyanWritesRefused",alertstate="firing",severity="critical",condition="time_unconfirmed",blocks="writes"}', value: 1 }
          - { labels: 'ALERTS{alertname="BanyanDegraded",alertstate="firing",severity="warning",condition="member_rolled_back",blocks="nothing"}', value: 1 }
          - { labels: 'ALERTS{alertname="BanyanDiskFilling",alertstate="firing",severity="warning",node="a"}', value: 1 }
          - { labels: 'ALERTS{alertname="BanyanCertificateExpired",alertstate="firing",severity="critical",certificate="peer"}', value: 1 }
          - { labels: 'ALERTS{alertname="BanyanCertificateExpiring",alertstate="firing",severity="warning",certificate="server"}', value: 1 }

  - name: a node gives each condition its severity, and the leader predicts losses
    interval: 15s
    input_series:
      - { series: 'banyan_health_condition{node="c",condition="keys_differ",blocks="nothing"}', values: "1x12" }
      - { series: 'banyan_health_alert{node="c",condition="keys_differ",severity="critical"}', values: "1x12" }
      - { series: 'banyan_health_condition{node="p",condition="disk_full",blocks="readiness"}', values: "1x12" }
      - { series: 'banyan_health_alert{node="p",condition="disk_full",severity="warning"}', values: "1x12" }
      - { series: 'banyan_loss_stops{lost="c",service="writes",certainty="certain",promised="true"}', values: "1x12" }
      - { series: 'banyan_loss_stops{lost="c",service="uploads",certainty="certain",promised="false"}', values: "1x12" }
    promql_expr_test:
      - expr: 'ALERTS{alertstate="firing"}'
        eval_time: 2m
        exp_samples:
          - { labels: 'ALERTS{alertname="BanyanDegraded",alertstate="firing",severity="critical",node="c",condition="keys_differ",blocks="nothing"}', value: 1 }
          - { labels: 'ALERTS{alertname="BanyanNotReady",alertstate="firing",severity="warning",node="p",condition="disk_full",blocks="readiness"}', value: 1 }
          - { labels: 'ALERTS{alertname="BanyanSurvivalAtRisk",alertstate="firing",severity="critical",lost="c",service="writes",certainty="certain",promised="true"}', value: 1 }

  - name: a drill has failed, and one of two is overdue
    interval: 15s
    input_series:
      - { series: 'banyan_health_condition{node="c",condition="drill_failed",blocks="nothing"}', values: "1x12" }
      - { series: 'banyan_health_condition{node="c",condition="drill_overdue",blocks="nothing"}', values: "1x12" }
      - { series: 'banyan_drill_due_timestamp_seconds{node="c",scenario="site-down"}', values: "10x12" }
      - { series: 'banyan_drill_due_timestamp_seconds{node="c",scenario="node-down"}', values: "9000x12" }
    promql_expr_test:
      - expr: 'ALERTS{alertstate="firing"}'
        eval_time: 2m
        exp_samples:
          - { labels: 'ALERTS{alertname="BanyanDrillFailed",alertstate="firing",severity="warning"}', value: 1 }
          - { labels: 'ALERTS{alertname="BanyanDrillOverdue",alertstate="firing",severity="warning",scenario="site-down"}', value: 1 }

  - name: an election, and some minutes later a roll-out
    interval: 15s
    input_series:
      - { series: 'banyan_raft_term{node="c-1",site="c"}', values: "3x3 4x40" }
      - { series: 'banyan_uptime_seconds{node="a",site="c"}', values: "900+15x16 0+15x20" }
      - { series: 'banyan_uptime_seconds{node="b",site="c"}', values: "900+15x17 0+15x20" }
      - { series: 'banyan_uptime_seconds{node="c",site="c"}', values: "900+15x18 0+15x20" }
      - { series: 'banyan_uptime_seconds{node="d",site="c"}', values: "900+15x19 0+15x20" }
      - { series: 'banyan_uptime_seconds{node="e",site="c"}', values: "900+15x20 0+15x20" }
    promql_expr_test:
      - expr: 'ALERTS{alertstate="firing"}'
        eval_time: 75s
        exp_samples:
          - { labels: 'ALERTS{alertname="BanyanLeadershipMoved",alertstate="firing",severity="info"}', value: 1 }
      - expr: 'ALERTS{alertstate="firing"}'
        eval_time: 6m
        exp_samples:
          - { labels: 'ALERTS{alertname="BanyanNodesRestarted",alertstate="firing",severity="info"}', value: 1 }

  - name: a disk that needs 150 ms for each sync, a node that does not keep up, one that flushes nothing, logs that are never purged
    interval: 15s
    input_series:
      - { series: 'banyan_log_syncs_total{node="c-1",site="c"}', values: "0+50x60" }
      - { series: 'banyan_log_sync_seconds_total{node="c-1",site="c"}', values: "0+7.5x60" }
      - { series: 'banyan_raft_committed_index{node="c-2",site="c"}', values: "0+10000x60" }
      - { series: 'banyan_applied_index{node="c-2",site="c"}', values: "0+1000x60" }
      - { series: 'banyan_staleness_seconds{node="c-2",site="c"}', values: "0+13x60" }
      - { series: 'banyan_applied_index{node="c-3",site="c"}', values: "300000+1000x60" }
      - { series: 'banyan_state_durable_index{node="c-3",site="c"}', values: "5x60" }
      - { series: 'banyan_log_sst_bytes{node="c-4",site="c"}', values: "4000000000x60" }
      - { series: 'banyan_log_memtable_bytes{node="c-4",site="c"}', values: "400000000x60" }
      - { series: 'banyan_log_budget_bytes{node="c-4",site="c"}', values: "2415919104x60" }
      - { series: 'banyan_raft_last_log_index{node="c-5",site="c"}', values: "3100000x60" }
      - { series: 'banyan_raft_purged_index{node="c-5",site="c"}', values: "5000x60" }
      - { series: 'banyan_log_budget_entries{node="c-5",site="c"}', values: "2050000x60" }
    promql_expr_test:
      - expr: 'ALERTS{alertstate="firing"}'
        eval_time: 10m
        exp_samples:
          - { labels: 'ALERTS{alertname="BanyanDiskSlow",alertstate="firing",severity="warning",node="c-1",site="c"}', value: 1 }
          - { labels: 'ALERTS{alertname="BanyanApplyBehind",alertstate="firing",severity="warning",node="c-2",site="c"}', value: 1 }
          - { labels: 'ALERTS{alertname="BanyanStateNotFlushed",alertstate="firing",severity="warning",node="c-3",site="c"}', value: 1 }
          - { labels: 'ALERTS{alertname="BanyanLogNotPurged",alertstate="firing",severity="warning",node="c-4",site="c"}', value: 1 }
          - { labels: 'ALERTS{alertname="BanyanLogNotPurged",alertstate="firing",severity="warning",node="c-5",site="c"}', value: 1 }

  - name: a journal near its budget, and a clock that is 2 s behind
    interval: 15s
    input_series:
      - { series: 'banyan_journal_used_bytes{node="c-1",site="c"}', values: "90x30" }
      - { series: 'banyan_journal_budget_bytes{node="c-1",site="c"}', values: "100x30" }
      - { series: 'banyan_voter_clock_offset_seconds{node="c-1",site="c",exported_node="2"}', values: "-2x30" }
    promql_expr_test:
      - expr: 'ALERTS{alertstate="firing"}'
        eval_time: 4m
        exp_samples:
          - { labels: 'ALERTS{alertname="BanyanJournalNearBudget",alertstate="firing",severity="warning",node="c-1",site="c"}', value: 1 }
          - { labels: 'ALERTS{alertname="BanyanClockOff",alertstate="firing",severity="warning",node="c-1",site="c",exported_node="2"}', value: 1 }

  - name: a province whose clock is wrong, and one whose clock is corrected at once
    interval: 15s
    input_series:
      - { series: 'banyan_health_condition{node="p-1",site="p",condition="clock_wrong",blocks="nothing"}', values: "1x10" }
      - { series: 'banyan_health_condition{node="q-1",site="q",condition="clock_wrong",blocks="nothing"}', values: "1 0x9" }
    promql_expr_test:
      - expr: 'ALERTS{alertstate="firing"}'
        eval_time: 2m
        exp_samples:
          - { labels: 'ALERTS{alertname="BanyanClockWrong",alertstate="firing",severity="warning",node="p-1",site="p",condition="clock_wrong",blocks="nothing"}', value: 1 }

  # Killed 29 s after its last flush, as late as can be, and started again 30 s later.
  - name: a node that lost its power applies again what it had not flushed, and flushes that after half a minute
    interval: 5s
    input_series:
      - { series: 'banyan_applied_index{node="c-1",site="c"}', values: "1000+100x29 _x6 3900+100x40" }
      - { series: 'banyan_state_durable_index{node="c-1",site="c"}', values: "1000x5 1600x5 2200x5 2800x5 3400x5 _x6 3400x6 4500x5 5100x5 5700x5 6300x5 6900x10" }
    promql_expr_test:
      - { expr: 'max_over_time(ALERTS{alertstate="firing"}[6m])', eval_time: 6m, exp_samples: [] }

  - name: an agency reaches its miss limit, and again later
    interval: 1m
    input_series:
      - { series: 'banyan_requests_total{node="c-1",site="c",code="BNY-0212"}', values: "_ 1x20 2x5" }
    promql_expr_test:
      - expr: &guessing 'count(ALERTS{alertname="BanyanPinGuessing"})'
        eval_time: 2m
        exp_samples: &firing [{ labels: "{}", value: 1 }]
      - { expr: *guessing, eval_time: 20m, exp_samples: [] }
      - { expr: *guessing, eval_time: 24m, exp_samples: *firing }

  - name: a province stops shipping its access records
    interval: 1m
    input_series:
      - { series: 'banyan_access_backlog_seconds{node="p-1",site="p"}', values: "30x9 60+60x10" }
    promql_expr_test:
      - { expr: &backlog 'count(ALERTS{alertname="BanyanAccessLogBacklog",alertstate="firing"})', eval_time: 14m, exp_samples: [] }
      - { expr: *backlog, eval_time: 17m, exp_samples: [{ labels: "{}", value: 1 }] }

  - name: biometric checks fail, are suspended or skip captures
    interval: 1m
    input_series:
      - { series: 'banyan_biometric_failing{node="c-1",site="c"}', values: "0 1x15" }
      - { series: 'banyan_biometric_suspended{node="c-1",site="c"}', values: "0 1x15" }
      - { series: 'banyan_biometric_skipped_captures{node="c-1",site="c"}', values: "0 1x15" }
    promql_expr_test:
      - { expr: &matching 'count(ALERTS{alertname=~"BanyanMatcherFailing|BanyanMatchingSuspended|BanyanCapturesSkipped",alertstate="firing"})', eval_time: 9m, exp_samples: [] }
      - { expr: *matching, eval_time: 13m, exp_samples: [{ labels: "{}", value: 3 }] }

  - name: a webhook subscriber stops responding
    interval: 1m
    input_series:
      - { series: 'banyan_webhook_backlog_seconds{node="c-1",site="c"}', values: "0+60x25" }
    promql_expr_test:
      - { expr: &webhooks 'count(ALERTS{alertname="BanyanWebhookBacklog",alertstate="firing"})', eval_time: 19m, exp_samples: [] }
      - { expr: *webhooks, eval_time: 22m, exp_samples: [{ labels: "{}", value: 1 }] }

  - name: a job keeps failing, and the replicas differ
    interval: 1m
    input_series:
      - { series: 'banyan_job_failing{node="central-1",name="digest"}', values: "1x20" }
      - { series: 'banyan_job_failing{node="central-1",name="scrub"}', values: "0x20" }
      - { series: 'banyan_health_condition{node="central-1",condition="replicas_differ",blocks="nothing"}', values: "1x20" }
    alert_rule_test:
      - { eval_time: 5m, alertname: BanyanJobFailing }
      - eval_time: 16m
        alertname: BanyanJobFailing
        exp_alerts:
          - exp_labels: { severity: warning, node: central-1, name: digest }
            exp_annotations: { summary: the job digest keeps failing on central-1, runbook: docs/operate/jobs.md }
      - eval_time: 5m
        alertname: BanyanReplicasDiffer
        exp_alerts:
          - exp_labels: { severity: critical, condition: replicas_differ }
            exp_annotations: { summary: "the replicas do not agree: replicas_differ", runbook: docs/runbooks/damage.md }

  - name: an outbox waits for 80 minutes and drains
    interval: 1m
    input_series:
      - { series: 'banyan_outbox_oldest_waiting_seconds{node="p-1"}', values: "0+60x80 0x5" }
      - { series: 'banyan_health_condition{node="p-1",condition="outbox_delayed",blocks="nothing"}', values: "0x60 1x19 0x5" }
    alert_rule_test:
      - { eval_time: 64m, alertname: BanyanOutboxDelayed }
      - eval_time: 70m
        alertname: BanyanOutboxDelayed
        exp_alerts:
          - exp_labels: { severity: warning, node: p-1 }
            exp_annotations: { summary: a command has waited in the outbox of p-1 for 1h 10m 0s, runbook: docs/runbooks/province-cut-off.md }
      - { eval_time: 70m, alertname: BanyanDegraded }
      - { eval_time: 82m, alertname: BanyanOutboxDelayed }
