writ_test(NAME catalogue_sorted SOURCES test_sorted.c USES decide catalogue base)
writ_test(NAME catalogue_sessions SOURCES access/test_sessions.c USES catalogue base)
writ_test(NAME catalogue_coder SOURCES test_coder.c USES catalogue base)
writ_test(NAME catalogue_history_chain SOURCES test_history_chain.c USES catalogue base)
writ_test(NAME catalogue_erased_identity SOURCES erasure/test_erased_identity.c USES catalogue base)
writ_test(NAME catalogue_erasure_list SOURCES erasure/test_erasure_list.c USES catalogue base)
writ_test(NAME catalogue_values SOURCES test_values.c codecs.c USES api catalogue base ALONE)
writ_test(NAME catalogue_resolved SOURCES test_resolved.c USES catalogue base)
if(TARGET writ_schema)
  foreach(name config consent disclosure documents grants graves keys kafka quarantine restore schemas staged subjects
          production subject_edges threads users growth once permits queues rules webhooks key_model kinds
          stored tokens work_budget)
    file(GLOB_RECURSE source test_${name}.c)
    writ_test(NAME catalogue_${name} SOURCES ${source} help.c USES decide catalogue access sign base
              LIBS libsodium)
  endforeach()
  foreach(name archive random)
    file(GLOB_RECURSE source test_${name}.c)
    writ_test(NAME catalogue_${name} SOURCES ${source} history.c help.c USES decide catalogue sign base
              LIBS libsodium)
  endforeach()
  foreach(name audit_copies nodes partitions code cluster recover partition_history yield deferral tier tiering links
          guards min_insync node_keys)
    file(GLOB_RECURSE source test_${name}.c)
    writ_test(NAME catalogue_${name} SOURCES ${source} cluster.c help.c USES decide catalogue sign base
              LIBS libsodium)
  endforeach()
  writ_test(NAME catalogue_former_access SOURCES access/test_former_access.c help.c USES decide catalogue access sign base
            LIBS libsodium ALONE)
  writ_test(NAME catalogue_internal_topics SOURCES access/test_internal_topics.c help.c USES decide catalogue access sign base
            LIBS libsodium ALONE)
  writ_test(NAME catalogue_link_rules SOURCES links/test_link_rules.c cluster.c help.c USES mirror decide catalogue access sign base
            LIBS libsodium ALONE)
  writ_test(NAME catalogue_record_gather SOURCES erasure/test_record_gather.c cluster.c help.c USES api decide catalogue sign base
            LIBS libsodium ALONE)
  foreach(name erasures relation_rows site_addresses site_copy site_roles)
    file(GLOB_RECURSE source test_${name}.c)
    writ_test(NAME catalogue_${name} SOURCES ${source} sites.c history.c cluster.c help.c USES decide catalogue sign base
              LIBS libsodium)
  endforeach()
  set(finished erasure/finished.c sites.c history.c cluster.c help.c)
  writ_test(NAME catalogue_erasure_archive SOURCES erasure/test_erasure_archive.c ${finished} USES decide catalogue sign base
            LIBS libsodium WRAP erasure_recent_weight_max)
  writ_test(NAME catalogue_backup_locations SOURCES erasure/test_backup_locations.c ${finished} USES decide catalogue sign base
            LIBS libsodium)
  writ_test(NAME catalogue_ten_years SOURCES erasure/test_ten_years.c ${finished} USES decide catalogue sign base
            LIBS libsodium ALONE LABELS soak TIMEOUT 1800)
  writ_test(NAME catalogue_parsed_schemas SOURCES schemas/test_parsed_schemas.c help.c USES decide catalogue sign base
            LIBS libsodium WRAP schema_normal schema_custom_options schema_same_text)
  set_property(TEST catalogue_archive catalogue_staged catalogue_subject_edges APPEND PROPERTY LABELS slow)
  target_compile_definitions(unit_catalogue PRIVATE ENCODED_0_2_0="${CMAKE_CURRENT_SOURCE_DIR}/encoded_0_2_0.txt")
  writ_test(NAME catalogue_limits SOURCES test_limits.c help.c USES decide catalogue sign base
            LIBS libsodium LABELS slow)
endif()
add_test(NAME catalogue_state_def COMMAND ${CMAKE_SOURCE_DIR}/tests/layer/state.py)
set_tests_properties(catalogue_state_def PROPERTIES LABELS layer TIMEOUT 300)
