writ_room(NAME cli
          SOURCES
                  commands_access.c commands_backup.c commands_cluster.c commands_consumers.c commands_contracts.c commands_records.c
                  access.c access_request.c display.c fields.c fields_avro.c fields_json.c fields_protobuf.c summary.c table.c group.c
                  command_words.c commands_context.c context_add.c context_list.c context_store.c whoami.c
                  doctor.c doctor_bundle.c
                  import_edition.c plan_warnings.c upgrade_edition.c
                  user_file.c user_file_kafka.c user_import.c user_list.c
                  adopt.c client_config.c client_files.c client_partitioner.c console.c prove.c trace.c webhook.c
                  commands_personal.c erase.c erasure.c subjects_file.c personal.c
                  commands_links.c link.c link_applications.c link_cuts.c link_move.c link_rules.c link_site.c link_switch.c standby_copy.c
                  answer.c args.c asyncapi.c audit.c behaviour.c change.c cli.c commands.c compact.c context.c csv_options.c damage.c diff.c explain.c export_history.c export_team.c
                  flows.c generate.c generate_protoc.c get.c help.c key.c key_records.c ledger.c link_check.c logs.c new_schema.c new_topic.c new_topic_cluster.c node.c omitted.c output.c progress.c proposal.c sign.c status.c status_health.c status_moves.c status_notes.c status_quarantines.c team_usage.c topic.c restart_turn.c release.c upgrade.c user.c waiting.c waiting_change.c token.c load.c legacy_import.c unused.c
          USES alarm apiclient documents os connect asyncapi audit draft generate policy proof protobuf sasl sign httpclient base LIBS libcjson libsodium)

add_executable(cli_docs cli_docs.c)
target_link_libraries(cli_docs PRIVATE writ_cli)
writ_document(docs/reference/cli.md cli_docs)
