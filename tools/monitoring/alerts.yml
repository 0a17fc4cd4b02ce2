# Prometheus alert rules for Meridian. They expect a scrape job named "meridian" with an interval
# of at most 15 s (see prometheus.yml). SHOW PROBLEMS and the console use the same names and
# thresholds. Each "runbook" is a section of the manual.
groups:
  - name: meridian
    rules:
      - alert: MeridianNodeDown
        expr: up{job="meridian"} == 0 or meridian_nodes_unreachable > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "A node is down, or {{ $labels.instance }} cannot reach one"
          runbook: docs/operations/alerts.md#meridiannodedown

      - alert: MeridianNodeStalled
        expr: meridian_healthy == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} makes no progress"
          runbook: docs/operations/alerts.md#meridiannodestalled

      - alert: MeridianMajorityLost
        expr: meridian_replicas_without_quorum > 0
        labels: {severity: critical}
        annotations:
          summary: "Tablets on {{ $labels.instance }} have no majority"
          runbook: docs/operations/alerts.md#meridianmajoritylost

      - alert: MeridianDiskFull
        expr: meridian_disk_full == 1
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} is full"
          runbook: docs/operations/alerts.md#meridiandiskfull

      - alert: MeridianClockSkew
        expr: meridian_clock_distrusted == 1
        labels: {severity: critical}
        annotations:
          summary: "Other nodes contradict the clock of {{ $labels.instance }}"
          runbook: docs/operations/alerts.md#meridianclockskew

      - alert: MeridianClockUnbounded
        expr: meridian_clock_bound_seconds < 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "The clock error of {{ $labels.instance }} is unbounded"
          runbook: docs/operations/alerts.md#meridianclockunbounded

      - alert: MeridianUnderReplicated
        expr: meridian_tablets_under_replicated > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Tablets led by {{ $labels.instance }} lack a voter"
          runbook: docs/operations/alerts.md#meridianunderreplicated

      - alert: MeridianDiskLow
        expr: meridian_disk_free_bytes / meridian_disk_size_bytes < 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Less than 10% of the disk of {{ $labels.instance }} is free"
          runbook: docs/operations/alerts.md#meridiandisklow

      - alert: MeridianDiskSlow
        expr: >-
          rate(meridian_log_sync_seconds_sum[1m]) / rate(meridian_log_sync_seconds_count[1m]) > 0.1
        for: 15s
        labels: {severity: warning}
        annotations:
          summary: "Log syncs on {{ $labels.instance }} take more than 100 ms"
          runbook: docs/operations/alerts.md#meridiandiskslow

      - alert: MeridianNodeSlow
        expr: meridian_node_slow == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is much slower than its peers"
          runbook: docs/operations/alerts.md#meridiannodeslow

      - alert: MeridianClockUncertain
        expr: meridian_clock_bound_seconds > 0.1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The clock of {{ $labels.instance }} may be off by more than 100 ms"
          runbook: docs/operations/alerts.md#meridianclockuncertain

      - alert: MeridianLockWait
        expr: meridian_lock_longest_wait_seconds > 10
        for: 15s
        labels: {severity: warning}
        annotations:
          summary: "A transaction waits for a lock on {{ $labels.instance }}"
          runbook: docs/operations/alerts.md#meridianlockwait

      - alert: MeridianHotKey
        expr: meridian_hot_key_requests_per_second > 250
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: "One key takes most of a tablet's load on {{ $labels.instance }}"
          runbook: docs/operations/alerts.md#meridianhotkey

      - alert: MeridianJobStuck
        expr: max by (job) (meridian_job_stalled_seconds) >= 15
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: "A job makes no progress"
          runbook: docs/operations/alerts.md#meridianjobstuck

      - alert: MeridianBackupLate
        expr: max by (job) (meridian_backup_schedules_late) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "A schedule has missed three backups"
          runbook: docs/operations/alerts.md#meridianbackuplate

      - alert: MeridianScrubFailed
        expr: meridian_scrub_failed == 1
        labels: {severity: warning}
        annotations:
          summary: "The last scrub failed"
          runbook: docs/operations/alerts.md#meridianscrubfailed

      - alert: MeridianCertificateExpiring
        expr: meridian_certificate_expiry_seconds < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: "A certificate of {{ $labels.instance }} expires within 14 days"
          runbook: docs/operations/alerts.md#meridiancertificateexpiring

      - alert: MeridianTabletLimit
        expr: meridian_tablets_at_limit == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Automatic splits have stopped at --max-tablets"
          runbook: docs/operations/alerts.md#meridiantabletlimit

      - alert: MeridianSqlMemoryHigh
        expr: meridian_sql_memory_bytes / meridian_sql_memory_limit_bytes > 0.9
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "SQL memory on {{ $labels.instance }} is nearly used up"
          runbook: docs/operations/alerts.md#meridiansqlmemoryhigh

      - alert: MeridianObjectiveFastBurn
        expr: max by (job) (meridian_objectives_fast_burn) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "An objective burns its error budget fast"
          runbook: docs/operations/alerts.md#meridianobjectivefastburn

      - alert: MeridianObjectiveMissed
        expr: max by (job) (meridian_objectives_missed) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "An objective has overspent its error budget"
          runbook: docs/operations/alerts.md#meridianobjectivemissed

      - alert: MeridianObjectiveSlowBurn
        expr: max by (job) (meridian_objectives_slow_burn) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "An objective has burned its error budget for days"
          runbook: docs/operations/alerts.md#meridianobjectiveslowburn

      - alert: MeridianIndexOutdated
        expr: meridian_indexes_outdated > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot write indexes of another version of ICU"
          runbook: docs/operations/alerts.md#meridianindexoutdated

      - alert: MeridianAuditFailing
        expr: meridian_audit_failing > 0 or increase(meridian_audit_records_lost_total[10m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot write its audit file"
          runbook: docs/operations/alerts.md#meridianauditfailing

      - alert: MeridianImportStopped
        expr: meridian_import_sources_stopped > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "A live import has stopped following a source"
          runbook: docs/operations/alerts.md#meridianimportstopped
