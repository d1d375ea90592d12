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
              summary: Pod n/db-0 has been Pending for 5 minutes
              description: perdure why pod/db-0 -n n
      - { eval_time: 10m, alertname: PodPending, exp_alerts: [] }
      - eval_time: 6m
        alertname: ClaimUnbound
        exp_alerts:
          - exp_labels: { severity: warning, namespace: n, persistentvolumeclaim: c, phase: Pending }
            exp_annotations: { summary: Claim n/c has no volume, description: perdure why pvc/c -n n }
      - { eval_time: 10m, alertname: ClaimUnbound, exp_alerts: [] }
      - eval_time: 6m
        alertname: VolumeFilling
        exp_alerts:
          - exp_labels: { severity: warning, namespace: n, persistentvolumeclaim: c }
            exp_annotations: { summary: The volume of claim n/c is 90% full }
      - { eval_time: 10m, alertname: VolumeFilling, exp_alerts: [] }
      - eval_time: 6m
        alertname: MemberRestarted
        exp_alerts:
          - exp_labels: { severity: warning, namespace: n, pod: db-0, container: db }
            exp_annotations:
              summary: db of member n/db-0 restarted
              description: kubectl -n n logs db-0 -c db --previous
      - { eval_time: 14m, alertname: MemberRestarted, exp_alerts: [] }
      - eval_time: 6m
        alertname: ReplicationLag
        exp_alerts:
          - exp_labels: { severity: warning, namespace: n, pod: db-1 }
            exp_annotations: { summary: n/db-1 is 500 behind its leader }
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
            exp_annotations: { summary: n/db-1 is 5000 behind its leader }
      - { eval_time: 10m, alertname: ReplicationLag, exp_alerts: [] }

  - interval: 1m
    input_series:
      - { series: 'perdure_backup_condition{namespace="n",schedule="db",condition="Current"}', values: "1 0 1x5" }
      - { series: 'perdure_backup_condition{namespace="n",schedule="db",condition="Succeeding"}', values: "1 1 0 1x4" }
      - { series: 'perdure_backup_condition{namespace="n",schedule="db",condition="Verified"}', values: "1x2 0 1x3" }
      - { series: 'perdure_backup_condition{namespace="n",schedule="db",condition="RtoMet"}', values: "1x3 0 1x2" }
      - { series: 'perdure_backup_runs_total{namespace="n",schedule="db",task="backup"}', values: "1x5 stale _x20 1" }
    alert_rule_test:
      - eval_time: 1m
        alertname: BackupLate
        exp_alerts:
          - exp_labels: { severity: critical, namespace: n, schedule: db, condition: Current }
            exp_annotations:
              summary: "BackupSchedule n/db: Current is false"
              description: kubectl -n n describe backupschedule db
      - { eval_time: 5m, alertname: BackupLate, exp_alerts: [] }
      - eval_time: 2m
        alertname: BackupFailing
        exp_alerts:
          - exp_labels: { severity: warning, namespace: n, schedule: db, condition: Succeeding }
            exp_annotations:
              summary: "BackupSchedule n/db: Succeeding is false"
              description: kubectl -n n describe backupschedule db
      - { eval_time: 5m, alertname: BackupFailing, exp_alerts: [] }
      - eval_time: 3m
        alertname: BackupUnverified
        exp_alerts:
          - exp_labels: { severity: warning, namespace: n, schedule: db, condition: Verified }
            exp_annotations:
              summary: "BackupSchedule n/db: Verified is false"
              description: kubectl -n n describe backupschedule db
      - { eval_time: 5m, alertname: BackupUnverified, exp_alerts: [] }
      - eval_time: 4m
        alertname: RestoreTooSlow
        exp_alerts:
          - exp_labels: { severity: warning, namespace: n, schedule: db, condition: RtoMet }
            exp_annotations:
              summary: "BackupSchedule n/db: RtoMet is false"
              description: kubectl -n n describe backupschedule db
      - { eval_time: 5m, alertname: RestoreTooSlow, exp_alerts: [] }
      - eval_time: 25m
        alertname: BackupScheduleNotReported
        exp_alerts:
          - exp_labels: { severity: warning, namespace: n, schedule: db }
            exp_annotations: { summary: No operator reports on BackupSchedule n/db }
      - { eval_time: 27m, alertname: BackupScheduleNotReported, exp_alerts: [] }
