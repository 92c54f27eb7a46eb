writ_room(NAME broker PURE
          SOURCES broker.c catalogue_wait.c cleaner.c conn.c coordinator.c deletes.c effects.c fetch_session.c fetch_wait.c fetched.c
          fetcher.c fetcher_copy.c fetcher_request.c follow.c group_topics.c groups.c idmap.c isr.c retry_delay.c lag.c lead.c lease.c login.c login_guard.c metrics.c
          txn_outcome.c health.c idempotency.c outcomes.c once.c once_ask.c once_memory.c unread.c
          nodes.c offsets.c partition.c produce.c produce_ack.c produce_response.c produce_validate.c quarantine.c quotas.c rebuild.c
          damage_audit.c damage_report.c repair.c repair_gather.c repair_peer.c scrub.c
          append.c fetch_gaps.c fetch_read.c old_forms.c peer_call.c peer_serve.c pending.c
          transactions.c txn_gate.c txn_markers.c txn_shard.c
          replays.c report.c restore.c permissions.c role.c sequence.c stable.c start.c topics.c visible.c waiters.c
          USES access base policy sasl sign catalogue wire log txn admit replica timer quota group)
