# Tests of a running node, through its sockets. with_node.py starts one for each of them.
function(writ_system_test)
  cmake_parse_arguments(A "" "NAME;TIMEOUT" "SET;COMMAND;LABELS" ${ARGN})
  if(NOT A_TIMEOUT)
    set(A_TIMEOUT 600)
  endif()
  set(settings "")
  while(A_SET)
    list(POP_FRONT A_SET key value)
    list(APPEND settings --set ${key} ${value})
  endwhile()
  add_test(NAME ${A_NAME} COMMAND ${WRIT_PYTHON} ${CMAKE_SOURCE_DIR}/tests/system/with_node.py
                                  $<TARGET_FILE:writ> ${settings} -- ${A_COMMAND})
  set_tests_properties(${A_NAME} PROPERTIES TIMEOUT ${A_TIMEOUT} LABELS "system;${A_LABELS}")
endfunction()
find_program(WRIT_PYTHON python3 PATHS /usr/bin NO_DEFAULT_PATH REQUIRED)

add_executable(hostile hostile.c hostile_frames.c hostile_batches.c hostile_crowds.c)
writ_link(hostile USES testlib wire base)
writ_system_test(NAME hostile
                 COMMAND sh -c "$<TARGET_FILE:hostile> $WRIT_KAFKA")
# Bad and heavy clients: honest ones are served beside them, and the node keeps its memory. How fast is
# not judged here, where tests run side by side, but by tests/system/crowd.sh.
add_executable(crowd crowd.c crowd_net.c crowd_requests.c)
writ_link(crowd USES testlib wire base)
writ_system_test(NAME crowd SET group-initial-rebalance-delay 0ms
                 COMMAND sh -c "$<TARGET_FILE:crowd> $WRIT_KAFKA --quick --secs 1 --least 0 --most 0")

# Clients that nobody here wrote, with governance off.
set(compat ${CMAKE_SOURCE_DIR}/tests/compat)
writ_system_test(NAME compat_kcat COMMAND sh -c "${compat}/kcat_roundtrip.sh $WRIT_KAFKA")
writ_system_test(NAME compat_kafka_python
                 COMMAND sh -c "${WRIT_PYTHON} ${compat}/kafka_python_roundtrip.py $WRIT_KAFKA")
writ_system_test(NAME compat_kcat_groups
                 SET group-initial-rebalance-delay 0ms default-partitions 4
                 COMMAND sh -c "${compat}/kcat_groups.sh $WRIT_KAFKA")
writ_system_test(NAME compat_kafka_python_groups SET group-initial-rebalance-delay 0ms
                 COMMAND sh -c "${WRIT_PYTHON} ${compat}/kafka_python_groups.py $WRIT_KAFKA")
add_executable(rdkafka_roundtrip ${compat}/rdkafka_roundtrip.c)
writ_link(rdkafka_roundtrip LIBS rdkafka)
writ_system_test(NAME compat_librdkafka
                 COMMAND sh -c "ASAN_OPTIONS=detect_leaks=0 $<TARGET_FILE:rdkafka_roundtrip> \
$WRIT_KAFKA") # the library leaks names of its own
# Tests of the node as a process: kills, folders, signals, faults of the disk.
add_library(fault_io MODULE fault_io.c)
target_link_libraries(fault_io PRIVATE ${CMAKE_DL_LIBS})
foreach(name asyncapi disk durability folders stopping limits observing faults framing governing modes commands cluster groups group_lag large
             openapi operating pages checking reading registry rights upgrading dev_cluster https public_keys quotas racks
             once opening compaction)
  add_test(NAME system_${name} COMMAND ${WRIT_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/${name}.py)
  set_tests_properties(system_${name} PROPERTIES LABELS system TIMEOUT 600 ENVIRONMENT
    "WRIT_BINARY=$<TARGET_FILE:writ>;FAULT_IO=$<TARGET_FILE:fault_io>")
endforeach()

# The one that restarts each node three times takes minutes, mostly waiting: in .ci/run.
foreach(test roles records audit backup core revoked marked secrets)
  add_test(NAME tokens_${test} COMMAND ${WRIT_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/tokens.py ${test})
  set_tests_properties(tokens_${test} PROPERTIES LABELS system TIMEOUT 600
                       ENVIRONMENT "WRIT_BINARY=$<TARGET_FILE:writ>")
endforeach()
set_tests_properties(tokens_secrets PROPERTIES LABELS ci TIMEOUT 900 COST 300)

# Backups: the quick ones every day; the drill with three nodes, and the store from PyPI, in .ci/run.
foreach(test killed clients_wait new_cluster deleted_topic made_anew dead_node no_group what_is_wrong
             drill)
  add_test(NAME backup_${test} COMMAND ${WRIT_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/backup.py ${test})
  set_tests_properties(backup_${test} PROPERTIES LABELS system TIMEOUT 600
                       ENVIRONMENT "WRIT_BINARY=$<TARGET_FILE:writ>")
endforeach()

# Of these a quick case every day, the whole in .ci/run.
foreach(quick retries:test_up_the_ladder_and_back deleting:test_goes_in_its_time logins:test_backup_has_users oauth:test_clients_log_in
              tls:test_three_nodes)
  string(REPLACE ":" ";" quick ${quick})
  list(GET quick 0 name)
  list(GET quick 1 case)
  add_test(NAME system_${name} COMMAND ${WRIT_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/${name}.py =${case})
  add_test(NAME system_${name}_whole COMMAND ${WRIT_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/${name}.py)
  set_tests_properties(system_${name} PROPERTIES LABELS system)
  set_tests_properties(system_${name}_whole PROPERTIES LABELS ci)
  set_tests_properties(system_${name} system_${name}_whole PROPERTIES TIMEOUT 600 ENVIRONMENT
    "WRIT_BINARY=$<TARGET_FILE:writ>;FAULT_IO=$<TARGET_FILE:fault_io>")
endforeach()
add_test(NAME backup_idle COMMAND ${WRIT_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/backup_idle.py)
add_test(NAME backup_transactions COMMAND ${WRIT_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/backup_transactions.py)
set_tests_properties(backup_idle backup_transactions PROPERTIES LABELS system TIMEOUT 600
                     ENVIRONMENT "WRIT_BINARY=$<TARGET_FILE:writ>")
add_test(NAME backup_s3 COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/backup_s3.sh ${CMAKE_BINARY_DIR})
set_tests_properties(backup_drill backup_s3 PROPERTIES LABELS ci TIMEOUT 900
                     ENVIRONMENT "WRIT_BINARY=$<TARGET_FILE:writ>")

add_executable(refusal refusal.c)
writ_link(refusal USES testlib wire base)
add_executable(rdkafka_refusal ${compat}/rdkafka_refusal.c)
writ_link(rdkafka_refusal LIBS rdkafka)
writ_system_test(NAME refusal SET governance on
                 COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/refusal.sh $<TARGET_FILE:writ>
                         $<TARGET_FILE:refusal> $<TARGET_FILE:rdkafka_refusal>)

# New versions of the same clients, from npm and PyPI: .ci/run.
writ_system_test(NAME compat_kafka_python_new LABELS ci TIMEOUT 600
                 COMMAND sh -c "${compat}/kafka_python_new.sh ${CMAKE_BINARY_DIR} \
$<TARGET_FILE:wire_recode> $WRIT_KAFKA")
add_test(NAME system_new_groups
         COMMAND sh -c "mkdir -p $0 && $1 $0 confluent-kafka==2.16.1 && $0/venv/bin/python $2"
                 ${CMAKE_BINARY_DIR}/clients/python ${CMAKE_SOURCE_DIR}/tests/clients/lib/prepare-python
                 ${CMAKE_CURRENT_SOURCE_DIR}/new_groups.py)
set_tests_properties(system_new_groups PROPERTIES LABELS ci TIMEOUT 600
                     ENVIRONMENT "WRIT_BINARY=$<TARGET_FILE:writ>")
add_test(NAME librdkafka_new_build COMMAND ${compat}/librdkafka_new.sh ${CMAKE_BINARY_DIR})
set_tests_properties(librdkafka_new_build PROPERTIES TIMEOUT 900 LABELS "ci"
                     FIXTURES_SETUP librdkafka_new FIXTURES_REQUIRED clients_packages)
add_test(NAME compat_librdkafka_new
         COMMAND ${compat}/librdkafka_new.sh ${CMAKE_BINARY_DIR} short)
set_tests_properties(compat_librdkafka_new PROPERTIES TIMEOUT 900 LABELS "system;ci"
                     ENVIRONMENT "WRIT_BINARY=$<TARGET_FILE:writ>")
writ_system_test(NAME refusal_librdkafka_new LABELS ci SET governance on
                 COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/refusal.sh $<TARGET_FILE:writ>
                         $<TARGET_FILE:refusal> ${CMAKE_BINARY_DIR}/librdkafka/rdkafka_refusal)
set_tests_properties(compat_librdkafka_new refusal_librdkafka_new PROPERTIES
                     FIXTURES_REQUIRED librdkafka_new)

# AsyncAPI documents of many catalogues before their official parser. Needs npm: .ci/run.
add_test(NAME asyncapi_parser COMMAND ${compat}/asyncapi.sh)
set_tests_properties(asyncapi_parser PROPERTIES TIMEOUT 600 LABELS ci
                     ENVIRONMENT "WRIT_BINARY=$<TARGET_FILE:writ>")

# The Python package that is made of contracts. Needs PyPI: .ci/run.
add_test(NAME generated_python COMMAND ${compat}/generated.sh $<TARGET_FILE:writ> ${CMAKE_BINARY_DIR})
set_tests_properties(generated_python PROPERTIES TIMEOUT 600 LABELS ci)

# What a release wrote opens whole: each of them has its line here.
foreach(release bb47573)
  add_test(NAME release_build_${release}
           COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/release.sh ${CMAKE_BINARY_DIR}/releases ${release})
  add_test(NAME upgrade_${release} COMMAND ${WRIT_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/upgrade.py)
  set_tests_properties(release_build_${release} PROPERTIES LABELS ci TIMEOUT 900 SKIP_RETURN_CODE 77
                       FIXTURES_SETUP ${release})
  set_tests_properties(upgrade_${release} PROPERTIES LABELS ci TIMEOUT 600 FIXTURES_REQUIRED ${release}
    ENVIRONMENT "WRIT_BINARY=$<TARGET_FILE:writ>;WRIT_RELEASE=${CMAKE_BINARY_DIR}/releases/${release}")
endforeach()
add_test(NAME large_bb47573 COMMAND ${WRIT_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/large.py first_release)
set_tests_properties(large_bb47573 PROPERTIES LABELS ci TIMEOUT 600 FIXTURES_REQUIRED bb47573
  ENVIRONMENT "WRIT_BINARY=$<TARGET_FILE:writ>;WRIT_RELEASE=${CMAKE_BINARY_DIR}/releases/bb47573")

# Three nodes under load, hurt at random. The short one is for every day, the long one and the power
# cut (which need root, and loop devices) for .ci/run.
add_executable(chaos_writer chaos_writer.c)
writ_link(chaos_writer LIBS rdkafka)
function(writ_chaos_test name timeout labels)
  add_test(NAME ${name} COMMAND ${WRIT_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/chaos.py ${ARGN})
  set_tests_properties(${name} PROPERTIES TIMEOUT ${timeout} LABELS "${labels}" SKIP_RETURN_CODE 77
    ENVIRONMENT "WRIT_BINARY=$<TARGET_FILE:writ>;CHAOS_WRITER=$<TARGET_FILE:chaos_writer>")
endfunction()
writ_chaos_test(system_chaos 600 system --secs 20 --seed 1)
writ_chaos_test(system_chaos_long 900 ci --secs 300)
writ_chaos_test(system_power_cut 600 ci --power --secs 5)
# The longest first when tests run side by side; two sets of namespaces and loads never at once.
set_tests_properties(system_chaos_long PROPERTIES COST 900)
set_tests_properties(system_chaos_long system_power_cut PROPERTIES RESOURCE_LOCK chaos)

# Exactly once while processes are hurt; --all takes ten minutes and is run by hand.
add_executable(transactions_worker transactions_worker.c)
writ_link(transactions_worker LIBS rdkafka)
set(script ${WRIT_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/transactions.py)
add_test(NAME system_transactions COMMAND ${script} --seed 1)
add_test(NAME system_transactions_power COMMAND ${script} --power --rounds 2)
set_tests_properties(system_transactions system_transactions_power PROPERTIES
  LABELS system TIMEOUT 600 SKIP_RETURN_CODE 77 ENVIRONMENT "WRIT_BINARY=$<TARGET_FILE:writ>;\
CHAOS_WRITER=$<TARGET_FILE:chaos_writer>;TRANSACTIONS_WORKER=$<TARGET_FILE:transactions_worker>")
set_tests_properties(system_transactions_power PROPERTIES LABELS ci RESOURCE_LOCK chaos)
add_test(NAME transactions_bb47573
         COMMAND ${WRIT_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/transactions_upgrade.py)
set_tests_properties(transactions_bb47573 PROPERTIES LABELS ci TIMEOUT 600 FIXTURES_REQUIRED bb47573
  ENVIRONMENT "WRIT_BINARY=$<TARGET_FILE:writ>;WRIT_RELEASE=${CMAKE_BINARY_DIR}/releases/bb47573")
