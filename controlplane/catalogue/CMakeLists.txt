writ_room(NAME catalogue PURE
          SOURCES archive.c archive_pieces.c archive_trial.c archive_units.c meta.c restoring.c restoring_topic.c saved.c view_caller.c view_restore.c
                  adoption.c decide_adoption.c
                  apply.c assign.c build.c catalogue.c check.c check_subject.c config.c contract.c
                  decide.c decide_access.c decide_cluster.c decide_damage.c decide_delete.c decide_groups.c decide_documents.c decide_files.c decide_import.c
                  decide_join.c decide_kafka.c decide_key.c decide_level.c decide_node.c decide_once.c decide_partition.c
                  decide_policy.c decide_producer.c decide_proposal.c decide_register.c
                  decide_cut.c decide_recover.c recover.c decide_restore.c decide_schema.c decide_secrets.c decide_subject.c decide_token.c decide_topic.c decide_restart.c decide_user.c
                  decide_version.c document_row.c facts.c decide_group_settings.c group_settings.c leaf.c node_row.c outcome.c pack.c partition.c placing.c plan.c
                  plan_compaction.c plan_consent.c soft_delete.c plan_retry.c plan_producers.c plan_quarantine.c query.c request.c request_code.c rows.c same_text.c secrets.c state.c
                  subject_build.c subject_export.c subject_leaf.c subject_pages.c subject_plan.c subject_accepted.c
                  subject_text.c subject_view.c text.c tokens.c topic.c user_build.c users.c view.c view_changes.c view_retry.c view_access.c
                  plan_caller.c plan_subjects.c plan_waiting.c sorted.c sponsors.c team_names.c touched_keys.c viewer.c
          USES access policy schema sign sasl audit base
          LIBS sqlite3 libzstd libsodium)
