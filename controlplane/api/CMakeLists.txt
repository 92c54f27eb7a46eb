# components.json, here and of the registry, is the hand-written half of the OpenAPI document; the other half is
# the route table.
foreach(room api registry)
  set(components ${CMAKE_CURRENT_SOURCE_DIR}/../${room}/components.json)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${components})
  file(READ ${components} hex HEX)
  string(REGEX REPLACE "([0-9a-f][0-9a-f])" "0x\\1," array "${hex}")
  file(CONFIGURE OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/${room}_components.inc CONTENT "${array}")
endforeach()

# Each file in events/ describes some routes of the gateway, or adds components. They are embedded as one JSON array.
file(GLOB fragments CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/events/*.json)
set(array "'[',")
foreach(fragment ${fragments})
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${fragment})
  file(READ ${fragment} hex HEX)
  string(REGEX REPLACE "([0-9a-f][0-9a-f])" "0x\\1," bytes "${hex}")
  string(APPEND array "${bytes}',',")
endforeach()
file(CONFIGURE OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/event_routes.inc CONTENT "${array}'{','}',']'")

writ_room(NAME api PURE
  SOURCES adoptions.c api.c attempt.c routes.c openapi.c
          users.c topics.c topic_permissions.c visible.c waiting.c partitions.c compact.c cut.c damage.c elect.c flows.c flows_differences.c flows_json.c groups.c document.c producers.c plan.c explain.c schemas.c tokens.c
          nodes.c cluster.c restore.c rotate.c questions.c references.c asyncapi.c registry.c proposals.c older_controller.c
          proofs.c trace.c trace_coverage.c trace_merge.c webhooks.c
          activity.c activity_groups.c activity_series.c activity_topics.c cookie.c operations.c seal.c sessions.c sessions_issuer.c sessions_state.c
          redrive.c resource.c permissions.c change.c jwks.c logs.c gather.c pass.c delegate.c access.c bounds.c caller.c condition.c call.c query_choices.c answer.c
  USES access base flows schema sign policy proof catalogue asyncapi registry LIBS libcrypto libsodium)
target_include_directories(writ_api PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
