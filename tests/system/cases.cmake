# Each function test_CASE of a file FILE.py here is the test system_FILE.CASE. Those with parameters
# share a node, and together are the test system_FILE.shared. Nothing is listed: a new case runs in
# tests/run unless one of these patterns gives it another place.
set(slow_cases # too long for tests/run
    "^(activity|daily_work|sessions|sign_on)[.]"
    "^events_read[.](pages|streams)" "^formation[.]"
    "^events_queue[.]" "^events_tools[.]a_partition"
    "^revocation[.]readers" "^logs[.](fatal|unread)" "^approvals[.](joins|nobody)" "^visibility[.]no_"
    "^(tracing|tracing_failures|completeness|decoding)[.]" "^backup_damage[.](a_survivor|secrets)" "^importing[.]too_many"
    "^events_(faults|gateway|websocket)[.]cluster" "^key_files[.]an_unreadable_key" "^local_commands[.]other_nodes" "^rescue_faults[.]"
    "^upgrading[.]upgrade_goes" "^versions[.]upgrade_replaces" "^rescue[.]one_survivor" "^large[.]the_controller_dies"
    "^backup_history[.]" "^backup_kept[.]an_" "^backup_kept[.]a_run" "^backup_kept[.].*can_be_restored"
    "^backup_bucket[.]overlapping" "^backup[.]killed" "^openapi[.]requests" "^asyncapi[.]large"
    "^signed_groups[.]" "^proofs[.]"
    "^queues[.]"
    "^disk[.]a_consumer_at_the_end"
    "^webhooks[.]"
    "^objects[.](removal|failover)" "^events_tls[.]revoked"
    "^console_files[.]" "^flows[.]" "^tokens[.]secrets_change" "^backup[.].*drill" "^(retries|deleting|logins|oauth|tls)[.]")
list(APPEND slow_cases "^(cluster|frameworks|rights|compaction|rescue|removal|relay|pages_kubernetes)[.]")
list(APPEND slow_cases "^backup_(refill|outdated)[.]" "^history_readers[.]" "^snapshots[.]elections" "^salvage[.]one_changed" "^damage_repair[.]a_restored")
list(APPEND slow_cases
     "^(backup_damage|backup_faults|backup_idle|backup_transactions|consumer_admin|credentials|group_pages|key_files|stalls)[.]"
     "^backup[.](no_group|what_is_wrong)" "^damage[.]damage_heals" "^disk[.](history|space|what_nobody)"
     "^durability[.].*_much" "^events_descriptors[.]tls" "^events_send[.]idempotency_in" "^faults[.](a_clock|clocks)"
     "^history[.]shared" "^large[.]everybody" "^modes[.]quarantine_while" "^snapshots[.](an_operator|records)"
     "^tokens[.](audit|marked|revoked|roles)")
list(APPEND slow_cases "^link_copy[.]")
list(APPEND slow_cases "^rules[.]proofs" "^link_catalogue[.]")
list(APPEND slow_cases "^tier_features[.]")
list(APPEND slow_cases "^standby_records[.]")
list(APPEND soak_cases "^standby_records[.]three_nodes")
list(APPEND slow_cases "^tier_offline[.]" "^tier_store[.](keys_are|a_web)")
set(quick_cases # exceptions to the above
    "^cluster[.](leader_is_killed|every_node_answers|a_node_joins)" "^compaction[.]the_newest_stays"
    "^retries[.]up_the_ladder_and_back$" "^deleting[.]goes_in_its_time$" "^logins[.]backup_has_users$"
    "^oauth[.]clients_log_in$" "^tls[.]three_nodes$")
set(release_cases # need the programs of earlier releases
    "^upgrade[.]" "_upgrade[.]" "^large[.].*release")
set(previous_release_cases "0_3_0") # of those, the gate runs these, and the soak the others
set(confluent_cases # need packages from PyPI
    "^webhook_libraries[.]" "^pending_offsets[.]" "^flows_services[.]"
    "^otlp(_collector)?[.]" "^events_read_clients[.]" "^flows_telemetry[.]" "^(new|share)_groups[.]" "^pages_application[.]")
set(tool_cases # need Prometheus or Chromium, which tests/run does not install
    "^console_tour[.]" "^alarms[.](a_healthy|disks)" "^dashboard[.]")
set(soak_cases # too long for the gate
    "^webhook_libraries[.]javascript"
    "^otlp_collector[.]" "^application_logs[.]" "^events_crowd[.]" "^events_websocket_browser[.]" "^events_gateway[.]a_busy"
    "^console_(daily|records|screens|safety|views|webhooks|snippets)[.]" "^events_read_browser[.]" "^events_(tutorial|openapi)[.]" "^graphql_example[.]"
    "^alarms[.](consumers|queues|quarantines|limits|clocks|faults|cluster)")
list(APPEND soak_cases "^events_queue[.]the_first" "^queue_nodes[.]") # no leader may change meanwhile
list(APPEND soak_cases "^webhooks[.]records_behind" "^tracing_failures[.]gaps_expire") # take minutes
list(APPEND soak_cases "^completeness[.]random")
list(APPEND slow_cases "^link_status[.]" "^standby_(commands|shop)[.]")
list(APPEND soak_cases "^console_links[.]" "^alarms[.]links" "^link_status[.]cluster")
list(APPEND slow_cases "^standby_roles[.]")
list(APPEND soak_cases "^standby_roles[.](clusters|a_frozen)") # the second must act within a second
list(APPEND slow_cases "^standby_unfinished[.]")
list(APPEND soak_cases "^standby_unfinished[.](open|writes)") # they wait for timeouts
list(APPEND slow_cases "^standby_audit[.]")
list(APPEND soak_cases "^rule_tools[.]a_sample_gives_up") # waits for its timeout
list(APPEND slow_cases "^(personal|erasure)_")
list(APPEND soak_cases "^(personal|erasure)_[a-z_]+[.]long_")
list(APPEND soak_cases "^standby_audit_losses[.]")
list(APPEND soak_cases "^console_provider[.]")
list(APPEND soak_cases "^console_outage[.]") # takes minutes
list(APPEND soak_cases "^logs[.]fatal") # a dying node waits only briefly for its peer
list(APPEND soak_cases "^tier_store[.]operations_with") # install their servers
list(APPEND slow_cases "^tier(_readers|_cluster|_history)?[.]")
list(APPEND confluent_cases "^tier_confluent[.]")
list(APPEND soak_cases "^tier_(faults|backup|confluent|endurance)[.]" "^tier_history[.](an_unclean|recovery_with)" "^tier_readers[.]redrive" "^alarms[.]tier")
set(store_cases "^tier(_readers|_cluster|_backup|_confluent|_history)?[.]") # the soak repeats them with other stores
set(otlp_packages "confluent-kafka==2.16.1 protobuf==7.37.1 opentelemetry-proto==1.45.1 opentelemetry-sdk==1.45.1 \
opentelemetry-exporter-otlp-proto-http==1.45.1 opentelemetry-instrumentation-confluent-kafka==0.66b1")
set(own_runner backup_s3) # files that a script of the same name runs as a whole

function(matches_any result text)
  set(${result} FALSE PARENT_SCOPE)
  foreach(pattern IN LISTS ARGN) # joined, they would have more groups than CMake allows
    if(text MATCHES "${pattern}")
      set(${result} TRUE PARENT_SCOPE)
      break()
    endif()
  endforeach()
endfunction()

function(add_case file case selector)
  foreach(kind slow quick release previous_release confluent tool soak store)
    matches_any(${kind} ${file}.${case} ${${kind}_cases})
  endforeach()
  set(name system_${file}.${case})
  set(command ${WRIT_PYTHON})
  if(file MATCHES "^otlp")
    set(command sh -c "mkdir -p $0 && $1 $0 ${otlp_packages} && exec $0/venv/bin/python $2 $3"
                ${CMAKE_BINARY_DIR}/clients/otlp ${CMAKE_SOURCE_DIR}/tests/clients/lib/prepare-python)
  elseif(confluent)
    set(command sh -c "mkdir -p $0 && $1 $0 confluent-kafka==2.16.1 httpx==0.29.0 httpx-sse==0.4.3 standardwebhooks==1.4.2 && exec $0/venv/bin/python $2 $3"
                ${CMAKE_BINARY_DIR}/clients/python ${CMAKE_SOURCE_DIR}/tests/clients/lib/prepare-python)
  endif()
  add_test(NAME ${name} COMMAND ${command} ${CMAKE_CURRENT_SOURCE_DIR}/${file}.py =${selector})
  set(labels system)
  if(soak OR (release AND NOT previous_release))
    list(APPEND labels soak)
  elseif(release OR confluent OR tool)
    list(APPEND labels ci)
  elseif(slow AND NOT quick)
    list(APPEND labels slow)
  endif()
  set_tests_properties(${name} PROPERTIES LABELS "${labels}" TIMEOUT 900 ENVIRONMENT "${environment}" COST 20
                       SKIP_RETURN_CODE 77)
  if(release AND previous_release)
    set_tests_properties(${name} PROPERTIES FIXTURES_REQUIRED previous_release)
  elseif(release)
    set_tests_properties(${name} PROPERTIES FIXTURES_REQUIRED releases)
  endif()
  if(store)
    set(kinds moto seaweedfs)
    if(file STREQUAL tier_readers) # its default is the slow store
      list(APPEND kinds directory)
    endif()
    foreach(kind IN LISTS kinds)
      add_test(NAME ${name}.${kind} COMMAND ${command} ${CMAKE_CURRENT_SOURCE_DIR}/${file}.py =${selector})
      set_tests_properties(${name}.${kind} PROPERTIES LABELS "system;soak" TIMEOUT 1800 COST 20 SKIP_RETURN_CODE 77
                           ENVIRONMENT "${environment};WRIT_TEST_STORE=${kind}")
    endforeach()
  endif()
endfunction()

file(GLOB scripts CONFIGURE_DEPENDS *.py)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${scripts})
set(files_with_cases "")
foreach(script IN LISTS scripts)
  get_filename_component(file ${script} NAME_WE)
  file(READ ${script} text)
  string(REGEX MATCHALL "\ndef test_[A-Za-z0-9_]+[(][)]?" definitions "${text}")
  if(definitions AND NOT file IN_LIST own_runner)
    list(APPEND files_with_cases ${file})
    foreach(definition IN LISTS definitions)
      if(definition MATCHES "def test_(.+)[(][)]")
        add_case(${file} ${CMAKE_MATCH_1} test_${CMAKE_MATCH_1})
      elseif(NOT TEST system_${file}.shared)
        add_case(${file} shared shared)
      endif()
    endforeach()
  endif()
endforeach()
