writ_room(NAME catalogue PURE
  SOURCES adoption.c apply.c archive.c archive_pieces.c archive_units.c audit_copies.c site_histories.c build.c catalogue.c check.c check_subject.c conditions.c
          config.c contract.c document_row.c facts.c features.c group_settings.c joins.c leaf.c legacy.c meta.c node_row.c outcome.c
          pack.c parsed_schemas.c partition.c query.c request.c request_code.c request_wire.c retired_keys.c rows.c saved.c secrets.c sessions.c sorted.c
          evidence.c lost_history.c partition_history.c rule_history.c touched.c share_settings.c state.c link_code.c link_meta.c link_rows.c links.c
          schema_history.c skips.c view_redact.c subject_accepted.c subject_build.c subject_export.c subject_leaf.c subject_pages.c subject_text.c
          subject_view.c team_names.c text.c tier_rows.c tokens.c touched_keys.c user_build.c users.c view.c view_access.c
          view_caller.c view_changes.c view_converter.c view_kind.c view_mask.c mask_cache.c mask_summary.c view_permits.c view_personal.c view_restore.c view_retry.c viewer.c webhook_rows.c webhooks.c
          erasure_list.c erasure_report.c erasure_rows.c erasure_site.c erasure_step.c erasure_topics.c erasure_view.c erasures.c
          record_search.c record_search_code.c
          copied.c copied_check.c site_copy.c site_export.c site_journal.c site_page.c site_rows.c sites.c
  USES access policy schema sign sasl audit base LIBS sqlite3 libzstd libsodium)
