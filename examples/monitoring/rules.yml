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

      - alert: ClaimUnbound
        expr: kube_persistentvolumeclaim_status_phase{phase=~"Pending|Lost"} == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Claim {{ $labels.namespace }}/{{ $labels.persistentvolumeclaim }} has no volume"
          description: "perdure why pvc/{{ $labels.persistentvolumeclaim }} -n {{ $labels.namespace }}"

      # Based on available bytes, because a volume without an enforced size shares its file system.
      - alert: VolumeFilling
        expr: 1 - kubelet_volume_stats_available_bytes / kubelet_volume_stats_capacity_bytes > 0.8
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The volume of claim {{ $labels.namespace }}/{{ $labels.persistentvolumeclaim }} is {{ $value | humanizePercentage }} full"

      - alert: MemberRestarted
        expr: >-
          increase(kube_pod_container_status_restarts_total[10m]) > 0
          and on (namespace, pod) kube_pod_owner{owner_kind="StatefulSet"}
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.container }} of member {{ $labels.namespace }}/{{ $labels.pod }} restarted"
          description: "kubectl -n {{ $labels.namespace }} logs {{ $labels.pod }} -c {{ $labels.container }} --previous"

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

      - alert: BackupLate
        expr: perdure_backup_condition{condition="Current"} == 0
        labels: { severity: critical }
        annotations: &backup
          summary: "BackupSchedule {{ $labels.namespace }}/{{ $labels.schedule }}: {{ $labels.condition }} is false"
          description: "kubectl -n {{ $labels.namespace }} describe backupschedule {{ $labels.schedule }}"

      - alert: BackupFailing
        expr: perdure_backup_condition{condition="Succeeding"} == 0
        labels: { severity: warning }
        annotations: *backup

      - alert: BackupUnverified
        expr: perdure_backup_condition{condition="Verified"} == 0
        labels: { severity: warning }
        annotations: *backup

      - alert: RestoreTooSlow
        expr: perdure_backup_condition{condition="RtoMet"} == 0
        labels: { severity: warning }
        annotations: *backup

      # Without an operator nothing runs, and no condition says so. This also fires for a day after a schedule is deleted.
      - alert: BackupScheduleNotReported
        expr: >-
          group by (namespace, schedule) (last_over_time(perdure_backup_runs_total[1d]))
          unless group by (namespace, schedule) (perdure_backup_runs_total)
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "No operator reports on BackupSchedule {{ $labels.namespace }}/{{ $labels.schedule }}"
