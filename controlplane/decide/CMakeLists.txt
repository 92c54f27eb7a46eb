writ_room(NAME decide PURE
  SOURCES archive_trial.c assign.c decide.c decide_access.c decide_adoption.c decide_audit_copy.c decide_cluster.c decide_conflict.c decide_cut.c
          decide_damage.c decide_delete.c decide_documents.c decide_files.c decide_group_settings.c decide_groups.c
          decide_history.c decide_import.c decide_inherit.c decide_join.c decide_kafka.c decide_key.c key_retirement.c decide_level.c decide_node.c decide_once.c
          decide_partition.c decide_policy.c decide_producer.c decide_proposal.c decide_recover.c decide_register.c
          decide_restart.c decide_restore.c decide_schema.c decide_secrets.c decide_subject.c decide_token.c
          decide_topic.c decide_sessions.c decide_user.c decide_version.c decide_webhook.c document_features.c placing.c
          plan.c plan_finish.c plan_caller.c plan_compaction.c plan_queue.c
          plan_clearance.c plan_consent.c plan_mask_warnings.c plan_masked_readers.c plan_personal.c plan_subject.c plan_objects.c plan_producers.c plan_quarantine.c plan_retry.c plan_subjects.c plan_waiting.c plan_webhook.c recover.c
          restoring.c restoring_topic.c same_text.c soft_delete.c sponsors.c subject_plan.c topic.c
          decide_salvage.c restoring_documents.c restoring_masks.c restoring_refill.c schema_starts.c plan_rules.c decide_tier.c plan_tiering.c
          decide_link.c link_commands.c link_follow.c plan_link.c restoring_link.c
          decide_erasure.c decide_personal_read.c erasure_import.c
          decide_site.c site_abandoned.c site_guard.c site_import.c site_import_topic.c
  USES catalogue proof access policy protovalidate schema sign sasl audit base LIBS sqlite3 libzstd libsodium)
