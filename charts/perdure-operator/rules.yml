# The source is examples/monitoring/rules.yml. "npm run generate:crds" copies it to the chart.
groups:
  - name: stateful
    rules:
      - alert: PodPending
        expr: kube_pod_status_phase{phase="Pending"} == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Pod {{ $labels.namespace }}/{{ $labels.pod }} has been Pending for 5 minutes"
          description: "perdure why pod/{{ $labels.pod }} -n {{ $labels.namespace }}"
          runbook_url: docs/alerts.md#podpending

      - alert: ClaimUnbound
        expr: kube_persistentvolumeclaim_status_phase{phase=~"Pending|Lost"} == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Claim {{ $labels.namespace }}/{{ $labels.persistentvolumeclaim }} has no volume"
          description: "perdure why pvc/{{ $labels.persistentvolumeclaim }} -n {{ $labels.namespace }}"
          runbook_url: docs/alerts.md#claimunbound

      # Based on available bytes, because a volume without an enforced size shares its file system.
      - alert: VolumeFilling
        expr: 1 - kubelet_volume_stats_available_bytes / kubelet_volume_stats_capacity_bytes > 0.8
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The volume of claim {{ $labels.namespace }}/{{ $labels.persistentvolumeclaim }} is {{ $value | humanizePercentage }} full"
          runbook_url: docs/alerts.md#volumefilling

      # A device that serves requests in parallel can be busy all the time and still have capacity left, and a throttled
      # cloud disk can have a long queue while it seems idle part of the time. So this needs both a queue and slow requests.
      - alert: DiskSaturated
        expr: >-
          rate(node_disk_io_time_weighted_seconds_total{device!~"(loop|ram|sr).*"}[5m]) > 2
          and (rate(node_disk_read_time_seconds_total[5m]) + rate(node_disk_write_time_seconds_total[5m]))
          / (rate(node_disk_reads_completed_total[5m]) + rate(node_disk_writes_completed_total[5m])) > 0.02
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'Disk {{ $labels.device }} of {{ $labels.instance }} is saturated, with {{ printf "%.0f" $value }} requests in its queue'
          runbook_url: docs/alerts.md#disksaturated

      - alert: MemberRestarted
        expr: >-
          increase(kube_pod_container_status_restarts_total[10m]) > 0
          and on (namespace, pod) kube_pod_owner{owner_kind="StatefulSet"}
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.container }} of member {{ $labels.namespace }}/{{ $labels.pod }} restarted"
          description: "kubectl -n {{ $labels.namespace }} logs {{ $labels.pod }} -c {{ $labels.container }} --previous"
          runbook_url: docs/alerts.md#memberrestarted

      - record: member:ledger_store_last_index
        expr: >-
          ledger_store_last_index * on (namespace, pod) group_left (owner_name)
          max by (namespace, pod, owner_name) (kube_pod_owner{owner_kind="StatefulSet"})

      # A member that is cut off from its leader does not know that it is behind. So the last part counts the entries
      # that it is missing from its StatefulSet's earlier position (earlier, because members are scraped at different times).
      - alert: ReplicationLag
        expr: >-
          pg_replication_lag_seconds > 30
          or ledger_store_replication_lag_entries > 100
          or on (namespace, pod) (
            max by (namespace, owner_name) (member:ledger_store_last_index offset 30s)
            - on (namespace, owner_name) group_right member:ledger_store_last_index
          ) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.namespace }}/{{ $labels.pod }} is {{ $value }} behind its leader"
          runbook_url: docs/alerts.md#replicationlag

  # These need only Perdure's own metrics. The chart's PrometheusRule has this group.
  - name: perdure
    rules:
      - alert: DatabaseFailing
        expr: max by (namespace, policy) (perdure_database_health{state="failing"}) == 1
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "The database of DataPolicy {{ $labels.namespace }}/{{ $labels.policy }} is failing"
          description: "kubectl -n {{ $labels.namespace }} describe datapolicy {{ $labels.policy }}"
          runbook_url: docs/alerts.md#databasefailing

      # A short spell of another unhealthy state must not restart the timer.
      - alert: DatabaseDegraded
        expr: >-
          max by (namespace, policy) (max_over_time(perdure_database_health{state="degraded"}[15m])) == 1
          and on (namespace, policy) perdure_database_health{state!="healthy"} == 1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "The database of DataPolicy {{ $labels.namespace }}/{{ $labels.policy }} is degraded"
          description: "kubectl -n {{ $labels.namespace }} describe datapolicy {{ $labels.policy }}"
          runbook_url: docs/alerts.md#databasedegraded

      - alert: CertificateNotReloaded
        expr: max by (namespace, policy, pod) (perdure_member_certificate_outdated) == 1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.namespace }}/{{ $labels.pod }} presents an older certificate than its Secret has"
          description: "kubectl -n {{ $labels.namespace }} describe datapolicy {{ $labels.policy }}"
          runbook_url: docs/alerts.md#certificatenotreloaded

      - alert: DatabaseUnreachable
        expr: max by (namespace, policy) (perdure_member_up) == 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "No member of DataPolicy {{ $labels.namespace }}/{{ $labels.policy }} answers"
          description: "kubectl -n {{ $labels.namespace }} describe datapolicy {{ $labels.policy }}"
          runbook_url: docs/alerts.md#databaseunreachable

      - alert: DatabaseHealthUnknown
        expr: >-
          max by (namespace, policy) (max_over_time(perdure_database_health{state="unknown"}[5m])) == 1
          and on (namespace, policy) perdure_database_health{state!="healthy"} == 1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "The health of the database of DataPolicy {{ $labels.namespace }}/{{ $labels.policy }} is unknown"
          description: "kubectl -n {{ $labels.namespace }} describe datapolicy {{ $labels.policy }}"
          runbook_url: docs/alerts.md#databasehealthunknown

      # The reason is left out, because each change of it would restart the timer.
      - alert: DataPolicyHeld
        expr: max by (namespace, policy) (perdure_policy_held)
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "DataPolicy {{ $labels.namespace }}/{{ $labels.policy }} has been held for 30 minutes"
          description: "kubectl -n {{ $labels.namespace }} describe datapolicy {{ $labels.policy }}"
          runbook_url: docs/alerts.md#datapolicyheld

      # A hold is reported for 10 minutes after the last attempt, so a single attempt does not fire this.
      - alert: EvictionHeld
        expr: time() - min by (namespace, policy, pod, node) (perdure_policy_eviction_held_since_time_seconds) > 15 * 60
        labels: { severity: critical }
        annotations:
          summary: "DataPolicy {{ $labels.namespace }}/{{ $labels.policy }} holds the eviction of {{ $labels.pod }} from {{ $labels.node }}"
          description: "perdure why node/{{ $labels.node }}"
          runbook_url: docs/alerts.md#evictionheld

      - alert: DataPolicyUnguarded
        expr: max by (namespace, policy) (perdure_policy_unguarded)
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The webhooks do not cover DataPolicy {{ $labels.namespace }}/{{ $labels.policy }}"
          description: "kubectl -n {{ $labels.namespace }} describe datapolicy {{ $labels.policy }}"
          runbook_url: docs/alerts.md#datapolicyunguarded

      - alert: CannotFailOver
        expr: max by (namespace, policy) (perdure_policy_can_fail_over) == 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "No standby of DataPolicy {{ $labels.namespace }}/{{ $labels.policy }} is known to be able to take over"
          description: "kubectl -n {{ $labels.namespace }} describe datapolicy {{ $labels.policy }}"
          runbook_url: docs/alerts.md#cannotfailover

      # Only "perdure up" has perdure_store_revision, and it needs no operator.
      - alert: PerdureOperatorMissing
        expr: absent(perdure_operator_leader == 1) unless on () perdure_store_revision
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "No Perdure operator is leading"
          description: "perdure operator status"
          runbook_url: docs/alerts.md#perdureoperatormissing

      - alert: BackupLate
        expr: perdure_backup_condition{condition="Current"} == 0
        labels: { severity: critical }
        annotations:
          summary: >-
            BackupSchedule {{ $labels.namespace }}/{{ $labels.schedule }}: {{ $labels.condition }} is false
            {{- with printf "perdure_backup_condition_reason{namespace=%q,schedule=%q,condition=%q}" $labels.namespace $labels.schedule $labels.condition | query }}
            ({{ . | first | label "reason" }}){{ end }}
          description: "kubectl -n {{ $labels.namespace }} describe backupschedule {{ $labels.schedule }}"
          runbook_url: docs/alerts.md#backuplate

      - alert: BackupFailing
        expr: perdure_backup_condition{condition="Succeeding"} == 0
        labels: { severity: warning }
        annotations:
          summary: >-
            BackupSchedule {{ $labels.namespace }}/{{ $labels.schedule }}: {{ $labels.condition }} is false
            {{- with printf "perdure_backup_condition_reason{namespace=%q,schedule=%q,condition=%q}" $labels.namespace $labels.schedule $labels.condition | query }}
            ({{ . | first | label "reason" }}){{ end }}
          description: "kubectl -n {{ $labels.namespace }} describe backupschedule {{ $labels.schedule }}"
          runbook_url: docs/alerts.md#backupfailing

      - alert: BackupUnverified
        expr: perdure_backup_condition{condition="Verified"} == 0
        labels: { severity: warning }
        annotations:
          summary: >-
            BackupSchedule {{ $labels.namespace }}/{{ $labels.schedule }}: {{ $labels.condition }} is false
            {{- with printf "perdure_backup_condition_reason{namespace=%q,schedule=%q,condition=%q}" $labels.namespace $labels.schedule $labels.condition | query }}
            ({{ . | first | label "reason" }}){{ end }}
          description: "kubectl -n {{ $labels.namespace }} describe backupschedule {{ $labels.schedule }}"
          runbook_url: docs/alerts.md#backupunverified

      - alert: RestoreTooSlow
        expr: perdure_backup_condition{condition="RtoMet"} == 0
        labels: { severity: warning }
        annotations:
          summary: >-
            BackupSchedule {{ $labels.namespace }}/{{ $labels.schedule }}: {{ $labels.condition }} is false
            {{- with printf "perdure_backup_condition_reason{namespace=%q,schedule=%q,condition=%q}" $labels.namespace $labels.schedule $labels.condition | query }}
            ({{ . | first | label "reason" }}){{ end }}
          description: "kubectl -n {{ $labels.namespace }} describe backupschedule {{ $labels.schedule }}"
          runbook_url: docs/alerts.md#restoretooslow

      # Without an operator nothing runs, and no condition says so. This also fires for a day after a schedule is deleted.
      - alert: BackupScheduleNotReported
        expr: >-
          group by (namespace, schedule) (last_over_time(perdure_backup_runs_total[1d]))
          unless group by (namespace, schedule) (perdure_backup_runs_total)
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "No operator reports on BackupSchedule {{ $labels.namespace }}/{{ $labels.schedule }}"
          runbook_url: docs/alerts.md#backupschedulenotreported

      - alert: StandbyNotCurrent
        expr: perdure_standby_current == 0
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "Standby {{ $labels.namespace }}/{{ $labels.standby }} is not current"
          description: "kubectl -n {{ $labels.namespace }} describe standby {{ $labels.standby }}"
          runbook_url: docs/alerts.md#standbynotcurrent

      - alert: StandbyNotReported
        expr: >-
          group by (namespace, standby) (last_over_time(perdure_standby_leads[1d]))
          unless group by (namespace, standby) (perdure_standby_leads)
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "No operator reports on Standby {{ $labels.namespace }}/{{ $labels.standby }}"
          runbook_url: docs/alerts.md#standbynotreported
