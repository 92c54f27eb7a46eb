# What unit tests of several rooms share. A library of its own: tests say USES harness.
add_compile_options(-O1)
add_library(writ_harness STATIC sim_disk.c)
add_library(writ_sim_store STATIC sim_store.c)
target_include_directories(writ_sim_store PUBLIC ${CMAKE_SOURCE_DIR}/tests)
target_link_libraries(writ_sim_store PUBLIC writ_tier)
target_include_directories(writ_harness PUBLIC ${CMAKE_SOURCE_DIR}/tests)
target_link_libraries(writ_harness PUBLIC writ_log)

# The deterministic world around one broker: tests say USES world.
add_library(writ_world STATIC catalogue_play.c client.c client_play.c world.c)
writ_link(writ_world USES harness sim_store kafka broker decide catalogue policy sign LIBS libsodium cmocka)

# Several brokers, the catalogue, placement and replication in one process. The functions that the
# linker wraps are those that cluster_plant*.c break on request.
add_executable(cluster_sim cluster.c cluster_caller.c cluster_check.c cluster_client.c cluster_clock.c
               cluster_control.c cluster_group.c cluster_group_check.c cluster_ladder.c cluster_link.c cluster_member.c
               cluster_net.c cluster_plant.c cluster_plant_clock.c cluster_plant_group.c cluster_plant_ladder.c cluster_plant_member.c cluster_raft.c cluster_schema.c cluster_sim.c cluster_writer.c)
target_sources(cluster_sim PRIVATE cluster_consumer.c cluster_contact.c cluster_invariants.c modes.c workload.c)
writ_link(cluster_sim USES harness kafka broker member placement replica decide catalogue policy sign LIBS libsodium sqlite3)
foreach(name IN ITEMS fetcher_follow replica_diverges replica_leader_new replica_leader_assign replica_leader_fetched replica_leader_moved
        replica_leader_propose replica_leader_raise_start decision_begin decision_entry controller_enforced
        lease_end_ms requests_leadership lease_enforced ask_in_force feed_restored
        controller_new group_shard_load group_shard_committed rebuild_replicated rebuild_producers rebuild_truncated rebuild_start_moved
        quarantine_decide sequence_is_stored sequence_check sequence_put_off sequence_lead txn_ids_add plog_stable_offset cut_truncate
        ladder_bound produce_wait admit_ladder ladder_name_of ladder_delay_ms
        members_may_commit group_sync members_resign members_tick groups_resign groups_lead
        reconcile reconcile_would_move group_consumer_heartbeat modern_may_commit modern_loaded mixed_upgrade ownership_give
        groups_check_invariants groups_may_be_old lead_check_poll replica_leader_accepts clock_look broker_step
        broker_check_invariants member_check_invariants mirror_check_invariants planner_plan catalogue_check_invariants
        check_failed)
  target_link_options(cluster_sim PRIVATE "LINKER:--wrap=${name}")
endforeach()
target_sources(cluster_sim PRIVATE sim_statements.c)
foreach(name IN ITEMS sqlite3_prepare_v3 sqlite3_finalize sqlite3_close)
  target_link_options(cluster_sim PRIVATE "LINKER:--wrap=${name}")
endforeach()
# Ids that are stored once, and transactions: clients of their own in the same cluster.
target_sources(cluster_sim PRIVATE exact.c exact_ghost.c exact_ledger.c exact_once.c exact_plant_once.c
               exact_plant_txn.c exact_read.c exact_txn.c)
foreach(name IN ITEMS admit_ids once_memory_truncated once_stamp once_ask once_serve_queries once_summary_add
        gate_check gate_doom txn_check markers_hear partition_stable_offset txn_aborted_add_list txn_outcome_of
        reused_keep resent_check txn_init txn_end group_transaction_end group_offset_is_unstable)
  target_link_options(cluster_sim PRIVATE "LINKER:--wrap=${name}")
endforeach()

# A compacted topic, likewise.
target_sources(cluster_sim PRIVATE table.c table_check.c table_plant.c table_txn.c)
foreach(name IN ITEMS cleaner_has_missed cleaner_segment_ms plog_clean_need plog_clean_begin clean_round_producer
        clean_round_aborted wire_batch_rest plog_set_purged_offset)
  target_link_options(cluster_sim PRIVATE "LINKER:--wrap=${name}")
endforeach()

# The gateway's core on each node, and its clients.
target_sources(cluster_sim PRIVATE sim_gateway.c sim_http.c tagged.c http_plant.c http_senders.c http_streams.c http_uploads.c
               http_rules.c http_masks.c)
writ_link(cluster_sim USES mirror webhook events)
foreach(name IN ITEMS idempotency_stamp wire_batch_set_producer once_memory_find_key scan_next cursor_read ticket_open
        object_sweep_scanned object_index_claim object_index_save_claim object_sweep_decide rule_set_new clearance_of
        read_topic_mask)
  target_link_options(cluster_sim PRIVATE "LINKER:--wrap=${name}")
endforeach()

# Queues and their workers.
target_sources(cluster_sim PRIVATE jobs.c jobs_check.c jobs_log.c jobs_manage.c jobs_operator.c jobs_removal.c share.c http_workers.c
               webhook_owner.c webhook_receiver.c)
foreach(name IN ITEMS queue_acquire queue_apply_ack queue_retry_now queue_acknowledge queue_letters queue_open queue_key
        gateway_acknowledge queue_call_leader endpoint_note webhook_message_of queue_manage queue_give_up
        queue_resume outbox_init suspects_note_rejected view_group_start queue_evict queue_skip
        unfinished_limit_start superseded_check queue_store_workers_ms queue_settings_of)
  target_link_options(cluster_sim PRIVATE "LINKER:--wrap=${name}")
endforeach()

# Damaged bytes, beside the clients of any mode.
target_sources(cluster_sim PRIVATE damage.c damage_plant.c)
foreach(name IN ITEMS plog_read plog_verify damage_tell repair_add scrub_step gather_take)
  target_link_options(cluster_sim PRIVATE "LINKER:--wrap=${name}")
endforeach()

# Faults of peer calls, likewise.
target_sources(cluster_sim PRIVATE cluster_calls.c)
foreach(name IN ITEMS peer_calls_response produce_quarantined)
  target_link_options(cluster_sim PRIVATE "LINKER:--wrap=${name}")
endforeach()

# Disks that are put back or emptied, and unclean elections.
target_sources(cluster_sim PRIVATE accident.c accident_plant.c loss.c loss_check.c loss_history.c)
foreach(name IN ITEMS standing_look replica_compare history_changed_since history_settle view_history_chain)
  target_link_options(cluster_sim PRIVATE "LINKER:--wrap=${name}")
endforeach()

# Tiered storage, beside the clients of any mode.
target_sources(cluster_sim PRIVATE tiered.c tiered_audit.c tiered_check.c tiered_erase.c tiered_plant.c tiered_bucket.c tiered_topics.c
               tiered_rewind.c tiered_space.c)
writ_link(cluster_sim USES sim_store)
foreach(name IN ITEMS tier_trim decide_tier tier_name_parse tier_needs tier_op_verify txn_encode_before tier_manifest_next
        tier_sweep_step partition_find_time tier_section_write tier_log_is_misaligned tier_put_file tier_read_back tier_cover)
  target_link_options(cluster_sim PRIVATE "LINKER:--wrap=${name}")
endforeach()

# A link from a model of Kafka.
target_sources(cluster_sim PRIVATE kafka_model.c kafka_model_wire.c moving.c moving_check.c moving_handover.c moving_plant.c moving_rules.c)
foreach(name IN ITEMS batches_convert copy_fail_by_source copy_append task_ask_source task_call_source survey_find_written
        mirror_commit_item revert_batch_add copy_ask_ids task_ask_catalogue mirror_list_local_groups
        follow_acls_judge follow_schemas_judge
        early_producer_waits denial_is_listed denial_filter revert_partition_begin)
  target_link_options(cluster_sim PRIVATE "LINKER:--wrap=${name}")
endforeach()

# Two clusters, of which one is the other's standby.
target_sources(cluster_sim PRIVATE sites.c sites_catalogue.c sites_consumers.c sites_copies_plant.c sites_end.c sites_logs.c
               sites_operator.c sites_personal.c sites_plant.c sites_producers.c sites_readers.c sites_roles.c)
foreach(name IN ITEMS produce_site_rejects site_ends_find broker_site_hear_term cuts_lead cuts_abort_soon
        history_shared_end restoring_raise_producer_ids site_guard wire_decode_response wire_encode_request
        txn_aborted_put_revoked tail_offsets_apply checkpoint_view_moved
        tier_piece_range erase_rule_of admit_mask_batches)
  target_link_options(cluster_sim PRIVATE "LINKER:--wrap=${name}")
endforeach()

# Erasures, beside the clients of most modes.
target_sources(cluster_sim PRIVATE erasing.c erasing_archive.c erasing_check.c erasing_operator.c erasing_plant.c)
foreach(name IN ITEMS store_wipe_begin erase_from_replicated erase_guard_repair plog_erase_search plog_erase_begin
        cleaner_reach erase_batch leftovers_list erasure_recent_weight_max erasures_summarize)
  target_link_options(cluster_sim PRIVATE "LINKER:--wrap=${name}")
endforeach()

# Access control, beside the clients of most modes.
target_sources(cluster_sim PRIVATE guest.c)
target_link_options(cluster_sim PRIVATE "LINKER:--wrap=access_refused")

# The lease of a standby, and the hold after a restore.
target_sources(cluster_sim PRIVATE sites_stale.c sites_whole.c)
foreach(name IN ITEMS standby_leases_enforce view_disclose unpack_hold)
  target_link_options(cluster_sim PRIVATE "LINKER:--wrap=${name}")
endforeach()

# Backups, restores and recoveries. The first list connects the commands to the simulator.
target_sources(cluster_sim PRIVATE backups.c backups_check.c backups_plant.c backups_records.c backups_recover.c
               backups_restore.c backups_store.c sim_admin.c sim_process.c sim_stream.c)
writ_link(cluster_sim USES backup recover api cli)
foreach(name IN ITEMS stream_open stream_close stream_read stream_write stream_why clock_now_ms clock_monotonic_ms
        clock_pause_ms randombytes_buf randombytes_random location_open location_open_when_free file_read tierstore_new
        tierstore_execute tierstore_free)
  target_link_options(cluster_sim PRIVATE "LINKER:--wrap=${name}")
endforeach()
foreach(name IN ITEMS cli_flag bounds_ask parts_batches location_confirm_written recover_catalogue
        erasing_filter archive_next cut_log_has_decision)
  target_link_options(cluster_sim PRIVATE "LINKER:--wrap=${name}")
endforeach()

# Slow and hung disks, and bad networks.
target_sources(cluster_sim PRIVATE illness.c)
foreach(name IN ITEMS exclusions_keep_out controller_should_resign controller_inherit)
  target_link_options(cluster_sim PRIVATE "LINKER:--wrap=${name}")
endforeach()
add_test(NAME cluster_sim_illness COMMAND cluster_sim --illness --count 12 --quiet)
set_tests_properties(cluster_sim_illness PROPERTIES TIMEOUT 600 LABELS "unit;slow")

# Topics whose syncs are deferred, and losses of power.
target_sources(cluster_sim PRIVATE power.c power_check.c power_clients.c power_plant.c)
foreach(name IN ITEMS deferral_after_event standing_is_best replica_is_better deferred_sync_choose
        deferred_sync_committable)
  target_link_options(cluster_sim PRIVATE "LINKER:--wrap=${name}")
endforeach()

# Idempotent producers whose batches are rejected.
target_sources(cluster_sim PRIVATE rejections.c splitting.c)
foreach(name IN ITEMS txn_note_unstored txn_gap_cause txn_request_split)
  target_link_options(cluster_sim PRIVATE "LINKER:--wrap=${name}")
endforeach()
add_test(NAME cluster_sim_rejections COMMAND cluster_sim --rejections --count 8 --quiet)
add_test(NAME cluster_sim_splitting COMMAND cluster_sim --splitting --count 8 --quiet)
set_tests_properties(cluster_sim_rejections cluster_sim_splitting PROPERTIES TIMEOUT 600 LABELS "unit;slow")

# One client fills the tables that all share.
target_sources(cluster_sim PRIVATE careless.c careless_jobs.c)
foreach(name IN ITEMS share_refuses txn_producers_new)
  target_link_options(cluster_sim PRIVATE "LINKER:--wrap=${name}")
endforeach()
add_test(NAME cluster_sim_careless COMMAND cluster_sim --careless --count 2 --quiet)
set_tests_properties(cluster_sim_careless PROPERTIES TIMEOUT 600 LABELS "unit;slow")

# Groups that pause, while their topic gets more partitions.
target_sources(cluster_sim PRIVATE offsets.c)
target_link_options(cluster_sim PRIVATE "LINKER:--wrap=group_shard_new")
add_test(NAME cluster_sim_offsets COMMAND cluster_sim --offsets --count 5 --quiet)
set_tests_properties(cluster_sim_offsets PROPERTIES TIMEOUT 600 LABELS "unit;slow")

# A service's replies, and the list of overdue records.
target_sources(cluster_sim PRIVATE replies.c replies_check.c)
writ_link(cluster_sim USES replies)
foreach(name IN ITEMS lane_take lane_complete_ms broker_report txn_marker_read join_remove_requests join_note_loss
        progress_new progress_seeks_replies)
  target_link_options(cluster_sim PRIVATE "LINKER:--wrap=${name}")
endforeach()
add_test(NAME cluster_sim_replies COMMAND cluster_sim --replies --count 10 --quiet)
set_tests_properties(cluster_sim_replies PROPERTIES TIMEOUT 600 LABELS "unit;slow")

# Quarantined records, waiting retries and dead letters, which retention leaves alone.
target_sources(cluster_sim PRIVATE kept.c)
foreach(name IN ITEMS kept_records_limit_start view_longest_retention_ms committed_send team_storage_can_keep group_create_empty)
  target_link_options(cluster_sim PRIVATE "LINKER:--wrap=${name}")
endforeach()
add_test(NAME cluster_sim_kept COMMAND cluster_sim --kept --count 6 --quiet)
set_tests_properties(cluster_sim_kept PROPERTIES TIMEOUT 600 LABELS "unit;slow")

# Records with old timestamps, whose retention counts from their arrival.
target_sources(cluster_sim PRIVATE backfill.c)
target_link_options(cluster_sim PRIVATE "LINKER:--wrap=plog_add_arrivals" "LINKER:--wrap=log_arrivals_replay")
add_test(NAME cluster_sim_backfill COMMAND cluster_sim --backfill --count 4 --quiet)
set_tests_properties(cluster_sim_backfill PROPERTIES TIMEOUT 600 LABELS "unit;slow")

# Topics of a single node that get their replicas in a larger cluster.
target_sources(cluster_sim PRIVATE growth.c)
target_link_options(cluster_sim PRIVATE "LINKER:--wrap=replica_growth_applies" "LINKER:--wrap=replica_growth_is_complete")
add_test(NAME cluster_sim_growth COMMAND cluster_sim --growth --count 3 --quiet)
set_tests_properties(cluster_sim_growth PROPERTIES TIMEOUT 600 LABELS "unit;slow")

# Each seed chooses its own features. The first ones are played twice, which checks determinism, and
# some of them once more with sanitizers. The others are divided so that they run side by side.
set(first_seeds --count 4 --twice)
if(WRIT_SANITIZE OR WRIT_AS_SANITIZED)
  set(first_seeds --count 2)
  add_test(NAME cluster_sim_gateway COMMAND cluster_sim --senders --streams --uploads --workers --count 1 --quiet)
  set_tests_properties(cluster_sim_gateway PROPERTIES TIMEOUT 1500 LABELS "unit" COST 50)
endif()
add_test(NAME cluster_sim COMMAND cluster_sim --mix ${first_seeds} --quiet)
set_tests_properties(cluster_sim PROPERTIES TIMEOUT 1500 LABELS "unit" COST 50)
# Some peer calls are too rare for every range of seeds, so the first range must send them all.
set(coverage_from_5 --all-calls)
foreach(first 5 34 63 92)
  add_test(NAME cluster_sim_from_${first}
           COMMAND cluster_sim --mix --seed ${first} --count 29 ${coverage_from_${first}} --all-pairs --quiet)
  set_tests_properties(cluster_sim_from_${first} PROPERTIES TIMEOUT 1200 LABELS "unit;slow" COST 50)
endforeach()

# No seed chooses --link or --power by itself, and --erase has unclean elections only when it is alone.
add_test(NAME cluster_sim_link COMMAND cluster_sim --link --mix --count 6 --quiet)
add_test(NAME cluster_sim_power COMMAND cluster_sim --power --mix --count 6 --quiet)
add_test(NAME cluster_sim_erase COMMAND cluster_sim --erase --count 12 --quiet)
set_tests_properties(cluster_sim_link cluster_sim_power cluster_sim_erase
                     PROPERTIES TIMEOUT 1200 LABELS "unit;slow")

# A third of the mixed seeds have a backup job. These add changes of history, which are rare there.
add_test(NAME cluster_sim_backup_losses COMMAND cluster_sim --backup --losses --count 6 --quiet)
add_test(NAME cluster_sim_backup_standby COMMAND cluster_sim --backup --standby --seed 19 --count 4 --quiet)
set_tests_properties(cluster_sim_backup_losses cluster_sim_backup_standby PROPERTIES TIMEOUT 600 LABELS "unit;slow")

set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS found_seeds.txt)
file(STRINGS found_seeds.txt found REGEX "^-")
foreach(line IN LISTS found)
  string(REGEX REPLACE "[- ]+" "_" name "cluster_sim${line}")
  separate_arguments(arguments UNIX_COMMAND "${line}")
  add_test(NAME ${name} COMMAND cluster_sim ${arguments} --quiet)
  set_tests_properties(${name} PROPERTIES TIMEOUT 300 LABELS "unit;slow")
endforeach()

# The list of expected failures gives each exemption its constant, and each case its test. A change to the
# broker changes what a seed plays, so the test ends at the first of several seeds that shows the fault.
set(expected ${CMAKE_SOURCE_DIR}/tests/expected-failures.txt)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${expected})
file(READ ${expected} text)
string(REGEX MATCHALL "\n[^ #\n]+ +(simulator|unit)" faults "${text}")
set(definitions "")
foreach(fault IN LISTS faults)
  string(REGEX MATCH "[^ \n]+" name "${fault}")
  string(MAKE_C_IDENTIFIER ${name} id)
  string(APPEND definitions "KNOWN_FAULT(${id}, \"${name}\")\n")
  if(fault MATCHES "simulator$")
    add_test(NAME cluster_sim_expected_${id} COMMAND cluster_sim --expect ${name} --count 200 --quiet)
    set_tests_properties(cluster_sim_expected_${id} PROPERTIES TIMEOUT 1800 LABELS "unit;slow")
  endif()
endforeach()
file(GENERATE OUTPUT known_faults.def CONTENT "${definitions}")
target_include_directories(cluster_sim PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
target_sources(cluster_sim PRIVATE known_faults.c cluster_scripts.c plant_scripts.c sites_scripts.c)

set(plants ${CMAKE_CURRENT_SOURCE_DIR}/cluster_plants.sh $<TARGET_FILE:cluster_sim> 600)
add_test(NAME cluster_sim_plants COMMAND ${plants} --sample)
add_test(NAME cluster_sim_plants_long COMMAND ${plants})
set_tests_properties(cluster_sim_plants cluster_sim_plants_long PROPERTIES TIMEOUT 1800 LABELS "unit;slow" COST 100)
set_property(TEST cluster_sim_plants_long APPEND PROPERTY LABELS soak)

# Redrives that take each other's claims over.
target_sources(cluster_sim PRIVATE redrives.c)
target_link_options(cluster_sim PRIVATE "LINKER:--wrap=redrive_check_conditions")
add_test(NAME cluster_sim_redrives COMMAND cluster_sim --redrives --count 6 --quiet)
set_tests_properties(cluster_sim_redrives PROPERTIES TIMEOUT 600 LABELS "unit;slow")

# The coordinator's part of a rename, and a reader over HTTP that commits after it.
target_sources(cluster_sim PRIVATE renames.c)
target_link_options(cluster_sim PRIVATE "LINKER:--wrap=group_rename_end" "LINKER:--wrap=deleted_offsets_note")
add_test(NAME cluster_sim_renames COMMAND cluster_sim --renames --count 4 --quiet)
set_tests_properties(cluster_sim_renames PROPERTIES TIMEOUT 600 LABELS "unit;slow")
