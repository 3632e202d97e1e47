# Prometheus alerting rules for Quorate. They select the scrape jobs whose name contains "etcd". Members with the same
# job, namespace and cluster labels are treated as one cluster. Each expression ends with its threshold.
#
# A runbook_url without a host is a path in the installation. To make it a link, publish that directory and add its address.
groups:
  - name: quorate-cluster
    rules:
      - alert: QuorateMetricsAbsent
        expr: (count(up{job=~".*etcd.*"}) or vector(0)) == 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "No scrape job has etcd in its name, so no other alert can fire."
          runbook_url: docs/operations/monitoring.md#quoratemetricsabsent

      - alert: QuorateMemberDown
        expr: up{job=~".*etcd.*"} == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Member {{ $labels.instance }} cannot be scraped."
          runbook_url: docs/operations/monitoring.md#quoratememberdown

      - alert: QuorateQuorumLost
        expr: sum by (cluster, namespace, job) (etcd_server_has_leader{job=~".*etcd.*"} or 0 * up{job=~".*etcd.*"}) == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "No reachable member of {{ $labels.job }} has a leader."
          runbook_url: docs/operations/monitoring.md#quoratequorumlost

      - alert: QuorateMemberHasNoLeader
        expr: etcd_server_has_leader{job=~".*etcd.*"} == 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "Member {{ $labels.instance }} has no leader."
          runbook_url: docs/operations/monitoring.md#quoratememberhasnoleader

      - alert: QuorateFrequentElections
        expr: max by (cluster, namespace, job) (increase(etcd_server_leader_changes_seen_total{job=~".*etcd.*"}[30m])) > 5
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The leader of {{ $labels.job }} changes frequently."
          runbook_url: docs/operations/monitoring.md#quoratefrequentelections

      - alert: QuorateMemberRestarting
        expr: changes(process_start_time_seconds{job=~".*etcd.*"}[30m]) > 2
        labels:
          severity: warning
        annotations:
          summary: "Member {{ $labels.instance }} restarts repeatedly."
          runbook_url: docs/operations/monitoring.md#quoratememberrestarting

      - alert: QuoratePeerUnreachable
        expr: rate(etcd_network_peer_sent_failures_total{job=~".*etcd.*"}[2m]) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Member {{ $labels.instance }} cannot send to peer {{ $labels.To }}."
          runbook_url: docs/operations/monitoring.md#quoratepeerunreachable

      - alert: QuorateReplicaLagging
        expr: max by (cluster, namespace, job, member_id) (quorate_replica_lag_seconds{job=~".*etcd.*"}) > 10
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Replica {{ $labels.member_id }} of {{ $labels.job }} is more than 10 seconds behind."
          runbook_url: docs/operations/monitoring.md#quoratereplicalagging

      - alert: QuorateAlarmActive
        expr: max by (cluster, namespace, job, alarm_type) (etcd_debugging_server_alarms{job=~".*etcd.*"}) > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.job }} rejects writes because of the {{ $labels.alarm_type }} alarm."
          runbook_url: docs/operations/monitoring.md#quoratealarmactive

      - alert: QuorateMemberOutOfSpace
        expr: quorate_server_out_of_space{job=~".*etcd.*"} > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Member {{ $labels.instance }} is out of disk space or memory."
          runbook_url: docs/operations/monitoring.md#quoratememberoutofspace

      - alert: QuorateRequestsFailing
        expr: |
          sum without (grpc_code, grpc_method, grpc_service, grpc_type) (rate(grpc_server_handled_total{
            job=~".*etcd.*", grpc_type="unary", grpc_code=~"DataLoss|DeadlineExceeded|Internal|ResourceExhausted|Unavailable|Unknown"
          }[5m]))
          / sum without (grpc_code, grpc_method, grpc_service, grpc_type) (rate(grpc_server_handled_total{
            job=~".*etcd.*", grpc_type="unary"
          }[5m]))
          > 0.05
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Member {{ $labels.instance }} fails more than 5% of its requests."
          runbook_url: docs/operations/monitoring.md#quoraterequestsfailing

      - alert: QuorateAuditRecordsDropped
        expr: increase(quorate_audit_dropped_records_total{job=~".*etcd.*"}[15m]) > 0
        labels:
          severity: warning
        annotations:
          summary: "Member {{ $labels.instance }} has dropped audit records."
          runbook_url: docs/operations/monitoring.md#quorateauditrecordsdropped

  - name: quorate-latency
    rules:
      - alert: QuorateRequestsSlow
        expr: |
          histogram_quantile(0.99, sum without (success, type) (rate(etcd_server_request_duration_seconds_bucket{
            job=~".*etcd.*", type=~"DeleteRange|Put|Range|ReadonlyTxn|Txn"
          }[5m])))
          > 0.5
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The 99th percentile of request latency on {{ $labels.instance }} exceeds 500 ms."
          runbook_url: docs/operations/monitoring.md#quoraterequestsslow

      - alert: QuorateFsyncSlow
        expr: histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket{job=~".*etcd.*"}[5m])) > 0.25
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The 99th percentile of fsync latency on {{ $labels.instance }} exceeds 250 ms."
          runbook_url: docs/operations/monitoring.md#quoratefsyncslow

      - alert: QuorateBackendCommitSlow
        expr: histogram_quantile(0.99, rate(etcd_disk_backend_commit_duration_seconds_bucket{job=~".*etcd.*"}[5m])) > 0.25
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The 99th percentile of commit latency on {{ $labels.instance }} exceeds 250 ms."
          runbook_url: docs/operations/monitoring.md#quoratebackendcommitslow

      - alert: QuoratePeerLatencyHigh
        expr: histogram_quantile(0.99, rate(etcd_network_peer_round_trip_time_seconds_bucket{job=~".*etcd.*"}[5m])) > 0.2
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Round trips from {{ $labels.instance }} to peer {{ $labels.To }} take over 200 ms."
          runbook_url: docs/operations/monitoring.md#quoratepeerlatencyhigh

      - alert: QuorateApplyBacklog
        expr: etcd_server_proposals_committed_total{job=~".*etcd.*"} - etcd_server_proposals_applied_total{job=~".*etcd.*"} > 2500
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Member {{ $labels.instance }} applies entries more slowly than they are committed."
          runbook_url: docs/operations/monitoring.md#quorateapplybacklog

  - name: quorate-storage
    rules:
      - alert: QuorateQuotaNearlyFull
        expr: etcd_mvcc_db_total_size_in_use_in_bytes{job=~".*etcd.*"} / etcd_server_quota_backend_bytes{job=~".*etcd.*"} > 0.8
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Member {{ $labels.instance }} uses more than 80% of its storage quota."
          runbook_url: docs/operations/monitoring.md#quoratequotanearlyfull

      - alert: QuorateDiskNearlyFull
        expr: min without (backend, store) (quorate_disk_available_bytes{job=~".*etcd.*"} / quorate_disk_size_bytes{job=~".*etcd.*"}) < 0.15
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "A disk of member {{ $labels.instance }} has less than 15% of its space available."
          runbook_url: docs/operations/monitoring.md#quoratedisknearlyfull

  - name: quorate-memory
    rules:
      - alert: QuorateStateMemoryNearlyFull
        expr: quorate_memory_used_bytes{job=~".*etcd.*", share="state"} / quorate_memory_capacity_bytes{job=~".*etcd.*"} > 0.8
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The data of member {{ $labels.instance }} fills more than 80% of its memory share."
          runbook_url: docs/operations/monitoring.md#quoratestatememorynearlyfull

      - alert: QuorateMemoryRejections
        expr: rate(quorate_memory_rejections_total{job=~".*etcd.*"}[5m]) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Member {{ $labels.instance }} rejects load because its {{ $labels.share }} share is full."
          runbook_url: docs/operations/monitoring.md#quoratememoryrejections

      - alert: QuorateHeapNearlyFull
        expr: min_over_time(jvm_memory_used_bytes{job=~".*etcd.*", area="heap"}[5m]) / jvm_memory_max_bytes{job=~".*etcd.*"} > 0.9
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The heap of member {{ $labels.instance }} stays more than 90% full."
          runbook_url: docs/operations/monitoring.md#quorateheapnearlyfull

      - alert: QuorateGarbageCollectionHigh
        expr: sum without (gc) (rate(jvm_gc_collection_seconds_total{job=~".*etcd.*", gc!~".* Cycles"}[5m])) > 0.25
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Member {{ $labels.instance }} is paused for garbage collection over 25% of the time."
          runbook_url: docs/operations/monitoring.md#quorategarbagecollectionhigh

      - alert: QuorateFileDescriptorsHigh
        expr: process_open_fds{job=~".*etcd.*"} / process_max_fds{job=~".*etcd.*"} > 0.4
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Member {{ $labels.instance }} uses more than 40% of its file descriptors."
          runbook_url: docs/operations/monitoring.md#quoratefiledescriptorshigh

  - name: quorate-membership
    rules:
      - alert: QuorateMembershipNotStable
        expr: max without (activity) (quorate_membership_activity{job=~".*etcd.*", activity="stable"}) == 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "Automatic membership on {{ $labels.instance }} has not been stable for 30 minutes."
          runbook_url: docs/operations/monitoring.md#quoratemembershipnotstable

      - alert: QuorateMembershipWaitingForQuorum
        expr: |
          max by (cluster, namespace, job) (
            quorate_membership_activity{job=~".*etcd.*", activity="waiting_for_quorum"}
            unless on (cluster, namespace, job) etcd_server_has_leader == 1
          ) > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.job }} has lost its quorum, which automatic membership does not repair."
          runbook_url: docs/operations/monitoring.md#quoratemembershipwaitingforquorum

  - name: quorate-witness
    rules:
      - alert: QuorateWitnessMemberAlone
        expr: max without (state) (quorate_witness_state{job=~".*etcd.*", state="alone"}) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Member {{ $labels.instance }} runs alone, so new writes are on one disk."
          runbook_url: docs/operations/monitoring.md#quoratewitnessmemberalone

      - alert: QuorateWitnessMemberWaiting
        expr: |
          max by (cluster, namespace, job) (quorate_witness_state{job=~".*etcd.*", state="waiting"})
          - max by (cluster, namespace, job) (etcd_server_has_leader{job=~".*etcd.*"})
          > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.job }} has no leader, and its witness does not let a member continue alone."
          runbook_url: docs/operations/monitoring.md#quoratewitnessmemberwaiting

      - alert: QuorateWitnessMembersDiverged
        expr: max by (cluster, namespace, job) (quorate_witness_state{job=~".*etcd.*", state="diverged"}) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The two voters of {{ $labels.job }} have different histories."
          runbook_url: docs/operations/monitoring.md#quoratewitnessmembersdiverged

      - alert: QuorateWitnessUnreachable
        expr: quorate_witness_up{job=~".*etcd.*"} == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Member {{ $labels.instance }} cannot use its witness, so it cannot fail over."
          runbook_url: docs/operations/monitoring.md#quoratewitnessunreachable

      - alert: QuorateWitnessUnprotected
        expr: max without (state) (quorate_witness_state{job=~".*etcd.*", state="unprotected"}) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "The witness has not protected member {{ $labels.instance }} for 15 minutes."
          runbook_url: docs/operations/monitoring.md#quoratewitnessunprotected

  - name: quorate-backup
    rules:
      - alert: QuorateBackupLagging
        expr: min by (cluster, namespace, job) (quorate_backup_lag_seconds{job=~".*etcd.*"} and etcd_server_has_leader == 1) > 60
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "The backup of {{ $labels.job }} is more than a minute behind."
          runbook_url: docs/operations/monitoring.md#quoratebackuplagging

      - alert: QuorateBackupUploadsFailing
        expr: rate(quorate_backup_failures_total{job=~".*etcd.*"}[5m]) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Requests from member {{ $labels.instance }} to the backup store keep failing."
          runbook_url: docs/operations/monitoring.md#quoratebackupuploadsfailing

      - alert: QuorateBackupSnapshotOld
        expr: |
          (time() - max by (cluster, namespace, job) (quorate_backup_last_snapshot_timestamp_seconds{job=~".*etcd.*"}))
          * (max by (cluster, namespace, job) (changes(quorate_backup_last_revision{job=~".*etcd.*"}[1h])) > bool 0)
          > 10800
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "The data of {{ $labels.job }} changes, but its last backup snapshot is over 3 hours old."
          runbook_url: docs/operations/monitoring.md#quoratebackupsnapshotold

      - alert: QuorateBackupGap
        expr: sum by (cluster, namespace, job) (increase(quorate_backup_gaps_total{job=~".*etcd.*"}[1h])) > 0
        labels:
          severity: warning
        annotations:
          summary: "Some revisions of {{ $labels.job }} are missing from its backup."
          runbook_url: docs/operations/monitoring.md#quoratebackupgap

  - name: quorate-security
    rules:
      - alert: QuorateClientCertificateExpiring
        # Certificates with a life of up to 100 days are usually renewed automatically.
        expr: |
          max by (cluster, namespace, job, user) (
            quorate_client_certificate_expiration_timestamp_seconds{job=~".*etcd.*"}
            and quorate_client_certificate_lifetime_seconds{job=~".*etcd.*"} > 8640000
          ) - time() < 2592000
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "The certificate of user {{ $labels.user }} of {{ $labels.job }} expires within 30 days."
          runbook_url: docs/operations/monitoring.md#quorateclientcertificateexpiring
