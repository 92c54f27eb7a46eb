writ_room(NAME cli
          SOURCES
                  commands_access.c commands_backup.c commands_cluster.c commands_consumers.c commands_contracts.c commands_records.c
                  access.c display.c fields.c fields_avro.c fields_json.c fields_protobuf.c summary.c table.c group.c
                  adopt.c asyncapi_files.c bundle.c bundle_avro.c bundle_json.c bundle_protobuf.c nearby.c
                  answer.c args.c asyncapi.c audit.c change.c cli.c client.c client_pins.c commands.c compact.c context.c damage.c diff.c documents.c explain.c export_history.c
                  files.c generate.c get.c help.c key.c ledger.c node.c output.c progress.c proposal.c sign.c status.c topic.c restart_turn.c release.c upgrade.c user.c waiting.c waiting_change.c text.c token.c yaml_pairs.c yaml_read.c
          USES asyncapi audit generate policy protobuf sign httpclient base LIBS libcjson yaml-0.1 libsodium)

add_executable(cli_docs cli_docs.c)
target_link_libraries(cli_docs PRIVATE writ_cli)
writ_document(docs/reference/cli.md cli_docs)
