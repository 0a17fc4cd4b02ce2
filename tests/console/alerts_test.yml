# For `promtool test rules`: each alert fires for the instance beyond its threshold ("bad"), and not
# for the one just within it ("good").
rule_files:
  - ../../tools/monitoring/alerts.yml
evaluation_interval: 15s
tests:
  - interval: 15s
    input_series:
      - {series: 'meridian_nodes_unreachable{instance="good"}', values: 0+0x40}
      - {series: 'meridian_nodes_unreachable{instance="bad"}', values: 1+0x40}
    alert_rule_test:
      - eval_time: 8m
        alertname: MeridianNodeDown
        exp_alerts:
          - exp_labels: {severity: critical, instance: bad}
            exp_annotations:
              summary: "A node is down, or bad cannot reach one"
              runbook: docs/operations/alerts.md#meridiannodedown

  - interval: 15s
    input_series:
      - {series: 'meridian_healthy{instance="good"}', values: 1+0x40}
      - {series: 'meridian_healthy{instance="bad"}', values: 0+0x40}
    alert_rule_test:
      - eval_time: 8m
        alertname: MeridianNodeStalled
        exp_alerts:
          - exp_labels: {severity: critical, instance: bad}
            exp_annotations:
              summary: "bad makes no progress"
              runbook: docs/operations/alerts.md#meridiannodestalled

  - interval: 15s
    input_series:
      - {series: 'meridian_replicas_without_quorum{instance="good"}', values: 0+0x40}
      - {series: 'meridian_replicas_without_quorum{instance="bad"}', values: 3+0x40}
    alert_rule_test:
      - eval_time: 8m
        alertname: MeridianMajorityLost
        exp_alerts:
          - exp_labels: {severity: critical, instance: bad}
            exp_annotations:
              summary: "Tablets on bad have no majority"
              runbook: docs/operations/alerts.md#meridianmajoritylost

  - interval: 15s
    input_series:
      - {series: 'meridian_disk_full{instance="good"}', values: 0+0x40}
      - {series: 'meridian_disk_full{instance="bad"}', values: 1+0x40}
    alert_rule_test:
      - eval_time: 8m
        alertname: MeridianDiskFull
        exp_alerts:
          - exp_labels: {severity: critical, instance: bad}
            exp_annotations:
              summary: "The disk of bad is full"
              runbook: docs/operations/alerts.md#meridiandiskfull

  - interval: 15s
    input_series:
      - {series: 'meridian_clock_distrusted{instance="good"}', values: 0+0x40}
      - {series: 'meridian_clock_distrusted{instance="bad"}', values: 1+0x40}
    alert_rule_test:
      - eval_time: 8m
        alertname: MeridianClockSkew
        exp_alerts:
          - exp_labels: {severity: critical, instance: bad}
            exp_annotations:
              summary: "Other nodes contradict the clock of bad"
              runbook: docs/operations/alerts.md#meridianclockskew

  - interval: 15s
    input_series:
      - {series: 'meridian_clock_bound_seconds{instance="good"}', values: 0.001+0x40}
      - {series: 'meridian_clock_bound_seconds{instance="bad"}', values: -1+0x40}
    alert_rule_test:
      - eval_time: 8m
        alertname: MeridianClockUnbounded
        exp_alerts:
          - exp_labels: {severity: critical, instance: bad}
            exp_annotations:
              summary: "The clock error of bad is unbounded"
              runbook: docs/operations/alerts.md#meridianclockunbounded

  - interval: 15s
    input_series:
      - {series: 'meridian_tablets_under_replicated{instance="good"}', values: 0+0x40}
      - {series: 'meridian_tablets_under_replicated{instance="bad"}', values: 2+0x40}
    alert_rule_test:
      - eval_time: 8m
        alertname: MeridianUnderReplicated
        exp_alerts:
          - exp_labels: {severity: warning, instance: bad}
            exp_annotations:
              summary: "Tablets led by bad lack a voter"
              runbook: docs/operations/alerts.md#meridianunderreplicated

  - interval: 15s
    input_series:
      - {series: 'meridian_disk_free_bytes{instance="good"}', values: 11+0x40}
      - {series: 'meridian_disk_free_bytes{instance="bad"}', values: 9+0x40}
      - {series: 'meridian_disk_size_bytes{instance="good"}', values: 100+0x40}
      - {series: 'meridian_disk_size_bytes{instance="bad"}', values: 100+0x40}
    alert_rule_test:
      - eval_time: 8m
        alertname: MeridianDiskLow
        exp_alerts:
          - exp_labels: {severity: warning, instance: bad}
            exp_annotations:
              summary: "Less than 10% of the disk of bad is free"
              runbook: docs/operations/alerts.md#meridiandisklow

  - interval: 15s
    input_series:
      - {series: 'meridian_log_sync_seconds_sum{instance="good"}', values: 0+0.5x40}
      - {series: 'meridian_log_sync_seconds_sum{instance="bad"}', values: 0+2x40}
      - {series: 'meridian_log_sync_seconds_count{instance="good"}', values: 0+10x40}
      - {series: 'meridian_log_sync_seconds_count{instance="bad"}', values: 0+10x40}
    alert_rule_test:
      - eval_time: 8m
        alertname: MeridianDiskSlow
        exp_alerts:
          - exp_labels: {severity: warning, instance: bad}
            exp_annotations:
              summary: "Log syncs on bad take more than 100 ms"
              runbook: docs/operations/alerts.md#meridiandiskslow

  - interval: 15s
    input_series:
      - {series: 'meridian_node_slow{instance="good"}', values: 0+0x40}
      - {series: 'meridian_node_slow{instance="bad"}', values: 1+0x40}
    alert_rule_test:
      - eval_time: 8m
        alertname: MeridianNodeSlow
        exp_alerts:
          - exp_labels: {severity: warning, instance: bad}
            exp_annotations:
              summary: "bad is much slower than its peers"
              runbook: docs/operations/alerts.md#meridiannodeslow

  - interval: 15s
    input_series:
      - {series: 'meridian_clock_bound_seconds{instance="good"}', values: 0.05+0x40}
      - {series: 'meridian_clock_bound_seconds{instance="bad"}', values: 0.2+0x40}
    alert_rule_test:
      - eval_time: 8m
        alertname: MeridianClockUncertain
        exp_alerts:
          - exp_labels: {severity: warning, instance: bad}
            exp_annotations:
              summary: "The clock of bad may be off by more than 100 ms"
              runbook: docs/operations/alerts.md#meridianclockuncertain

  - interval: 15s
    input_series:
      - {series: 'meridian_lock_longest_wait_seconds{instance="good"}', values: 9+0x40}
      - {series: 'meridian_lock_longest_wait_seconds{instance="bad"}', values: 11+0x40}
    alert_rule_test:
      - eval_time: 8m
        alertname: MeridianLockWait
        exp_alerts:
          - exp_labels: {severity: warning, instance: bad}
            exp_annotations:
              summary: "A transaction waits for a lock on bad"
              runbook: docs/operations/alerts.md#meridianlockwait

  - interval: 15s
    input_series:
      - {series: 'meridian_hot_key_requests_per_second{instance="good"}', values: 200+0x40}
      - {series: 'meridian_hot_key_requests_per_second{instance="bad"}', values: 300+0x40}
    alert_rule_test:
      - eval_time: 8m
        alertname: MeridianHotKey
        exp_alerts:
          - exp_labels: {severity: warning, instance: bad}
            exp_annotations:
              summary: "One key takes most of a tablet's load on bad"
              runbook: docs/operations/alerts.md#meridianhotkey

  - interval: 15s
    input_series:
      - {series: 'meridian_job_stalled_seconds{job="good"}', values: 10+0x40}
      - {series: 'meridian_job_stalled_seconds{job="bad"}', values: 20+0x40}
    alert_rule_test:
      - eval_time: 8m
        alertname: MeridianJobStuck
        exp_alerts:
          - exp_labels: {severity: warning, job: bad}
            exp_annotations:
              summary: "A job makes no progress"
              runbook: docs/operations/alerts.md#meridianjobstuck

  - interval: 15s
    input_series:
      - {series: 'meridian_backup_schedules_late{job="good"}', values: 0+0x40}
      - {series: 'meridian_backup_schedules_late{job="bad"}', values: 1+0x40}
    alert_rule_test:
      - eval_time: 8m
        alertname: MeridianBackupLate
        exp_alerts:
          - exp_labels: {severity: warning, job: bad}
            exp_annotations:
              summary: "A schedule has missed three backups"
              runbook: docs/operations/alerts.md#meridianbackuplate

  - interval: 15s
    input_series:
      - {series: 'meridian_scrub_failed{instance="good"}', values: 0+0x40}
      - {series: 'meridian_scrub_failed{instance="bad"}', values: 1+0x40}
    alert_rule_test:
      - eval_time: 8m
        alertname: MeridianScrubFailed
        exp_alerts:
          - exp_labels: {severity: warning, instance: bad}
            exp_annotations:
              summary: "The last scrub failed"
              runbook: docs/operations/alerts.md#meridianscrubfailed

  - interval: 15s
    input_series:
      - {series: 'meridian_certificate_expiry_seconds{instance="good"}', values: 1300000+0x40}
      - {series: 'meridian_certificate_expiry_seconds{instance="bad"}', values: 1200000+0x40}
    alert_rule_test:
      - eval_time: 8m
        alertname: MeridianCertificateExpiring
        exp_alerts:
          - exp_labels: {severity: warning, instance: bad}
            exp_annotations:
              summary: "A certificate of bad expires within 14 days"
              runbook: docs/operations/alerts.md#meridiancertificateexpiring

  - interval: 15s
    input_series:
      - {series: 'meridian_tablets_at_limit{instance="good"}', values: 0+0x40}
      - {series: 'meridian_tablets_at_limit{instance="bad"}', values: 1+0x40}
    alert_rule_test:
      - eval_time: 8m
        alertname: MeridianTabletLimit
        exp_alerts:
          - exp_labels: {severity: warning, instance: bad}
            exp_annotations:
              summary: "Automatic splits have stopped at --max-tablets"
              runbook: docs/operations/alerts.md#meridiantabletlimit

  - interval: 15s
    input_series:
      - {series: 'meridian_sql_memory_bytes{instance="good"}', values: 89+0x40}
      - {series: 'meridian_sql_memory_bytes{instance="bad"}', values: 91+0x40}
      - {series: 'meridian_sql_memory_limit_bytes{instance="good"}', values: 100+0x40}
      - {series: 'meridian_sql_memory_limit_bytes{instance="bad"}', values: 100+0x40}
    alert_rule_test:
      - eval_time: 8m
        alertname: MeridianSqlMemoryHigh
        exp_alerts:
          - exp_labels: {severity: warning, instance: bad}
            exp_annotations:
              summary: "SQL memory on bad is nearly used up"
              runbook: docs/operations/alerts.md#meridiansqlmemoryhigh

  - interval: 15s
    input_series:
      - {series: 'meridian_objectives_fast_burn{job="good",instance="a"}', values: 0+0x40}
      - {series: 'meridian_objectives_fast_burn{job="bad",instance="a"}', values: 1+0x40}
      - {series: 'meridian_objectives_fast_burn{job="bad",instance="b"}', values: 1+0x40}
    alert_rule_test:
      - eval_time: 6m
        alertname: MeridianObjectiveFastBurn
        exp_alerts:
          - exp_labels: {severity: critical, job: bad}
            exp_annotations:
              summary: "An objective burns its error budget fast"
              runbook: docs/operations/alerts.md#meridianobjectivefastburn

  - interval: 15s
    input_series:
      - {series: 'meridian_objectives_missed{job="good",instance="a"}', values: 0+0x40}
      - {series: 'meridian_objectives_missed{job="bad",instance="a"}', values: 1+0x40}
      - {series: 'meridian_objectives_missed{job="bad",instance="b"}', values: 1+0x40}
    alert_rule_test:
      - eval_time: 6m
        alertname: MeridianObjectiveMissed
        exp_alerts:
          - exp_labels: {severity: warning, job: bad}
            exp_annotations:
              summary: "An objective has overspent its error budget"
              runbook: docs/operations/alerts.md#meridianobjectivemissed

  - interval: 15s
    input_series:
      - {series: 'meridian_objectives_slow_burn{job="good",instance="a"}', values: 0+0x40}
      - {series: 'meridian_objectives_slow_burn{job="bad",instance="a"}', values: 1+0x40}
      - {series: 'meridian_objectives_slow_burn{job="bad",instance="b"}', values: 1+0x40}
    alert_rule_test:
      - eval_time: 6m
        alertname: MeridianObjectiveSlowBurn
        exp_alerts:
          - exp_labels: {severity: warning, job: bad}
            exp_annotations:
              summary: "An objective has burned its error budget for days"
              runbook: docs/operations/alerts.md#meridianobjectiveslowburn

  - interval: 15s
    input_series:
      - {series: 'meridian_indexes_outdated{instance="good"}', values: 0+0x40}
      - {series: 'meridian_indexes_outdated{instance="bad"}', values: 2+0x40}
    alert_rule_test:
      - eval_time: 3m
        alertname: MeridianIndexOutdated
        exp_alerts:
          - exp_labels: {severity: critical, instance: bad}
            exp_annotations:
              summary: "bad cannot write indexes of another version of ICU"
              runbook: docs/operations/alerts.md#meridianindexoutdated

  - interval: 15s
    input_series:
      - {series: 'meridian_audit_failing{instance="good"}', values: 0+0x40}
      - {series: 'meridian_audit_failing{instance="bad"}', values: 1+0x40}
      - {series: 'meridian_audit_records_lost_total{instance="good"}', values: 3+0x40}
      - {series: 'meridian_audit_records_lost_total{instance="briefly"}', values: 0 0 0 2+0x37}
    alert_rule_test:
      - eval_time: 3m
        alertname: MeridianAuditFailing
        exp_alerts:
          - exp_labels: {severity: critical, instance: bad}
            exp_annotations:
              summary: "bad cannot write its audit file"
              runbook: docs/operations/alerts.md#meridianauditfailing
          - exp_labels: {severity: critical, instance: briefly}
            exp_annotations:
              summary: "briefly cannot write its audit file"
              runbook: docs/operations/alerts.md#meridianauditfailing

  - interval: 15s
    input_series:
      - {series: 'meridian_import_sources_stopped{instance="good"}', values: 0+0x40}
      - {series: 'meridian_import_sources_stopped{instance="bad"}', values: 1+0x40}
    alert_rule_test:
      - eval_time: 3m
        alertname: MeridianImportStopped
        exp_alerts:
          - exp_labels: {severity: warning, instance: bad}
            exp_annotations:
              summary: "A live import has stopped following a source"
              runbook: docs/operations/alerts.md#meridianimportstopped
