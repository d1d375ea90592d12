# promtool test rules rules.test.yml: each rule fires on the fault it names, and resolves afterwards.
rule_files: [rules.yml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - { series: 'kube_pod_status_phase{namespace="n",pod="db-0",phase="Pending"}', values: "1x7 0x10" }
      - { series: 'kube_persistentvolumeclaim_status_phase{namespace="n",persistentvolumeclaim="c",phase="Pending"}', values: "1x7 0x10" }
      - { series: 'kubelet_volume_stats_available_bytes{namespace="n",persistentvolumeclaim="c"}', values: "10x7 90x10" }
      - { series: 'kubelet_volume_stats_capacity_bytes{namespace="n",persistentvolumeclaim="c"}', values: "100x17" }
      - { series: 'kube_pod_container_status_restarts_total{namespace="n",pod="db-0",container="db"}', values: "0 0 1x20" }
      - { series: 'kube_pod_container_status_restarts_total{namespace="n",pod="web-x",container="web"}', values: "0 0 1x20" }
      - { series: 'kube_pod_owner{namespace="n",pod="db-0",owner_kind="StatefulSet"}', values: "1x30" }
      - { series: 'ledger_store_replication_lag_entries{namespace="n",pod="db-1"}', values: "500x7 0x10" }
    alert_rule_test:
      - { eval_time: 4m, alertname: PodPending, exp_alerts: [] }
      - eval_time: 6m
        alertname: PodPending
        exp_alerts:
          - exp_labels: { severity: warning, namespace: n, pod: db-0, phase: Pending }
            exp_annotations:
              runbook_url: "docs/alerts.md#podpending"
              summary: Pod n/db-0 has been Pending for 5 minutes
              description: perdure why pod/db-0 -n n
      - { eval_time: 10m, alertname: PodPending, exp_alerts: [] }
      - eval_time: 6m
        alertname: ClaimUnbound
        exp_alerts:
          - exp_labels: { severity: warning, namespace: n, persistentvolumeclaim: c, phase: Pending }
            exp_annotations: { summary: Claim n/c has no volume, description: perdure why pvc/c -n n, runbook_url: "docs/alerts.md#claimunbound" }
      - { eval_time: 10m, alertname: ClaimUnbound, exp_alerts: [] }
      - eval_time: 6m
        alertname: VolumeFilling
        exp_alerts:
          - exp_labels: { severity: warning, namespace: n, persistentvolumeclaim: c }
            exp_annotations: { summary: The volume of claim n/c is 90% full, runbook_url: "docs/alerts.md#volumefilling" }
      - { eval_time: 10m, alertname: VolumeFilling, exp_alerts: [] }
      - eval_time: 6m
        alertname: MemberRestarted
        exp_alerts:
          - exp_labels: { severity: warning, namespace: n, pod: db-0, container: db }
            exp_annotations:
              runbook_url: "docs/alerts.md#memberrestarted"
              summary: db of member n/db-0 restarted
              description: kubectl -n n logs db-0 -c db --previous
      - { eval_time: 14m, alertname: MemberRestarted, exp_alerts: [] }
      - eval_time: 6m
        alertname: ReplicationLag
        exp_alerts:
          - exp_labels: { severity: warning, namespace: n, pod: db-1 }
            exp_annotations: { summary: n/db-1 is 500 behind its leader, runbook_url: "docs/alerts.md#replicationlag" }
      - { eval_time: 10m, alertname: ReplicationLag, exp_alerts: [] }

  # db-1 is cut off and reports no lag; db-2 is only scraped earlier than its leader; new-0 belongs to another set.
  - interval: 1m
    input_series:
      - { series: 'ledger_store_last_index{namespace="n",pod="db-0"}', values: "1000+1000x12" }
      - { series: 'ledger_store_last_index{namespace="n",pod="db-1"}', values: "1000x7 9000+1000x4" }
      - { series: 'ledger_store_last_index{namespace="n",pod="db-2"}', values: "800+1000x12" }
      - { series: 'ledger_store_last_index{namespace="n",pod="new-0"}', values: "0x12" }
      - { series: 'ledger_store_replication_lag_entries{namespace="n",pod="db-1"}', values: "0x12" }
      - { series: 'kube_pod_owner{namespace="n",pod="db-0",owner_kind="StatefulSet",owner_name="db"}', values: "1x12" }
      - { series: 'kube_pod_owner{namespace="n",pod="db-1",owner_kind="StatefulSet",owner_name="db"}', values: "1x12" }
      - { series: 'kube_pod_owner{namespace="n",pod="db-2",owner_kind="StatefulSet",owner_name="db"}', values: "1x12" }
      - { series: 'kube_pod_owner{namespace="n",pod="new-0",owner_kind="StatefulSet",owner_name="new"}', values: "1x12" }
    alert_rule_test:
      - eval_time: 6m
        alertname: ReplicationLag
        exp_alerts:
          - exp_labels: { severity: warning, namespace: n, pod: db-1, owner_name: db }
            exp_annotations: { summary: n/db-1 is 5000 behind its leader, runbook_url: "docs/alerts.md#replicationlag" }
      - { eval_time: 10m, alertname: ReplicationLag, exp_alerts: [] }

  - interval: 1m
    input_series:
      - { series: 'perdure_backup_condition{namespace="n",schedule="db",condition="Current"}', values: "1 0 1x5" }
      - { series: 'perdure_backup_condition{namespace="n",schedule="db",condition="Succeeding"}', values: "1 1 0 1x4" }
      - { series: 'perdure_backup_condition{namespace="n",schedule="db",condition="Verified"}', values: "1x2 0 1x3" }
      - { series: 'perdure_backup_condition{namespace="n",schedule="db",condition="RtoMet"}', values: "1x3 0 1x2" }
      - { series: 'perdure_backup_condition_reason{namespace="n",schedule="db",condition="Current",reason="LogLate"}', values: "_ 1 stale" }
      - { series: 'perdure_backup_runs_total{namespace="n",schedule="db",task="backup"}', values: "1x5 stale _x20 1" }
    alert_rule_test:
      - eval_time: 1m
        alertname: BackupLate
        exp_alerts:
          - exp_labels: { severity: critical, namespace: n, schedule: db, condition: Current }
            exp_annotations:
              runbook_url: "docs/alerts.md#backuplate"
              summary: "BackupSchedule n/db: Current is false (LogLate)"
              description: kubectl -n n describe backupschedule db
      - { eval_time: 5m, alertname: BackupLate, exp_alerts: [] }
      - eval_time: 2m
        alertname: BackupFailing
        exp_alerts:
          - exp_labels: { severity: warning, namespace: n, schedule: db, condition: Succeeding }
            exp_annotations:
              runbook_url: "docs/alerts.md#backupfailing"
              summary: "BackupSchedule n/db: Succeeding is false"
              description: kubectl -n n describe backupschedule db
      - { eval_time: 5m, alertname: BackupFailing, exp_alerts: [] }
      - eval_time: 3m
        alertname: BackupUnverified
        exp_alerts:
          - exp_labels: { severity: warning, namespace: n, schedule: db, condition: Verified }
            exp_annotations:
              runbook_url: "docs/alerts.md#backupunverified"
              summary: "BackupSchedule n/db: Verified is false"
              description: kubectl -n n describe backupschedule db
      - { eval_time: 5m, alertname: BackupUnverified, exp_alerts: [] }
      - eval_time: 4m
        alertname: RestoreTooSlow
        exp_alerts:
          - exp_labels: { severity: warning, namespace: n, schedule: db, condition: RtoMet }
            exp_annotations:
              runbook_url: "docs/alerts.md#restoretooslow"
              summary: "BackupSchedule n/db: RtoMet is false"
              description: kubectl -n n describe backupschedule db
      - { eval_time: 5m, alertname: RestoreTooSlow, exp_alerts: [] }
      - eval_time: 25m
        alertname: BackupScheduleNotReported
        exp_alerts:
          - exp_labels: { severity: warning, namespace: n, schedule: db }
            exp_annotations: { summary: No operator reports on BackupSchedule n/db, runbook_url: "docs/alerts.md#backupschedulenotreported" }
      - { eval_time: 27m, alertname: BackupScheduleNotReported, exp_alerts: [] }

  - interval: 1m
    input_series:
      - { series: 'perdure_database_health{namespace="n",policy="db",state="failing"}', values: "1x3 0x5" }
      - { series: 'perdure_database_health{namespace="n",policy="fine",state="healthy"}', values: "1x30" }
    alert_rule_test:
      - { eval_time: 1m, alertname: DatabaseFailing, exp_alerts: [] }
      - eval_time: 3m
        alertname: DatabaseFailing
        exp_alerts:
          - exp_labels: { severity: critical, namespace: n, policy: db }
            exp_annotations:
              runbook_url: "docs/alerts.md#databasefailing"
              summary: The database of DataPolicy n/db is failing
              description: kubectl -n n describe datapolicy db
      - { eval_time: 5m, alertname: DatabaseFailing, exp_alerts: [] }

  - interval: 1m
    input_series:
      - { series: 'perdure_database_health{namespace="n",policy="db",state="degraded"}', values: "1x9 0 1x5 0x5" }
      - { series: 'perdure_database_health{namespace="n",policy="db",state="failing"}', values: "0x9 1 0x11" }
      - { series: 'perdure_database_health{namespace="n",policy="fine",state="healthy"}', values: "1x30" }
    alert_rule_test:
      - { eval_time: 14m, alertname: DatabaseDegraded, exp_alerts: [] }
      - eval_time: 16m
        alertname: DatabaseDegraded
        exp_alerts:
          - exp_labels: { severity: warning, namespace: n, policy: db }
            exp_annotations:
              runbook_url: "docs/alerts.md#databasedegraded"
              summary: The database of DataPolicy n/db is degraded
              description: kubectl -n n describe datapolicy db
      - { eval_time: 18m, alertname: DatabaseDegraded, exp_alerts: [] }

  - interval: 1m
    input_series:
      - { series: 'perdure_member_certificate_outdated{namespace="n",policy="db",pod="db-0"}', values: "1x20" }
      - { series: 'perdure_member_certificate_outdated{namespace="n",policy="db",pod="db-1"}', values: "1x3 stale" }
    alert_rule_test:
      - { eval_time: 14m, alertname: CertificateNotReloaded, exp_alerts: [] }
      - eval_time: 16m
        alertname: CertificateNotReloaded
        exp_alerts:
          - exp_labels: { severity: warning, namespace: n, policy: db, pod: db-0 }
            exp_annotations:
              runbook_url: "docs/alerts.md#certificatenotreloaded"
              summary: n/db-0 presents an older certificate than its Secret has
              description: kubectl -n n describe datapolicy db

  - interval: 1m
    input_series:
      - { series: 'perdure_member_up{namespace="n",policy="db",pod="db-0"}', values: "0x20" }
      - { series: 'perdure_member_up{namespace="n",policy="db",pod="db-1"}', values: "0x6 1x5" }
    alert_rule_test:
      - { eval_time: 4m, alertname: DatabaseUnreachable, exp_alerts: [] }
      - eval_time: 6m
        alertname: DatabaseUnreachable
        exp_alerts:
          - exp_labels: { severity: critical, namespace: n, policy: db }
            exp_annotations:
              runbook_url: "docs/alerts.md#databaseunreachable"
              summary: No member of DataPolicy n/db answers
              description: kubectl -n n describe datapolicy db
      - { eval_time: 8m, alertname: DatabaseUnreachable, exp_alerts: [] }

  - interval: 1m
    input_series:
      - { series: 'perdure_database_health{namespace="n",policy="db",state="unknown"}', values: "1x8 0 0 1x5 0x5" }
      - { series: 'perdure_database_health{namespace="n",policy="db",state="failing"}', values: "0x8 1 1 0x11" }
      - { series: 'perdure_database_health{namespace="n",policy="fine",state="healthy"}', values: "1x30" }
    alert_rule_test:
      - { eval_time: 14m, alertname: DatabaseHealthUnknown, exp_alerts: [] }
      - eval_time: 16m
        alertname: DatabaseHealthUnknown
        exp_alerts:
          - exp_labels: { severity: warning, namespace: n, policy: db }
            exp_annotations:
              runbook_url: "docs/alerts.md#databasehealthunknown"
              summary: The health of the database of DataPolicy n/db is unknown
              description: kubectl -n n describe datapolicy db
      - { eval_time: 18m, alertname: DatabaseHealthUnknown, exp_alerts: [] }

  - interval: 1m
    input_series:
      - { series: 'perdure_policy_held{namespace="n",policy="db",reason="A"}', values: "1x9 stale" }
      - { series: 'perdure_policy_held{namespace="n",policy="db",reason="B"}', values: "_x10 1x21 stale" }
    alert_rule_test:
      - { eval_time: 29m, alertname: DataPolicyHeld, exp_alerts: [] }
      - eval_time: 31m
        alertname: DataPolicyHeld
        exp_alerts:
          - exp_labels: { severity: warning, namespace: n, policy: db }
            exp_annotations:
              runbook_url: "docs/alerts.md#datapolicyheld"
              summary: DataPolicy n/db has been held for 30 minutes
              description: kubectl -n n describe datapolicy db
      - { eval_time: 33m, alertname: DataPolicyHeld, exp_alerts: [] }

  - interval: 1m
    input_series:
      - { series: 'perdure_policy_eviction_held_since_time_seconds{namespace="n",policy="db",pod="db-0",node="a",reason="A"}', values: "0x16 stale" }
    alert_rule_test:
      - { eval_time: 14m, alertname: EvictionHeld, exp_alerts: [] }
      - eval_time: 16m
        alertname: EvictionHeld
        exp_alerts:
          - exp_labels: { severity: critical, namespace: n, policy: db, pod: db-0, node: a }
            exp_annotations:
              runbook_url: "docs/alerts.md#evictionheld"
              summary: DataPolicy n/db holds the eviction of db-0 from a
              description: perdure why node/a
      - { eval_time: 18m, alertname: EvictionHeld, exp_alerts: [] }

  - interval: 1m
    input_series:
      - { series: 'perdure_policy_unguarded{namespace="n",policy="db",reason="WebhookMissing"}', values: "1x6 stale" }
    alert_rule_test:
      - { eval_time: 4m, alertname: DataPolicyUnguarded, exp_alerts: [] }
      - eval_time: 6m
        alertname: DataPolicyUnguarded
        exp_alerts:
          - exp_labels: { severity: warning, namespace: n, policy: db }
            exp_annotations:
              runbook_url: "docs/alerts.md#datapolicyunguarded"
              summary: The webhooks do not cover DataPolicy n/db
              description: kubectl -n n describe datapolicy db
      - { eval_time: 8m, alertname: DataPolicyUnguarded, exp_alerts: [] }

  - interval: 1m
    input_series:
      - { series: 'perdure_policy_can_fail_over{namespace="n",policy="db"}', values: "1x2 0x12 1x3" }
    alert_rule_test:
      - { eval_time: 12m, alertname: CannotFailOver, exp_alerts: [] }
      - eval_time: 14m
        alertname: CannotFailOver
        exp_alerts:
          - exp_labels: { severity: warning, namespace: n, policy: db }
            exp_annotations:
              runbook_url: "docs/alerts.md#cannotfailover"
              summary: No standby of DataPolicy n/db is known to be able to take over
              description: kubectl -n n describe datapolicy db
      - { eval_time: 17m, alertname: CannotFailOver, exp_alerts: [] }

  - interval: 1m
    input_series:
      - { series: 'perdure_operator_leader{pod="a"}', values: "_x2 0x4 1x5" }
    alert_rule_test:
      - { eval_time: 4m, alertname: PerdureOperatorMissing, exp_alerts: [] }
      - eval_time: 6m
        alertname: PerdureOperatorMissing
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              runbook_url: "docs/alerts.md#perdureoperatormissing"
              summary: No Perdure operator is leading
              description: perdure operator status
      - { eval_time: 8m, alertname: PerdureOperatorMissing, exp_alerts: [] }

  - interval: 1m
    input_series:
      - { series: perdure_store_revision, values: "1x10" }
    alert_rule_test:
      - { eval_time: 10m, alertname: PerdureOperatorMissing, exp_alerts: [] }

  # sdb is throttled for 25 minutes, nvme0n1 has a deep queue of fast requests, and sdc is slow but nearly idle.
  - interval: 1m
    input_series:
      - { series: 'node_disk_io_time_weighted_seconds_total{instance="a",device="sdb"}', values: "0+720x25 18000x14" }
      - { series: 'node_disk_reads_completed_total{instance="a",device="sdb"}', values: "0x40" }
      - { series: 'node_disk_read_time_seconds_total{instance="a",device="sdb"}', values: "0x40" }
      - { series: 'node_disk_writes_completed_total{instance="a",device="sdb"}', values: "0+6000x25 150000x14" }
      - { series: 'node_disk_write_time_seconds_total{instance="a",device="sdb"}', values: "0+720x25 18000x14" }
      - { series: 'node_disk_io_time_weighted_seconds_total{instance="a",device="nvme0n1"}', values: "0+720x40" }
      - { series: 'node_disk_reads_completed_total{instance="a",device="nvme0n1"}', values: "0x40" }
      - { series: 'node_disk_read_time_seconds_total{instance="a",device="nvme0n1"}', values: "0x40" }
      - { series: 'node_disk_writes_completed_total{instance="a",device="nvme0n1"}', values: "0+3000000x40" }
      - { series: 'node_disk_write_time_seconds_total{instance="a",device="nvme0n1"}', values: "0+720x40" }
      - { series: 'node_disk_io_time_weighted_seconds_total{instance="a",device="sdc"}', values: "0+6x40" }
      - { series: 'node_disk_reads_completed_total{instance="a",device="sdc"}', values: "0x40" }
      - { series: 'node_disk_read_time_seconds_total{instance="a",device="sdc"}', values: "0x40" }
      - { series: 'node_disk_writes_completed_total{instance="a",device="sdc"}', values: "0+60x40" }
      - { series: 'node_disk_write_time_seconds_total{instance="a",device="sdc"}', values: "0+6x40" }
    alert_rule_test:
      - { eval_time: 14m, alertname: DiskSaturated, exp_alerts: [] }
      - eval_time: 20m
        alertname: DiskSaturated
        exp_alerts:
          - exp_labels: { severity: warning, instance: a, device: sdb }
            exp_annotations:
              runbook_url: "docs/alerts.md#disksaturated"
              summary: Disk sdb of a is saturated, with 12 requests in its queue
      - { eval_time: 32m, alertname: DiskSaturated, exp_alerts: [] }
