# The components of the OpenAPI document that no table describes, embedded as one JSON array.
file(GLOB fragments CONFIGURE_DEPENDS components.json events/*.json ../registry/components.json)
set(array "'[',")
foreach(fragment ${fragments})
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${fragment})
  file(READ ${fragment} hex HEX)
  string(REGEX REPLACE "([0-9a-f][0-9a-f])" "0x\\1," bytes "${hex}")
  string(APPEND array "${bytes}',',")
endforeach()
file(CONFIGURE OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/components.inc CONTENT "${array}'{','}',']'")

writ_room(NAME api PURE
  SOURCES actions.c adoptions.c api.c attempt.c routes.c link_commands.c openapi.c
          users.c topics.c topic_permissions.c visible.c waiting.c partitions.c compact.c cut.c damage.c elect.c flows.c flows_differences.c flows_json.c flows_services.c groups.c link_check.c document.c producers.c plan.c explain.c schemas.c tokens.c
          nodes.c cluster.c restore.c rotate.c questions.c references.c asyncapi.c registry.c proposals.c older_controller.c
          personal.c clearance.c proofs.c trace.c trace_coverage.c trace_merge.c webhooks.c
          activity.c activity_groups.c activity_series.c activity_topics.c cookie.c operations.c renewal.c seal.c sessions.c sessions_issuer.c sessions_state.c
          erasures.c erasure_reach.c
          health.c health_cluster.c health_partitions.c link_status.c site_status.c topic_rules.c
          erase.c erase_call.c erase_submit.c last_search.c personal_export.c record_gather.c search_request.c
          redrive.c resource.c permissions.c change.c jwks.c logs.c gather.c pass.c delegate.c access.c bounds.c caller.c condition.c call.c answer.c
  USES access base flows schema sign policy proof catalogue asyncapi registry routes LIBS libcrypto libsodium)
target_include_directories(writ_api PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
