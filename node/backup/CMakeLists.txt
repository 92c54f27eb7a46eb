writ_room(NAME backup
  SOURCES bounds.c cut.c cut_log.c link_import.c load.c load_offsets.c manifest.c offsets.c parts.c location_directory.c
          location_s3.c registry.c registry_source.c restore.c restore_catalogue.c restore_check.c
          restore_records.c saved.c s3.c salvage.c compare.c save.c save_audit.c save_damage.c
          kept.c manifest_json.c overlap.c save_changes.c save_cut.c save_history.c save_read.c
          resync.c resync_positions.c resync_site.c surplus.c surplus_objects.c
          save_records.c save_state.c save_topics.c secrets.c verify.c
          repair.c repair_source.c restore_refill.c restore_transactions.c
          lost_ranges.c restore_failure.c restore_lost_tier.c restore_schemas.c restore_skips.c
          erased.c erasing.c restore_erasures.c save_erasures.c
  USES kafkaclient admit objects events decide catalogue group queue txn wire cli s3 httpclient audit base LIBS libcjson libsodium libcrypto)
target_link_libraries(writ PRIVATE writ_backup)
