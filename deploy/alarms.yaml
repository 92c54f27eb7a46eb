# Alarms for Prometheus; docs/reference/alarms.md says what each one means and what to do.
# In prometheus.yml:  rule_files: [alarms.yaml]  and a scrape job named "writ" with each node's admin
# address. severity "page": wake somebody; "ticket": in working hours.
# Rules that test the age of the process also report what happened before its first scrape.
# Generated from governance/alarm/alarms.def.
groups:
  - name: writ-nodes
    rules:
      - alert: WritNodeDown
        expr: up{job="writ"} == 0
        for: 1m
        labels: {severity: page}
        annotations: {summary: "{{ $labels.instance }} is not responding"}
      - alert: WritNodeSlow
        expr: max by (job, peer, symptom) (writ_node_slow) > 0
        for: 1m
        labels: {severity: ticket}
        annotations: {summary: "node {{ $labels.peer }} is slow ({{ $labels.symptom }}), and other nodes take its roles where possible"}
      - alert: WritNodeFlapping
        expr: max by (job, peer) (writ_node_probation{cause="repeated absence"}) > 0
        labels: {severity: ticket}
        annotations: {summary: "node {{ $labels.peer }} has failed repeatedly, and other nodes lead where possible"}
      - alert: WritPartitionsOffline
        expr: max by (job) (writ_partitions_offline) > 0
        for: 10s
        labels: {severity: page}
        annotations: {summary: "{{ $value }} partitions have no leader"}
      - alert: WritTransactionHoldsReaders
        expr: max by (job) (writ_transaction_oldest_open_seconds) > 1200
        labels: {severity: page}
        annotations: {summary: "a transaction has been open for {{ $value }} s and is blocking read_committed consumers"}
      - alert: WritNoController
        expr: writ_controller == -1 unless on (job) writ_controller_here == 1
        for: 15s
        labels: {severity: page}
        annotations: {summary: "{{ $labels.instance }} has no controller: a majority of the voters is unreachable"}
      - alert: WritPartitionsUnderMinIsr
        expr: sum by (job) (writ_partitions_under_min_isr) > 0
        for: 30s
        labels: {severity: page}
        annotations: {summary: "{{ $value }} partitions have too few in-sync replicas and reject acks=all"}
      - alert: WritCataloguesDiffer
        expr: writ_catalogue_digests_differ == 1
        labels: {severity: page}
        annotations: {summary: "nodes have different catalogues after the same changes"}
      - alert: WritAcknowledgedRecordsTakenBack
        expr: increase(writ_truncations_committed_total[10m]) > 0 or (writ_truncations_committed_total > 0 and time() - process_start_time_seconds < 600)
        labels: {severity: page}
        annotations: {summary: "{{ $labels.instance }} truncated acknowledged records"}
      - alert: WritRecordsDiscarded
        expr: writ_discarded_review_files > 0 or writ_tier_unused_directories > 0
        labels: {severity: ticket}
        annotations: {summary: "{{ $labels.instance }} has discarded records, or found unused ones in the tier store, that may be the last copy"}
      - alert: WritLeaderOutdated # the counter rises before the first scrape, which increase() would miss
        expr: writ_outdated_leaders_total > 0 unless writ_outdated_leaders_total == writ_outdated_leaders_total offset 10m
        labels: {severity: page}
        annotations: {summary: "{{ $labels.instance }} was elected although it lacked acknowledged records"}
      - alert: WritAuditDamaged
        expr: writ_audit_damaged == 1
        labels: {severity: ticket}
        annotations: {summary: "the audit file of {{ $labels.instance }} does not continue the hash chain"}
      - alert: WritCertificateEnds
        expr: (writ_certificate_expiry_seconds > 0) - time() < 90 * 86400
        labels: {severity: ticket}
        annotations: {summary: "the certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"}
      - alert: WritAuthorityEnds
        expr: (writ_authority_expiry_seconds > 0) - time() < 365 * 86400
        labels: {severity: ticket}
        annotations: {summary: "the cluster's certificate authority expires in {{ $value | humanizeDuration }}"}
      - alert: WritClientCertificateEnds # a short-lived certificate is due later than two weeks before its expiry
        expr: writ_tls_certificate_expiry_seconds - time() < 14 * 86400 unless writ_tls_certificate_renewal_seconds > time()
        labels: {severity: ticket}
        annotations: {summary: "the certificate that {{ $labels.instance }} presents to clients expires in {{ $value | humanizeDuration }}"}
      - alert: WritTlsReloadFailed
        expr: writ_tls_reload_failed == 1
        for: 1m
        labels: {severity: ticket}
        annotations: {summary: "{{ $labels.instance }} cannot load its TLS files and would fail to restart or to serve clients"}
      - alert: WritPartitionsUnderReplicated
        expr: sum by (job) (writ_partitions_under_replicated) > 0
        for: 1m
        labels: {severity: ticket}
        annotations: {summary: "{{ $value }} partitions have a replica that is not in sync"}
      - alert: WritNodeFenced
        expr: writ_nodes_fenced > 0
        for: 1m
        labels: {severity: ticket}
        annotations: {summary: "{{ $value }} nodes are down, unreachable or not caught up"}
      - alert: WritRulesNotConfirmed
        expr: writ_lease_seconds < 0 or rate(writ_lease_refusals_total[1m]) > 0
        for: 15s
        labels: {severity: ticket}
        annotations: {summary: "{{ $labels.instance }} rejects writes to governed topics: its catalogue lease has expired"}
      - alert: WritClockDoubted
        expr: writ_clock_doubted == 1
        for: 1m
        labels: {severity: ticket}
        annotations: {summary: "{{ $labels.instance }} does not trust its clock and has suspended time-based deletion"}
      - alert: WritClockOff
        expr: abs(writ_clock_off_seconds) > 60 or abs(writ_clock_ahead_seconds) > 10
        for: 15s
        labels: {severity: ticket}
        annotations: {summary: "the clock of {{ $labels.instance }}, or the controller's, is off by {{ $value }} s"}
      - alert: WritClockUnguarded
        expr: writ_clock_guard_impaired == 1
        for: 5m
        labels: {severity: ticket}
        annotations: {summary: "the guard against a wrong clock is impaired on {{ $labels.instance }}; see writ status"}
      - alert: WritNodeNotReachable
        expr: writ_link_connected < writ_link_peers
        for: 5m
        labels: {severity: ticket}
        annotations: {summary: "{{ $labels.instance }} cannot reach all other nodes"}
      - alert: WritIssuerUnreachable
        expr: writ_oauth_issuer_reachable == 0
        for: 10m
        labels: {severity: ticket}
        annotations: {summary: "{{ $labels.instance }} cannot fetch the keys of the token issuer"}
      - alert: WritStrangersKnock
        expr: rate(writ_link_refused_total[5m]) > 0 or rate(writ_replica_handshakes_rejected_total[5m]) > 0
        for: 5m
        labels: {severity: ticket}
        annotations: {summary: "{{ $labels.instance }} is rejecting peer connections with an invalid certificate or key"}
      - alert: WritOtherDataFolder
        expr: increase(writ_link_strangers_total[10m]) > 0
        labels: {severity: ticket}
        annotations: {summary: "a node connected to {{ $labels.instance }} with a data directory other than its registered one"}
      - alert: WritControllerChanges
        expr: round(sum by (job) (increase(writ_raft_elections_total[10m]))) > 3
        labels: {severity: ticket}
        annotations: {summary: "the controller changed {{ $value | humanize }} times in ten minutes"}
      - alert: WritFollowerAtTheEdge
        expr: rate(writ_isr_proposals_total[10m]) > 0.05 and on (job) max by (job) (writ_nodes_fenced) == 0
        for: 20m
        labels: {severity: ticket}
        annotations: {summary: "in-sync replicas of partitions that {{ $labels.instance }} leads keep changing"}

  - name: writ-room
    rules:
      - alert: WritDiskNearlyFull # less than twice free-space-min is free
        expr: writ_disk_free_bytes < 2 * writ_disk_free_min_bytes
        for: 1m
        labels: {severity: ticket}
        annotations: {summary: "the disk of {{ $labels.instance }} is nearly full"}
      - alert: WritWritesRefused
        expr: writ_log_append_room_bytes == 0
        for: 30s
        labels: {severity: page}
        annotations: {summary: "{{ $labels.instance }} rejects writes: its disk is full or has stalled"}
      - alert: WritDamagedRecords
        expr: increase(writ_corrupt_ranges_total[10m]) > 0 or (writ_corrupt_ranges_total > 0 and time() - process_start_time_seconds < 600) or increase(writ_damage_found_total[1h]) > 0 or (writ_damage_found_total > 0 and time() - process_start_time_seconds < 3600)
        labels: {severity: ticket}
        annotations: {summary: "{{ $labels.instance }} found damaged records; check its disk"}
      - alert: WritDamageNotRepaired
        expr: writ_damaged_ranges > writ_damaged_ranges_lost
        for: 5m
        labels: {severity: page}
        annotations: {summary: "{{ $labels.instance }} cannot repair damaged records; see writ scrub --status"}
      - alert: WritDamageLost
        expr: writ_damaged_ranges_lost > 0
        labels: {severity: page}
        annotations: {summary: "damaged records on {{ $labels.instance }} have no intact copy; consumers stop there"}
      - alert: WritRulesBehind
        expr: writ_catalogue_enforced_version < writ_catalogue_version
        for: 15s
        labels: {severity: ticket}
        annotations: {summary: "the data thread of {{ $labels.instance }} is behind in applying catalogue changes"}
      - alert: WritDiskSlow
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(writ_journal_sync_seconds_bucket[5m]))) > 0.25
        for: 5m
        labels: {severity: ticket}
        annotations: {summary: "p99 journal sync latency is {{ $value | humanizeDuration }} on {{ $labels.instance }}"}
      - alert: WritThreadSaturated
        expr: rate(writ_thread_cpu_seconds_total[5m]) > 0.9
        for: 15m
        labels: {severity: ticket}
        annotations: {summary: "the thread {{ $labels.thread }} of {{ $labels.instance }} has no processor time to spare"}
      - alert: WritHeavyRequests
        expr: writ_connections_resting > 0
        for: 10m
        labels: {severity: ticket}
        annotations: {summary: "clients of {{ $labels.instance }} keep sending expensive requests"}
      - alert: WritMemoryUsedUp
        expr: writ_connections_stalled > 0
        for: 5m
        labels: {severity: ticket}
        annotations: {summary: "{{ $value }} connections of {{ $labels.instance }} are waiting for memory"}
      - alert: WritLimitFull
        expr: writ_limit_full > 0
        labels: {severity: ticket}
        annotations: {summary: "{{ $labels.limit }} is full on {{ $labels.instance }}; its largest holder is {{ $labels.principal }} of the team {{ $labels.team }}"}
      - alert: WritTeamStorageFull
        expr: max by (job, team) (writ_team_storage_full) > 0
        labels: {severity: ticket}
        annotations: {summary: "the topics of the team {{ $labels.team }} reject records: it has reached its storage quota"}
      - alert: WritKeptRecordsNearlyFull
        expr: max by (job, team) (100 * writ_team_kept_bytes / writ_team_kept_limit_bytes) >= 80 < 100
        labels: {severity: ticket}
        annotations: {summary: "the quarantined records and dead letters of the team {{ $labels.team }} have nearly used up their room"}
      - alert: WritKeptRecordsFull
        expr: max by (job, team) (writ_team_kept_bytes / writ_team_kept_limit_bytes) >= 1
        labels: {severity: page}
        annotations: {summary: "the team {{ $labels.team }} has no room for more quarantined records and dead letters"}
      - alert: WritOnceMemoryNearlyFull
        expr: writ_once_memory_bytes / writ_once_memory_limit_bytes > 0.8
        for: 5m
        labels: {severity: ticket}
        annotations: {summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of once-memory"}
      - alert: WritOnceMemoryFull
        expr: increase(writ_once_full_total[5m]) > 0
        labels: {severity: page}
        annotations: {summary: "{{ $labels.instance }} rejects records with new IDs: once-memory is full"}
      - alert: WritReplayMemoryFull
        expr: increase(writ_replay_full_total[5m]) > 0
        labels: {severity: page}
        annotations: {summary: "{{ $labels.instance }} rejects signed records: replay-memory is full"}
      - alert: WritCompactionLate
        expr: writ_compaction_late_milliseconds > 60000
        for: 5m
        labels: {severity: ticket}
        annotations: {summary: "compaction on {{ $labels.instance }} is more than a minute behind a topic's maximum lag"}
      - alert: WritCompactionFails
        expr: writ_compaction_failing_replicas > 0
        for: 15m
        labels: {severity: ticket}
        annotations: {summary: "compaction of {{ $value }} replicas keeps failing on {{ $labels.instance }}"}
      - alert: WritCatalogueNearlyFull
        expr: writ_catalogue_state_bytes > 120 * 1024 * 1024 or writ_catalogue_state_bytes - writ_catalogue_erasure_bytes > 60 * 1024 * 1024
        labels: {severity: ticket}
        annotations: {summary: "the catalogue is at more than three quarters of a limit, with {{ $value | humanize1024 }}B"}
      - alert: WritFinding
        expr: max by (job, code) (writ_findings{severity="critical"} or writ_findings{code=~".+[.]expires|limit.approaching"}) > 0
        for: 2h
        labels: {severity: ticket}
        annotations: {summary: "writ doctor reports {{ $labels.code }}"}
      - alert: WritBackupOld
        expr: min by (job) (writ_backup_age_seconds) > 26 * 3600
        for: 5m
        labels: {severity: ticket}
        annotations: {summary: "the last complete backup finished {{ $value | humanizeDuration }} ago"}
      - alert: WritBackupDamaged
        expr: max by (job) (writ_backup_damaged) == 1
        for: 5m
        labels: {severity: ticket}
        annotations: {summary: "a backup has damaged files that cannot be repaired"}
      - alert: WritRestoreOpen
        expr: max by (job) (writ_restore_open) == 1
        for: 1h
        labels: {severity: ticket}
        annotations: {summary: "a restore has been open for an hour; compaction and redrive are paused"}
      - alert: WritClusterHeld
        expr: max by (job) (writ_restore_held) == 1
        for: 15m
        labels: {severity: ticket}
        annotations: {summary: "records are held from clients after a restore or a recovery"}
      - alert: WritErasurePending
        expr: max by (job) (writ_erasure_pending_age_seconds) > 3600
        for: 5m
        labels: {severity: ticket}
        annotations: {summary: "an erasure has been unconfirmed for {{ $value | humanizeDuration }}; see writ erase status"}
      - alert: WritErasureAwaitsBackup
        expr: max by (job) (writ_erasure_backup_wait_seconds) > 26 * 3600
        for: 5m
        labels: {severity: ticket}
        annotations: {summary: "an erasure has waited for a backup for {{ $value | humanizeDuration }}; see writ erase status"}
      - alert: WritRefusalsNotWritten
        expr: increase(writ_ledger_dropped_total[5m]) > 0 or increase(writ_ledger_failed_total[5m]) > 0
        labels: {severity: ticket}
        annotations: {summary: "the ledger on {{ $labels.instance }} is dropping rejections: it cannot keep up or cannot write"}

  - name: writ-tier
    rules:
      - alert: WritTierStoreFails
        expr: writ_tier_failing_seconds > 60
        labels: {severity: ticket}
        annotations: {summary: "the tier store fails the operation {{ $labels.operation }} of {{ $labels.instance }}: {{ $labels.cause }}"}
      - alert: WritTierStoreNotReady
        expr: writ_tier_store_ready == 0
        for: 5m
        labels: {severity: ticket}
        annotations: {summary: "{{ $labels.instance }} has no tier store, has not found the cluster's marker in it, or shares it with a copy of the cluster"}
      - alert: WritTierUploadsBehind
        expr: writ_tier_upload_lag_seconds > 300
        labels: {severity: ticket}
        annotations: {summary: "uploads of {{ $labels.instance }} are {{ $value | humanizeDuration }} behind, and its disk is filling"}
      - alert: WritTierReadsFail
        expr: increase(writ_tier_read_errors_total[2m]) > 0
        for: 5m
        labels: {severity: page}
        annotations: {summary: "readers on {{ $labels.instance }} cannot get tiered records"}
      - alert: WritTierDamaged
        expr: writ_tier_damaged_partitions > 0
        labels: {severity: page}
        annotations: {summary: "{{ $value }} partitions of {{ $labels.instance }} have damaged or missing objects in the tier store"}

  - name: writ-links
    rules:
      - alert: WritLinkFails
        expr: max by (job, link) (writ_link_problems) > 0
        for: 2m
        labels: {severity: ticket}
        annotations: {summary: "the link {{ $labels.link }} is failing: see writ link status"}
      - alert: WritLinkBehind # while a link gains as a whole, some topics wait for others
        expr: max by (job, link, topic) (writ_link_lag_seconds > 60 unless delta(writ_link_lag_records[5m]) < 0) unless on (job, link) sum by (job, link) (delta(writ_link_lag_records[5m]) and writ_link_lag_seconds > 60) < 0
        for: 5m
        labels: {severity: ticket}
        annotations: {summary: "the copy of {{ $labels.topic }} is more than a minute behind and is not catching up"}
      - alert: WritLinkTopicStopped
        expr: max by (job, link, topic, code) (writ_link_topic_fault{code!="link.written"}) > 0
        labels: {severity: page}
        annotations: {summary: "the link {{ $labels.link }} has stopped copying {{ $labels.topic }}: {{ $labels.code }}"}
      - alert: WritLinkSourceWritten
        expr: max by (job, link, topic) (writ_link_topic_fault{code="link.written"}) > 0
        labels: {severity: page}
        annotations: {summary: "{{ $labels.topic }} is promoted, but a producer has written to it at the source"}

  - name: writ-sites
    rules:
      - alert: WritSiteTwoPrimaries
        expr: max by (job) (writ_site_role{role="deposed"} or (writ_site_role{role="primary"} and on (job, instance) writ_site_partner_role{role="primary"}))
        for: 30s
        labels: {severity: page}
        annotations: {summary: "both sites have been primaries at once: move all clients to the newer one, and resync the other"}
      - alert: WritSiteNotCopying
        expr: max by (job) (writ_site_partner_role{role="deposed"} or (writ_site_role{role=~"primary|standby"} unless on (job, instance) writ_site_term))
        for: 5m
        labels: {severity: ticket}
        annotations: {summary: "the sites may not be copying: one waits for a resync or has no Link"}
      - alert: WritSiteSwitchStuck
        expr: max by (job) (writ_site_role{role=~"draining|frozen|taking-over"})
        for: 1m
        labels: {severity: page}
        annotations: {summary: "a switchover or failover is holding up writes: see writ link status"}

  # A verdict's series begins with its first records, which increase() misses. A series with fewer samples than its node
  # is therefore counted in full.
  - name: writ-contracts
    rules:
      - alert: RecordsRejected
        expr: floor(sum by (job, topic) ((writ_verdicts_total{code!~"accepted|catalogue.stale"} and count_over_time(writ_verdicts_total{code!~"accepted|catalogue.stale"}[10m]) < on (job, instance) group_left () max by (job, instance) (count_over_time(process_start_time_seconds[10m]))) or increase(writ_verdicts_total{code!~"accepted|catalogue.stale"}[10m]))) > 1
        labels: {severity: ticket}
        annotations: {summary: "{{ $value }} records for {{ $labels.topic }} were rejected in 10 minutes"}
      - alert: ValidRecordsRejected
        expr: floor(sum by (job, topic) ((writ_topic_valid_records_rejected_total and count_over_time(writ_topic_valid_records_rejected_total[10m]) < on (job, instance) group_left () max by (job, instance) (count_over_time(process_start_time_seconds[10m]))) or increase(writ_topic_valid_records_rejected_total[10m]))) > 0
        labels: {severity: ticket}
        annotations: {summary: "{{ $value }} valid records for {{ $labels.topic }} were rejected in 10 minutes because their batches had invalid ones; with mode: quarantine they are stored"}
      - alert: RecordsQuarantined
        expr: floor(sum by (job, topic) ((writ_quarantined_total and count_over_time(writ_quarantined_total[10m]) < on (job, instance) group_left () max by (job, instance) (count_over_time(process_start_time_seconds[10m]))) or increase(writ_quarantined_total[10m]))) > 1
        labels: {severity: ticket}
        annotations: {summary: "{{ $value }} records for {{ $labels.topic }} were quarantined in 10 minutes"}
      - alert: RecordsWithheld
        expr: sum by (job, topic) ((writ_masked_withheld_total and count_over_time(writ_masked_withheld_total[10m]) < on (job, instance) group_left () max by (job, instance) (count_over_time(process_start_time_seconds[10m]))) or increase(writ_masked_withheld_total[10m])) > 0
        labels: {severity: ticket}
        annotations: {summary: "Records of {{ $labels.topic }} cannot be masked, and readers without clearance do not get them"}

  - name: writ-consumers
    rules:
      - alert: GroupFallsBehind
        expr: max by (job, group, topic) (writ_group_lag_seconds unless on (job, group, topic, partition) writ_queue_overdue_seconds <= 300) > 300 unless on (job, group, topic) writ_group_webhook == 0 unless on (job, group) max by (job, group) (writ_group_webhook) == 0
        for: 5m
        labels: {severity: ticket}
        annotations: {summary: "{{ $labels.group }} is more than five minutes behind on {{ $labels.topic }}"}
      - alert: GroupNeverCommits
        expr: max by (job, group, topic) (writ_group_uncommitted_records and delta(writ_group_uncommitted_records[10m]) > 0)
        for: 5m
        labels: {severity: ticket}
        annotations: {summary: "{{ $labels.group }} receives new records from {{ $labels.topic }} but has never committed an offset"}
      - alert: GroupNeverCatchesUp
        expr: sum by (job, group) (writ_group_lag_records unless on (job, group, topic) writ_group_webhook == 0) > 1000 and sum by (job, group) (deriv(writ_group_lag_records[15m]) unless on (job, group, topic) writ_group_webhook == 0) > 0 unless on (job, group) max by (job, group) (writ_group_webhook) == 0
        for: 30m
        labels: {severity: ticket}
        annotations: {summary: "{{ $labels.group }} consumes more slowly than records are produced"}
      - alert: GroupHasNobody # Consumers that assign partitions themselves, like Flink's, are no members, but they advance.
        expr: max by (job, group) (writ_group_size) == 0 and sum by (job, group) (writ_group_lag_records unless on (job, group, topic, partition) writ_queue_overdue_seconds == 0) > 0 unless on (job, group) (writ_group_webhook or writ_queue_served_partitions > 0) unless (max by (job, group) (writ_group_lag_seconds) == 0 or sum by (job, group) (resets(writ_group_lag_seconds[5m])) > 0)
        for: 10m
        labels: {severity: ticket}
        annotations: {summary: "{{ $labels.group }} has unread records and no members"}
      - alert: GroupsExpiredEarly
        expr: increase(writ_groups_expired_early_total[60m]) > 0
        labels: {severity: ticket}
        annotations: {summary: "idle groups have lost their offsets on {{ $labels.instance }}, because their holder has filled the memory for groups"}
      - alert: GroupRebalances
        expr: max by (job, group) (writ_group_size{state=~"PreparingRebalance|CompletingRebalance|Assigning|Reconciling"}) > 0
        for: 5m
        labels: {severity: ticket}
        annotations: {summary: "{{ $labels.group }} keeps rebalancing: its members are slow, or keep joining and leaving"}
      - alert: RetriesOverdue
        expr: max by (job, topic) (writ_retry_overdue_seconds) > 3600
        for: 5m
        labels: {severity: ticket}
        annotations: {summary: "a record in {{ $labels.topic }} has been due for {{ $value | humanizeDuration }}"}
      - alert: GroupHasDeadLetters
        expr: sum by (job, group, topic) (writ_retry_dead_records) > 0
        for: 1m
        labels: {severity: ticket}
        annotations: {summary: "{{ $labels.group }} has given up on {{ $value }} records of {{ $labels.topic }}"}
      - alert: RepliesOverdue
        expr: sum by (job, team, service, topic) (writ_replies_overdue) > 0
        for: 1m
        labels: {severity: ticket}
        annotations: {summary: "{{ $labels.service }} of the team {{ $labels.team }} has not sent {{ $value }} replies to {{ $labels.topic }} in time"}
      - alert: RepliesNotChecked
        expr: min by (job, team, service, topic) (writ_replies_checking) == 0
        for: 10m
        labels: {severity: ticket}
        annotations: {summary: "the replies of {{ $labels.service }} of the team {{ $labels.team }} to {{ $labels.topic }} are not being checked"}
      - alert: QueueFull
        expr: sum by (job, group, topic) (writ_queue_full_partitions) > 0
        for: 5m
        labels: {severity: ticket}
        annotations: {summary: "{{ $labels.group }} has so many unfinished records of {{ $labels.topic }} that it gets no new ones"}
      - alert: QueueRecordsAtRisk
        expr: sum by (job, group, topic) (writ_queue_at_risk_partitions) > 0 or count by (job, group, topic) (writ_group_retention_used_percent >= 80 < 100)
        for: 1m
        labels: {severity: ticket}
        annotations: {summary: "retention will soon remove records of {{ $labels.topic }} that {{ $labels.group }} has not finished"}
      - alert: QueueRecordsLost
        expr: increase(writ_queue_lost_records_total[10m]) > 0 or (writ_queue_lost_records_total > 0 and time() - process_start_time_seconds < 600) or count by (job, instance, group, topic) (writ_group_retention_used_percent == 100)
        labels: {severity: ticket}
        annotations: {summary: "{{ $labels.instance }} reports that records were removed before a queue had processed them"}
      - alert: QueueRecordsDropped
        expr: increase(writ_queue_dropped_records_total[10m]) > 0 or (writ_queue_dropped_records_total > 0 and time() - process_start_time_seconds < 600)
        labels: {severity: ticket}
        annotations: {summary: "a queue on {{ $labels.instance }} has given up records without keeping dead letters"}
      - alert: QuarantineRecordsAtRisk
        expr: sum by (job, topic) (writ_quarantine_at_risk_partitions) > 0
        for: 1m
        labels: {severity: ticket}
        annotations: {summary: "retention will soon remove quarantined records of {{ $labels.topic }}"}
      - alert: DeadLettersAtRisk
        expr: sum by (job, topic) (writ_retry_at_risk_partitions) > 0
        for: 1m
        labels: {severity: ticket}
        annotations: {summary: "retention will soon remove unprocessed records of {{ $labels.topic }}"}
      - alert: WebhookStalled
        expr: writ_webhook_stalled > 0
        for: 5m
        labels: {severity: ticket}
        annotations: {summary: "{{ $value }} webhooks of {{ $labels.instance }} are paused, disabled or blocked"}
      - alert: GroupLagUnknown
        expr: max by (job) (writ_group_lag_unknown) > 0
        for: 5m
        labels: {severity: ticket}
        annotations: {summary: "consumer lag is unknown because partition leaders are not reporting offsets"}
