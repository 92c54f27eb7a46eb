# Each function test_CASE of a file FILE.py here is the test system_FILE.CASE. Those with parameters
# share a node, and together are the test system_FILE.shared. Nothing is listed: a new case runs in
# tests/run unless one of these patterns gives it another place.
set(slow_cases # too long for tests/run
    "^(activity|cluster|compaction|completeness|console_files|consumer_admin|credentials|daily_work|decoding)[.]"
    "^(deleting|events_queue|flows|formation|frameworks|group_pages|history_readers|key_files|logins|oauth)[.]"
    "^(pages_kubernetes|proofs|queues|relay|removal|rescue|rescue_faults|retries|rights|sessions|sign_on)[.]"
    "^(approvals|backup_kept|checking|clock_guard|declared_reads|events_loops|events_tools|framing|group_lag)[.]"
    "^(new_topic|observing|omissions|outgoing|pages_operations|probes|proxy|reading|safeguards)[.]"
    "^(self_service|snapshots|team_files|tier_store)[.]"
    "^client_config[.]" "^(fitness|signed_groups|stalls|tls|tracing|tracing_failures|webhooks)[.]"
    "^(deprecation|doctor)[.]" "^partitioner[.]" "^record_types[.]"
    "^(personal|erasure)_" "^placement[.]" "^production[.](the_page|named)"
    "^asyncapi[.]large"
    "^backup_(beside|damage|faults|history|idle|outdated|refill|transactions)[.]"
    "^backup[.](no_group|what_is_wrong|.*drill)"
    "^damage[.]damage_heals" "^damage_repair[.](a_restored|transactions)"
    "^disk[.](a_consumer_at_the_end|space|what_nobody)" "^durability[.](.*_much|many_partitions)"
    "^events_(faults|gateway|websocket)[.]cluster" "^events_read[.](pages|streams)" "^events_send[.]idempotency_in"
    "^events_tls[.]revoked"
    "^faults[.](a_clock|clocks)" "^flush[.]" "^history[.]shared" "^large[.]everybody"
    "^link_(applications|catalogue|check|copy|handover|rules|status)[.]"
    "^local_commands[.]other_nodes" "^modes[.]quarantine_while" "^objects[.](removal|failover)"
    "^link_(source|token)[.]" "^user_import[.]"
    "^redrive_compacted[.]" "^revocation[.]readers" "^rules[.]proofs" "^salvage[.]one_changed"
    "^standby_(audit|catalogue|commands|links|names|records|roles|shop|transactions|unfinished)[.]"
    "^tier(_bulk|_cluster|_features|_history|_offline|_readers)?[.]"
    "^tokens[.](audit|marked|revoked|roles|secrets_change)" "^visibility[.]no_")
set(quick_cases # exceptions to the above
    "^cluster[.](leader_is_killed|every_node_answers|a_node_joins)" "^compaction[.]the_newest_stays"
    "^retries[.]up_the_ladder_and_back$" "^deleting[.]goes_in_its_time$" "^logins[.]backup_has_users$"
    "^oauth[.]clients_log_in$" "^tls[.]three_nodes$")
set(release_cases # need the programs of earlier releases
    "^upgrade[.]" "_upgrade[.]" "^large[.].*release")
set(previous_release_cases "0_4_0" "^compare_upgrade[.]") # of those, the gate runs these, and the soak the others
set(older_release_cases # exceptions, which also need an older release
    "before_0_4_0" "[.]objects_that_0_4_0_has_served" "[.]0_4_0_does_not_save_beside")
set(confluent_cases # need packages from PyPI
    "^client_config_librdkafka[.]" "^webhook_libraries[.]" "^pending_offsets[.]" "^derived_topics[.]" "^flows_services[.]" "^tier_confluent[.]"
    "^otlp(_collector)?[.]" "^events_read_clients[.]" "^flows_telemetry[.]" "^(new|share)_groups[.]" "^pages_application[.]")
set(tool_cases # need Prometheus or Chromium, which tests/run does not install
    "^console_tour[.]" "^alarms[.](a_healthy|an_erasure|disks)" "^dashboard[.]")
set(soak_cases
    # Too long for the gate.
    "^(personal|erasure)_[a-z_]+[.]long_" "^sizes[.]long_"
    "^alarms[.](clocks|cluster|consumers|faults|limits|links|quarantines|queues|tier)"
    "^backup[.]killed" "^backup_bucket[.]overlapping" "^backup_history[.]any_history"
    "^backup_outdated[.](a_damaged_log|a_refill_repeats|a_refill_ends_the_transactions_of)"
    "^backup_beside[.]a_topic_brings" "^queues[.]a_restore_that_another"
    "^backup_refill[.]a_refill_repeats" "^backup_outdated[.]a_refill_(returns|splits)"
    "^backup_kept[.]cut_records_that" "^damage_repair[.](.*without_its_cut|a_restore_does)"
    "^completeness[.]random"
    "^console_(daily|links|outage|provider|readers|records|safety|screens|self_service|snippets|teams|views|webhooks)[.]"
    "^deleting[.]comes_back_while" "^disk[.]history"
    "^erasure_(everywhere|logs)[.]a_node_that_is_down"
    "^events_(crowd|openapi|read_browser|tutorial|websocket_browser)[.]" "^events_descriptors[.]tls" "^events_gateway[.]a_busy"
    "^flows[.]a_restarted_node" "^flush[.](a_failed_sync|an_operator|backups|real_disks)"
    "^(link_source|link_token|user_import)[.]long_"
    "^importing[.]too_many" "^key_files[.](a_certificate_that|an_unreadable_key|limits_name|several_lists)" "^large[.]the_controller_dies"
    "^link_copy[.](a_revert_needs|a_revert_names_a_topic|nodes_fail)" "^link_handover[.]long_" "^link_status[.]cluster" "^logs[.]unread" "^openapi[.]requests" "^new_groups[.]a_subscription"
    "^link_rules[.](a_failing|imported|schemas|unreadable)"
    "^(placement|production)[.]long_" "^proofs[.]without_a_majority"
    "^quickstart[.]" "^record_types[.]long_" "^record_types_confluent[.]"
    "^queues[.]status_reports" "^rescue_faults[.]killed" "^retries[.]delays_outlive" "^rule_tools[.]a_sample_gives_up"
    "^standby_(audit_losses|distance|stalls)[.]" "^standby_commands[.]a_switchover_" "^standby_records[.]three_nodes" "^standby_unfinished[.](open|tiered|writes)"
    "^standby_transactions[.](a_former|long_|tiered)"
    "^tier_(backup|confluent|endurance|faults)[.]" "^tier_history[.](an_unclean|recovery_with)" "^tier_readers[.]redrive"
    "^tier_offline[.]a_recovery_reports"
    "^tls[.]what_each_side" "^tracing_failures[.]gaps_expire"
    "^upgrading[.]upgrade_goes" "^versions[.]upgrade_replaces" "^webhooks[.]records_behind"
    # They install further programs.
    "^client_config_programs[.]"
    "^(application_logs|graphql_example|otlp_collector)[.]" "^tier_store[.]operations_with" "^webhook_libraries[.]javascript")
set(quiet_cases # also in the suite soak; no other test runs beside them
    "^events_queue[.]the_first" "^queue_nodes[.]" # no leader may change meanwhile
    "^standby_roles[.](clusters|a_frozen)" # the second must act within a second
    "^standby_distance[.](leases|the_pause)" # a lease and a pause last only seconds
    "^logs[.]fatal") # a dying node waits only briefly for its peer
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
  foreach(kind slow quick release previous_release older_release confluent tool soak quiet store)
    matches_any(${kind} ${file}.${case} ${${kind}_cases})
  endforeach()
  if(older_release)
    set(previous_release FALSE)
  endif()
  set(name system_${file}.${case})
  set(command ${WRIT_PYTHON})
  if(file MATCHES "^otlp")
    set(command sh -c "mkdir -p $0 && $1 $0 ${otlp_packages} && exec $0/venv/bin/python $2 $3"
                ${CMAKE_BINARY_DIR}/clients/otlp ${CMAKE_SOURCE_DIR}/tests/clients/lib/prepare-python)
  elseif(file STREQUAL record_types_confluent)
    set(command sh -c "mkdir -p $0 && $1 $0 'confluent-kafka[avro,json,protobuf,schemaregistry]==2.16.2' cryptography==51.0.1 && exec $0/venv/bin/python $2 $3"
                ${CMAKE_BINARY_DIR}/clients/serializers ${CMAKE_SOURCE_DIR}/tests/clients/lib/prepare-python)
  elseif(confluent)
    set(command sh -c "mkdir -p $0 && $1 $0 confluent-kafka==2.16.1 httpx==0.29.0 httpx-sse==0.4.3 standardwebhooks==1.4.2 && exec $0/venv/bin/python $2 $3"
                ${CMAKE_BINARY_DIR}/clients/python ${CMAKE_SOURCE_DIR}/tests/clients/lib/prepare-python)
  endif()
  add_test(NAME ${name} COMMAND ${command} ${CMAKE_CURRENT_SOURCE_DIR}/${file}.py =${selector})
  set(labels system)
  if(soak OR quiet OR (release AND NOT previous_release))
    list(APPEND labels soak)
  elseif(release OR confluent OR tool)
    list(APPEND labels ci)
  elseif(slow AND NOT quick)
    list(APPEND labels slow)
  endif()
  set_tests_properties(${name} PROPERTIES LABELS "${labels}" TIMEOUT 900 ENVIRONMENT "${environment}" COST 20
                       SKIP_RETURN_CODE 77 RUN_SERIAL ${quiet})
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
