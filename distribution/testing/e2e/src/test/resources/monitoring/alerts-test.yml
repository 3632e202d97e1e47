# Unit tests for conf/monitoring/alerts.yml, in the format of `promtool test rules`. AlertRulesIT runs them.
#
# Each test has a cluster that is just healthy, etcd-good, and one that is not, etcd-bad. Only the latter may alert.
rule_files: [alerts.yml]
tests:
  - name: QuorateMetricsAbsent
    interval: 1m
    input_series:
      - {series: 'up{job="etcd-good"}', values: 1x10 stale}
      - {series: 'up{job="node"}', values: 1x40}
    alert_rule_test:
      - {alertname: QuorateMetricsAbsent, eval_time: 10m, exp_alerts: []}
      - alertname: QuorateMetricsAbsent
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: No scrape job has etcd in its name, so no other alert can fire.
              runbook_url: docs/operations/monitoring.md#quoratemetricsabsent

  - name: QuorateMemberDown
    interval: 1m
    input_series:
      - {series: 'up{job="etcd-good", instance="m1"}', values: 1x5 0x2 1x40}
      - {series: 'up{job="etcd-bad", instance="m1"}', values: 0x40}
    alert_rule_test:
      - alertname: QuorateMemberDown
        eval_time: 30m
        exp_alerts:
          - exp_labels: {job: etcd-bad, instance: m1, severity: warning}
            exp_annotations:
              summary: Member m1 cannot be scraped.
              runbook_url: docs/operations/monitoring.md#quoratememberdown

  - name: QuorateQuorumLost
    interval: 1m
    input_series:
      - {series: 'up{job="etcd-good", instance="m1"}', values: 0x40}
      - {series: 'up{job="etcd-good", instance="m2"}', values: 1x40}
      - {series: 'etcd_server_has_leader{job="etcd-good", instance="m2"}', values: 1x40}
      - {series: 'up{job="etcd-bad", instance="m1"}', values: 0x40}
      - {series: 'up{job="etcd-bad", instance="m2"}', values: 1x10 0x30}
      - {series: 'etcd_server_has_leader{job="etcd-bad", instance="m2"}', values: 0x10 stale}
    alert_rule_test:
      - alertname: QuorateQuorumLost
        eval_time: 30m
        exp_alerts:
          - exp_labels: {job: etcd-bad, severity: critical}
            exp_annotations:
              summary: No reachable member of etcd-bad has a leader.
              runbook_url: docs/operations/monitoring.md#quoratequorumlost

  - name: QuorateMemberHasNoLeader
    interval: 1m
    input_series:
      - {series: 'etcd_server_has_leader{job="etcd-good", instance="m1"}', values: 1x40}
      - {series: 'etcd_server_has_leader{job="etcd-bad", instance="m1"}', values: 0x40}
    alert_rule_test:
      - alertname: QuorateMemberHasNoLeader
        eval_time: 30m
        exp_alerts:
          - exp_labels: {job: etcd-bad, instance: m1, severity: warning}
            exp_annotations:
              summary: Member m1 has no leader.
              runbook_url: docs/operations/monitoring.md#quoratememberhasnoleader

  - name: QuorateFrequentElections
    interval: 1m
    input_series:
      - {series: 'etcd_server_leader_changes_seen_total{job="etcd-good", instance="m1"}', values: 1x10 2 3 4x30}
      - {series: 'etcd_server_leader_changes_seen_total{job="etcd-bad", instance="m1"}', values: 0+1x40}
    alert_rule_test:
      - alertname: QuorateFrequentElections
        eval_time: 30m
        exp_alerts:
          - exp_labels: {job: etcd-bad, severity: warning}
            exp_annotations:
              summary: The leader of etcd-bad changes frequently.
              runbook_url: docs/operations/monitoring.md#quoratefrequentelections

  - name: QuorateMemberRestarting
    interval: 1m
    input_series:
      - {series: 'process_start_time_seconds{job="etcd-good", instance="m1"}', values: 0x10 600x30}
      - {series: 'process_start_time_seconds{job="etcd-bad", instance="m1"}', values: 0+60x40}
    alert_rule_test:
      - alertname: QuorateMemberRestarting
        eval_time: 30m
        exp_alerts:
          - exp_labels: {job: etcd-bad, instance: m1, severity: warning}
            exp_annotations:
              summary: Member m1 restarts repeatedly.
              runbook_url: docs/operations/monitoring.md#quoratememberrestarting

  - name: QuoratePeerUnreachable
    interval: 1m
    input_series:
      - {series: 'etcd_network_peer_sent_failures_total{job="etcd-good", instance="m1", To="b2"}', values: 0x25 9x15}
      - {series: 'etcd_network_peer_sent_failures_total{job="etcd-bad", instance="m1", To="b2"}', values: 0+60x40}
    alert_rule_test:
      - alertname: QuoratePeerUnreachable
        eval_time: 30m
        exp_alerts:
          - exp_labels: {job: etcd-bad, instance: m1, To: b2, severity: warning}
            exp_annotations:
              summary: Member m1 cannot send to peer b2.
              runbook_url: docs/operations/monitoring.md#quoratepeerunreachable

  - name: QuorateReplicaLagging
    interval: 1m
    input_series:
      - {series: 'quorate_replica_lag_seconds{job="etcd-good", instance="m1", member_id="a1"}', values: 0.1x26 60x2 0.1x10}
      - {series: 'quorate_replica_lag_seconds{job="etcd-bad", instance="m1", member_id="a1"}', values: 0.1x40}
      - {series: 'quorate_replica_lag_seconds{job="etcd-bad", instance="m1", member_id="b2"}', values: 0+60x40}
    alert_rule_test:
      - alertname: QuorateReplicaLagging
        eval_time: 29m
        exp_alerts:
          - exp_labels: {job: etcd-bad, member_id: b2, severity: warning}
            exp_annotations:
              summary: Replica b2 of etcd-bad is more than 10 seconds behind.
              runbook_url: docs/operations/monitoring.md#quoratereplicalagging

  - name: QuorateAlarmActive
    interval: 1m
    input_series:
      - {series: 'etcd_debugging_server_alarms{job="etcd-good", instance="m1", alarm_type="NOSPACE"}', values: 1x10 0x30}
      - {series: 'etcd_debugging_server_alarms{job="etcd-bad", instance="m1", alarm_type="NOSPACE"}', values: 1x40}
    alert_rule_test:
      - alertname: QuorateAlarmActive
        eval_time: 30m
        exp_alerts:
          - exp_labels: {job: etcd-bad, alarm_type: NOSPACE, severity: critical}
            exp_annotations:
              summary: etcd-bad rejects writes because of the NOSPACE alarm.
              runbook_url: docs/operations/monitoring.md#quoratealarmactive

  - name: QuorateMemberOutOfSpace
    interval: 1m
    input_series:
      - {series: 'quorate_server_out_of_space{job="etcd-good", instance="m1"}', values: 1x10 0x30}
      - {series: 'quorate_server_out_of_space{job="etcd-bad", instance="m1"}', values: 1x40}
    alert_rule_test:
      - alertname: QuorateMemberOutOfSpace
        eval_time: 30m
        exp_alerts:
          - exp_labels: {job: etcd-bad, instance: m1, severity: critical}
            exp_annotations:
              summary: Member m1 is out of disk space or memory.
              runbook_url: docs/operations/monitoring.md#quoratememberoutofspace

  - name: QuorateRequestsFailing
    interval: 1m
    input_series:
      - {series: 'grpc_server_handled_total{job="etcd-good", instance="m1", grpc_type="unary", grpc_code="OK"}', values: 0+100x40}
      - {series: 'grpc_server_handled_total{job="etcd-bad", instance="m1", grpc_type="unary", grpc_code="OK"}', values: 0+100x40}
      - {series: 'grpc_server_handled_total{job="etcd-good", instance="m1", grpc_type="unary", grpc_code="NotFound"}', values: 0+50x40}
      - {series: 'grpc_server_handled_total{job="etcd-bad", instance="m1", grpc_type="unary", grpc_code="NotFound"}', values: 0+50x40}
      - {series: 'grpc_server_handled_total{job="etcd-good", instance="m1", grpc_type="unary", grpc_code="Unavailable"}', values: 0+5x40}
      - {series: 'grpc_server_handled_total{job="etcd-bad", instance="m1", grpc_type="unary", grpc_code="Unavailable"}', values: 0+10x40}
    alert_rule_test:
      - alertname: QuorateRequestsFailing
        eval_time: 30m
        exp_alerts:
          - exp_labels: {job: etcd-bad, instance: m1, severity: warning}
            exp_annotations:
              summary: Member m1 fails more than 5% of its requests.
              runbook_url: docs/operations/monitoring.md#quoraterequestsfailing

  - name: QuorateAuditRecordsDropped
    interval: 1m
    input_series:
      - {series: 'quorate_audit_dropped_records_total{job="etcd-good", instance="m1"}', values: 7x40}
      - {series: 'quorate_audit_dropped_records_total{job="etcd-bad", instance="m1"}', values: 0x25 7x15}
    alert_rule_test:
      - alertname: QuorateAuditRecordsDropped
        eval_time: 30m
        exp_alerts:
          - exp_labels: {job: etcd-bad, instance: m1, severity: warning}
            exp_annotations:
              summary: Member m1 has dropped audit records.
              runbook_url: docs/operations/monitoring.md#quorateauditrecordsdropped

  - name: QuorateRequestsSlow
    interval: 1m
    input_series:
      - {series: 'etcd_server_request_duration_seconds_bucket{job="etcd-good", instance="m1", type="Put", le="0.256"}', values: 0+600x40}
      - {series: 'etcd_server_request_duration_seconds_bucket{job="etcd-good", instance="m1", type="Put", le="0.512"}', values: 0+600x40}
      - {series: 'etcd_server_request_duration_seconds_bucket{job="etcd-good", instance="m1", type="Put", le="+Inf"}', values: 0+600x40}
      - {series: 'etcd_server_request_duration_seconds_bucket{job="etcd-bad", instance="m1", type="Put", le="0.256"}', values: 0x40}
      - {series: 'etcd_server_request_duration_seconds_bucket{job="etcd-bad", instance="m1", type="Put", le="0.512"}', values: 0+600x40}
      - {series: 'etcd_server_request_duration_seconds_bucket{job="etcd-bad", instance="m1", type="Put", le="+Inf"}', values: 0+600x40}
    alert_rule_test:
      - alertname: QuorateRequestsSlow
        eval_time: 30m
        exp_alerts:
          - exp_labels: {job: etcd-bad, instance: m1, severity: warning}
            exp_annotations:
              summary: The 99th percentile of request latency on m1 exceeds 500 ms.
              runbook_url: docs/operations/monitoring.md#quoraterequestsslow

  - name: QuorateFsyncSlow
    interval: 1m
    input_series:
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="etcd-good", instance="m1", le="0.128"}', values: 0+600x40}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="etcd-good", instance="m1", le="0.256"}', values: 0+600x40}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="etcd-good", instance="m1", le="+Inf"}', values: 0+600x40}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="etcd-bad", instance="m1", le="0.128"}', values: 0x40}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="etcd-bad", instance="m1", le="0.256"}', values: 0+600x40}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="etcd-bad", instance="m1", le="+Inf"}', values: 0+600x40}
    alert_rule_test:
      - alertname: QuorateFsyncSlow
        eval_time: 30m
        exp_alerts:
          - exp_labels: {job: etcd-bad, instance: m1, severity: warning}
            exp_annotations:
              summary: The 99th percentile of fsync latency on m1 exceeds 250 ms.
              runbook_url: docs/operations/monitoring.md#quoratefsyncslow

  - name: QuorateBackendCommitSlow
    interval: 1m
    input_series:
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{job="etcd-good", instance="m1", le="0.128"}', values: 0+600x40}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{job="etcd-good", instance="m1", le="0.256"}', values: 0+600x40}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{job="etcd-good", instance="m1", le="+Inf"}', values: 0+600x40}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{job="etcd-bad", instance="m1", le="0.128"}', values: 0x40}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{job="etcd-bad", instance="m1", le="0.256"}', values: 0+600x40}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{job="etcd-bad", instance="m1", le="+Inf"}', values: 0+600x40}
    alert_rule_test:
      - alertname: QuorateBackendCommitSlow
        eval_time: 30m
        exp_alerts:
          - exp_labels: {job: etcd-bad, instance: m1, severity: warning}
            exp_annotations:
              summary: The 99th percentile of commit latency on m1 exceeds 250 ms.
              runbook_url: docs/operations/monitoring.md#quoratebackendcommitslow

  - name: QuoratePeerLatencyHigh
    interval: 1m
    input_series:
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{job="etcd-good", instance="m1", To="b2", le="0.1024"}', values: 0+600x40}
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{job="etcd-good", instance="m1", To="b2", le="0.2048"}', values: 0+600x40}
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{job="etcd-good", instance="m1", To="b2", le="+Inf"}', values: 0+600x40}
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{job="etcd-bad", instance="m1", To="b2", le="0.1024"}', values: 0x40}
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{job="etcd-bad", instance="m1", To="b2", le="0.2048"}', values: 0+600x40}
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{job="etcd-bad", instance="m1", To="b2", le="+Inf"}', values: 0+600x40}
    alert_rule_test:
      - alertname: QuoratePeerLatencyHigh
        eval_time: 30m
        exp_alerts:
          - exp_labels: {job: etcd-bad, instance: m1, To: b2, severity: warning}
            exp_annotations:
              summary: Round trips from m1 to peer b2 take over 200 ms.
              runbook_url: docs/operations/monitoring.md#quoratepeerlatencyhigh

  - name: QuorateApplyBacklog
    interval: 1m
    input_series:
      - {series: 'etcd_server_proposals_committed_total{job="etcd-good", instance="m1"}', values: 5000+900x40}
      - {series: 'etcd_server_proposals_committed_total{job="etcd-bad", instance="m1"}', values: 5000+900x40}
      - {series: 'etcd_server_proposals_applied_total{job="etcd-good", instance="m1"}', values: 4000+900x40}
      - {series: 'etcd_server_proposals_applied_total{job="etcd-bad", instance="m1"}', values: 2000+900x40}
    alert_rule_test:
      - alertname: QuorateApplyBacklog
        eval_time: 30m
        exp_alerts:
          - exp_labels: {job: etcd-bad, instance: m1, severity: warning}
            exp_annotations:
              summary: Member m1 applies entries more slowly than they are committed.
              runbook_url: docs/operations/monitoring.md#quorateapplybacklog

  - name: QuorateQuotaNearlyFull
    interval: 1m
    input_series:
      - {series: 'etcd_server_quota_backend_bytes{job="etcd-good", instance="m1"}', values: 100x40}
      - {series: 'etcd_server_quota_backend_bytes{job="etcd-bad", instance="m1"}', values: 100x40}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{job="etcd-good", instance="m1"}', values: 75x40}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{job="etcd-bad", instance="m1"}', values: 85x40}
    alert_rule_test:
      - alertname: QuorateQuotaNearlyFull
        eval_time: 30m
        exp_alerts:
          - exp_labels: {job: etcd-bad, instance: m1, severity: warning}
            exp_annotations:
              summary: Member m1 uses more than 80% of its storage quota.
              runbook_url: docs/operations/monitoring.md#quoratequotanearlyfull

  - name: QuorateDiskNearlyFull
    interval: 1m
    input_series:
      - {series: 'quorate_disk_size_bytes{job="etcd-good", instance="m1", store="log"}', values: 100x40}
      - {series: 'quorate_disk_size_bytes{job="etcd-bad", instance="m1", store="log"}', values: 100x40}
      - {series: 'quorate_disk_size_bytes{job="etcd-good", instance="m1", store="state"}', values: 100x40}
      - {series: 'quorate_disk_size_bytes{job="etcd-bad", instance="m1", store="state"}', values: 100x40}
      - {series: 'quorate_disk_available_bytes{job="etcd-good", instance="m1", store="log"}', values: 90x40}
      - {series: 'quorate_disk_available_bytes{job="etcd-bad", instance="m1", store="log"}', values: 90x40}
      - {series: 'quorate_disk_available_bytes{job="etcd-good", instance="m1", store="state"}', values: 20x40}
      - {series: 'quorate_disk_available_bytes{job="etcd-bad", instance="m1", store="state"}', values: 10x40}
    alert_rule_test:
      - alertname: QuorateDiskNearlyFull
        eval_time: 30m
        exp_alerts:
          - exp_labels: {job: etcd-bad, instance: m1, severity: warning}
            exp_annotations:
              summary: A disk of member m1 has less than 15% of its space available.
              runbook_url: docs/operations/monitoring.md#quoratedisknearlyfull

  - name: QuorateStateMemoryNearlyFull
    interval: 1m
    input_series:
      - {series: 'quorate_memory_capacity_bytes{job="etcd-good", instance="m1", share="state"}', values: 100x40}
      - {series: 'quorate_memory_capacity_bytes{job="etcd-bad", instance="m1", share="state"}', values: 100x40}
      - {series: 'quorate_memory_capacity_bytes{job="etcd-good", instance="m1", share="storage"}', values: 100x40}
      - {series: 'quorate_memory_capacity_bytes{job="etcd-bad", instance="m1", share="storage"}', values: 100x40}
      - {series: 'quorate_memory_used_bytes{job="etcd-good", instance="m1", share="storage"}', values: 99x40}
      - {series: 'quorate_memory_used_bytes{job="etcd-bad", instance="m1", share="storage"}', values: 99x40}
      - {series: 'quorate_memory_used_bytes{job="etcd-good", instance="m1", share="state"}', values: 75x40}
      - {series: 'quorate_memory_used_bytes{job="etcd-bad", instance="m1", share="state"}', values: 85x40}
    alert_rule_test:
      - alertname: QuorateStateMemoryNearlyFull
        eval_time: 30m
        exp_alerts:
          - exp_labels: {job: etcd-bad, instance: m1, share: state, severity: warning}
            exp_annotations:
              summary: The data of member m1 fills more than 80% of its memory share.
              runbook_url: docs/operations/monitoring.md#quoratestatememorynearlyfull

  - name: QuorateMemoryRejections
    interval: 1m
    input_series:
      - {series: 'quorate_memory_rejections_total{job="etcd-good", instance="m1", share="raft"}', values: 0x27 9x13}
      - {series: 'quorate_memory_rejections_total{job="etcd-bad", instance="m1", share="raft"}', values: 0+1x40}
    alert_rule_test:
      - alertname: QuorateMemoryRejections
        eval_time: 30m
        exp_alerts:
          - exp_labels: {job: etcd-bad, instance: m1, share: raft, severity: warning}
            exp_annotations:
              summary: Member m1 rejects load because its raft share is full.
              runbook_url: docs/operations/monitoring.md#quoratememoryrejections

  - name: QuorateHeapNearlyFull
    interval: 1m
    input_series:
      - {series: 'jvm_memory_max_bytes{job="etcd-good", instance="m1", area="heap"}', values: 100x40}
      - {series: 'jvm_memory_max_bytes{job="etcd-bad", instance="m1", area="heap"}', values: 100x40}
      - {series: 'jvm_memory_used_bytes{job="etcd-good", instance="m1", area="heap"}', values: 95 95 95 50 95 95 95 50 95 95 95 50 95 95 95 50 95 95 95 50 95 95 95 50 95 95 95 50 95 95 95 50}
      - {series: 'jvm_memory_used_bytes{job="etcd-bad", instance="m1", area="heap"}', values: 95x40}
    alert_rule_test:
      - alertname: QuorateHeapNearlyFull
        eval_time: 30m
        exp_alerts:
          - exp_labels: {job: etcd-bad, instance: m1, area: heap, severity: warning}
            exp_annotations:
              summary: The heap of member m1 stays more than 90% full.
              runbook_url: docs/operations/monitoring.md#quorateheapnearlyfull

  - name: QuorateGarbageCollectionHigh
    interval: 1m
    input_series:
      - {series: 'jvm_gc_collection_seconds_total{job="etcd-good", instance="m1", gc="ZGC Major Cycles"}', values: 0+50x40}
      - {series: 'jvm_gc_collection_seconds_total{job="etcd-bad", instance="m1", gc="ZGC Major Cycles"}', values: 0+50x40}
      - {series: 'jvm_gc_collection_seconds_total{job="etcd-good", instance="m1", gc="G1 Young Generation"}', values: 0+12x40}
      - {series: 'jvm_gc_collection_seconds_total{job="etcd-bad", instance="m1", gc="G1 Young Generation"}', values: 0+18x40}
    alert_rule_test:
      - alertname: QuorateGarbageCollectionHigh
        eval_time: 30m
        exp_alerts:
          - exp_labels: {job: etcd-bad, instance: m1, severity: warning}
            exp_annotations:
              summary: Member m1 is paused for garbage collection over 25% of the time.
              runbook_url: docs/operations/monitoring.md#quorategarbagecollectionhigh

  - name: QuorateFileDescriptorsHigh
    interval: 1m
    input_series:
      - {series: 'process_max_fds{job="etcd-good", instance="m1"}', values: 100x40}
      - {series: 'process_max_fds{job="etcd-bad", instance="m1"}', values: 100x40}
      - {series: 'process_open_fds{job="etcd-good", instance="m1"}', values: 35x40}
      - {series: 'process_open_fds{job="etcd-bad", instance="m1"}', values: 45x40}
    alert_rule_test:
      - alertname: QuorateFileDescriptorsHigh
        eval_time: 30m
        exp_alerts:
          - exp_labels: {job: etcd-bad, instance: m1, severity: warning}
            exp_annotations:
              summary: Member m1 uses more than 40% of its file descriptors.
              runbook_url: docs/operations/monitoring.md#quoratefiledescriptorshigh

  - name: QuorateMembershipNotStable
    interval: 1m
    input_series:
      - {series: 'quorate_membership_activity{job="etcd-good", instance="m1", activity="stable"}', values: 1x15 0x25}
      - {series: 'quorate_membership_activity{job="etcd-good", instance="m1", activity="restoring"}', values: 0x40}
      - {series: 'quorate_membership_activity{job="etcd-bad", instance="m1", activity="stable"}', values: 0x40}
      - {series: 'quorate_membership_activity{job="etcd-bad", instance="m1", activity="adding_member"}', values: 1x20 0x20}
      - {series: 'quorate_membership_activity{job="etcd-bad", instance="m1", activity="waiting_for_peers"}', values: 0x20 1x20}
    alert_rule_test:
      - alertname: QuorateMembershipNotStable
        eval_time: 40m
        exp_alerts:
          - exp_labels: {job: etcd-bad, instance: m1, severity: warning}
            exp_annotations:
              summary: Automatic membership on m1 has not been stable for 30 minutes.
              runbook_url: docs/operations/monitoring.md#quoratemembershipnotstable

  - name: QuorateMembershipWaitingForQuorum
    interval: 1m
    input_series:
      - {series: 'quorate_membership_activity{job="etcd-good", instance="m1", activity="waiting_for_quorum"}', values: 1x40}
      - {series: 'etcd_server_has_leader{job="etcd-good", instance="m2"}', values: 1x40}
      - {series: 'quorate_membership_activity{job="etcd-bad", instance="m1", activity="waiting_for_quorum"}', values: 1x40}
      - {series: 'quorate_membership_activity{job="etcd-bad", instance="m2", activity="waiting_for_quorum"}', values: 0x40}
      - {series: 'etcd_server_has_leader{job="etcd-bad", instance="m1"}', values: 0x40}
    alert_rule_test:
      - alertname: QuorateMembershipWaitingForQuorum
        eval_time: 30m
        exp_alerts:
          - exp_labels: {job: etcd-bad, severity: critical}
            exp_annotations:
              summary: etcd-bad has lost its quorum, which automatic membership does not repair.
              runbook_url: docs/operations/monitoring.md#quoratemembershipwaitingforquorum

  - name: QuorateWitnessMemberAlone
    interval: 1m
    input_series:
      - {series: 'quorate_witness_state{job="etcd-good", instance="m1", state="alone"}', values: 0x27 1x13}
      - {series: 'quorate_witness_state{job="etcd-good", instance="m1", state="protected"}', values: 1x27 0x13}
      - {series: 'quorate_witness_state{job="etcd-bad", instance="m1", state="alone"}', values: 1x40}
    alert_rule_test:
      - alertname: QuorateWitnessMemberAlone
        eval_time: 30m
        exp_alerts:
          - exp_labels: {job: etcd-bad, instance: m1, severity: warning}
            exp_annotations:
              summary: Member m1 runs alone, so new writes are on one disk.
              runbook_url: docs/operations/monitoring.md#quoratewitnessmemberalone

  - name: QuorateWitnessMemberWaiting
    interval: 1m
    input_series:
      - {series: 'quorate_witness_state{job="etcd-good", instance="m1", state="waiting"}', values: 1x40}
      - {series: 'etcd_server_has_leader{job="etcd-good", instance="m1"}', values: 0x40}
      - {series: 'etcd_server_has_leader{job="etcd-good", instance="m2"}', values: 1x40}
      - {series: 'quorate_witness_state{job="etcd-bad", instance="m1", state="waiting"}', values: 1x40}
      - {series: 'etcd_server_has_leader{job="etcd-bad", instance="m1"}', values: 0x40}
    alert_rule_test:
      - alertname: QuorateWitnessMemberWaiting
        eval_time: 30m
        exp_alerts:
          - exp_labels: {job: etcd-bad, severity: critical}
            exp_annotations:
              summary: etcd-bad has no leader, and its witness does not let a member continue alone.
              runbook_url: docs/operations/monitoring.md#quoratewitnessmemberwaiting

  - name: QuorateWitnessMembersDiverged
    interval: 1m
    input_series:
      - {series: 'quorate_witness_state{job="etcd-good", instance="m1", state="diverged"}', values: 0x40}
      - {series: 'quorate_witness_state{job="etcd-bad", instance="m1", state="diverged"}', values: 1x40}
    alert_rule_test:
      - alertname: QuorateWitnessMembersDiverged
        eval_time: 30m
        exp_alerts:
          - exp_labels: {job: etcd-bad, severity: critical}
            exp_annotations:
              summary: The two voters of etcd-bad have different histories.
              runbook_url: docs/operations/monitoring.md#quoratewitnessmembersdiverged

  - name: QuorateWitnessUnreachable
    interval: 1m
    input_series:
      - {series: 'quorate_witness_up{job="etcd-good", instance="m1"}', values: 1x27 0x13}
      - {series: 'quorate_witness_up{job="etcd-bad", instance="m1"}', values: 0x40}
    alert_rule_test:
      - alertname: QuorateWitnessUnreachable
        eval_time: 30m
        exp_alerts:
          - exp_labels: {job: etcd-bad, instance: m1, severity: warning}
            exp_annotations:
              summary: Member m1 cannot use its witness, so it cannot fail over.
              runbook_url: docs/operations/monitoring.md#quoratewitnessunreachable

  - name: QuorateWitnessUnprotected
    interval: 1m
    input_series:
      - {series: 'quorate_witness_state{job="etcd-good", instance="m1", state="unprotected"}', values: 0x20 1x20}
      - {series: 'quorate_witness_state{job="etcd-good", instance="m1", state="inactive"}', values: 1x20 0x20}
      - {series: 'quorate_witness_state{job="etcd-bad", instance="m1", state="unprotected"}', values: 1x40}
    alert_rule_test:
      - alertname: QuorateWitnessUnprotected
        eval_time: 30m
        exp_alerts:
          - exp_labels: {job: etcd-bad, instance: m1, severity: warning}
            exp_annotations:
              summary: The witness has not protected member m1 for 15 minutes.
              runbook_url: docs/operations/monitoring.md#quoratewitnessunprotected

  - name: QuorateBackupLagging
    interval: 1m
    input_series:
      - {series: 'quorate_backup_lag_seconds{job="etcd-good", instance="m1"}', values: 5x40}
      - {series: 'etcd_server_has_leader{job="etcd-good", instance="m1"}', values: 1x40}
      - {series: 'quorate_backup_lag_seconds{job="etcd-good", instance="m2"}', values: 0+60x40}
      - {series: 'etcd_server_has_leader{job="etcd-good", instance="m2"}', values: 1x40}
      - {series: 'quorate_backup_lag_seconds{job="etcd-bad", instance="m1"}', values: 0+60x40}
      - {series: 'etcd_server_has_leader{job="etcd-bad", instance="m1"}', values: 1x40}
      - {series: 'quorate_backup_lag_seconds{job="etcd-bad", instance="m2"}', values: 0x40}
      - {series: 'etcd_server_has_leader{job="etcd-bad", instance="m2"}', values: 0x40}
    alert_rule_test:
      - alertname: QuorateBackupLagging
        eval_time: 30m
        exp_alerts:
          - exp_labels: {job: etcd-bad, severity: critical}
            exp_annotations:
              summary: The backup of etcd-bad is more than a minute behind.
              runbook_url: docs/operations/monitoring.md#quoratebackuplagging

  - name: QuorateBackupUploadsFailing
    interval: 1m
    input_series:
      - {series: 'quorate_backup_failures_total{job="etcd-good", instance="m1"}', values: 0x27 9x13}
      - {series: 'quorate_backup_failures_total{job="etcd-bad", instance="m1"}', values: 0+1x40}
    alert_rule_test:
      - alertname: QuorateBackupUploadsFailing
        eval_time: 30m
        exp_alerts:
          - exp_labels: {job: etcd-bad, instance: m1, severity: warning}
            exp_annotations:
              summary: Requests from member m1 to the backup store keep failing.
              runbook_url: docs/operations/monitoring.md#quoratebackupuploadsfailing

  - name: QuorateBackupSnapshotOld
    interval: 1m
    input_series:
      - {series: 'quorate_backup_last_snapshot_timestamp_seconds{job="etcd-good", instance="m1"}', values: 1x240}
      - {series: 'quorate_backup_last_snapshot_timestamp_seconds{job="etcd-bad", instance="m1"}', values: 1x240}
      - {series: 'quorate_backup_last_revision{job="etcd-good", instance="m1"}', values: 7x240}
      - {series: 'quorate_backup_last_revision{job="etcd-bad", instance="m1"}', values: 7+1x240}
    alert_rule_test:
      - alertname: QuorateBackupSnapshotOld
        eval_time: 4h
        exp_alerts:
          - exp_labels: {job: etcd-bad, severity: warning}
            exp_annotations:
              summary: The data of etcd-bad changes, but its last backup snapshot is over 3 hours old.
              runbook_url: docs/operations/monitoring.md#quoratebackupsnapshotold

  - name: QuorateBackupGap
    interval: 1m
    input_series:
      - {series: 'quorate_backup_gaps_total{job="etcd-good", instance="m1"}', values: 1x40}
      - {series: 'quorate_backup_gaps_total{job="etcd-bad", instance="m1"}', values: 0x20 1x20}
    alert_rule_test:
      - alertname: QuorateBackupGap
        eval_time: 30m
        exp_alerts:
          - exp_labels: {job: etcd-bad, severity: warning}
            exp_annotations:
              summary: Some revisions of etcd-bad are missing from its backup.
              runbook_url: docs/operations/monitoring.md#quoratebackupgap

  - name: QuorateClientCertificateExpiring
    interval: 1m
    input_series:
      - {series: 'quorate_client_certificate_expiration_timestamp_seconds{job="etcd-good", instance="m1", user="renewed"}', values: 86400x40}
      - {series: 'quorate_client_certificate_lifetime_seconds{job="etcd-good", instance="m1", user="renewed"}', values: 31536000x40}
      - {series: 'quorate_client_certificate_expiration_timestamp_seconds{job="etcd-good", instance="m2", user="renewed"}', values: 31536000x40}
      - {series: 'quorate_client_certificate_lifetime_seconds{job="etcd-good", instance="m2", user="renewed"}', values: 31536000x40}
      - {series: 'quorate_client_certificate_expiration_timestamp_seconds{job="etcd-good", instance="m1", user="daily"}', values: 86400x40}
      - {series: 'quorate_client_certificate_lifetime_seconds{job="etcd-good", instance="m1", user="daily"}', values: 86400x40}
      - {series: 'quorate_client_certificate_expiration_timestamp_seconds{job="etcd-bad", instance="m1", user="app"}', values: 86400x40}
      - {series: 'quorate_client_certificate_lifetime_seconds{job="etcd-bad", instance="m1", user="app"}', values: 31536000x40}
    alert_rule_test:
      - alertname: QuorateClientCertificateExpiring
        eval_time: 30m
        exp_alerts:
          - exp_labels: {job: etcd-bad, user: app, severity: warning}
            exp_annotations:
              summary: The certificate of user app of etcd-bad expires within 30 days.
              runbook_url: docs/operations/monitoring.md#quorateclientcertificateexpiring
