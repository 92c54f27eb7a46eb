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
# not judged here, where tests run side by side, but by tests/bench/run_speed.
add_executable(crowd crowd.c crowd_net.c crowd_requests.c)
writ_link(crowd USES testlib wire base)
writ_system_test(NAME crowd LABELS soak SET group-initial-rebalance-delay 0ms
                 COMMAND sh -c "$<TARGET_FILE:crowd> $WRIT_KAFKA --quick --secs 1 --least 0 --most 0")
add_test(NAME crowd_all COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/crowd.sh $<TARGET_FILE:writ> $<TARGET_FILE:crowd>
         --least 0 --most 0)
set_tests_properties(crowd_all PROPERTIES LABELS soak TIMEOUT 1800 RUN_SERIAL ON SKIP_RETURN_CODE 77)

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
target_compile_options(fault_io PRIVATE -fno-sanitize=all) # programs without a sanitizer load it too
target_link_options(fault_io PRIVATE -fno-sanitize=all)
set(environment WRIT_BINARY=$<TARGET_FILE:writ> FAULT_IO=$<TARGET_FILE:fault_io>
    WRIT_RELEASES=${CMAKE_BINARY_DIR}/releases CHAOS_WRITER=$<TARGET_FILE:chaos_writer>
    TRANSACTIONS_WORKER=$<TARGET_FILE:transactions_worker>)
add_executable(tierstore_driver tierstore_driver.c) # for tier_store.py
writ_link(tierstore_driver USES tierstore base)
include(cases.cmake)

# writ_script_test(NAME LABELS TIMEOUT SCRIPT [ARGUMENT...]): a script that has no test_* functions.
function(writ_script_test name labels timeout script)
  get_filename_component(file ${script} NAME_WE)
  add_test(NAME ${name} COMMAND ${WRIT_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/run ${path_of_${file}} ${ARGN})
  set_tests_properties(${name} PROPERTIES LABELS "${labels}" TIMEOUT ${timeout} SKIP_RETURN_CODE 77
                       ENVIRONMENT "${environment}" COST 60)
endfunction()
writ_script_test(system_opening "system;soak" 600 opening.py)
foreach(name dev_cluster quotas racks)
  if(NOT ${name}_has_cases)
    writ_script_test(system_${name} system 600 ${name}.py)
  endif()
endforeach()

add_executable(refusal refusal.c)
writ_link(refusal USES testlib wire base)
add_executable(rdkafka_refusal ${compat}/rdkafka_refusal.c)
writ_link(rdkafka_refusal LIBS rdkafka)
writ_system_test(NAME refusal SET governance on
                 COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/refusal.sh $<TARGET_FILE:writ>
                         $<TARGET_FILE:refusal> $<TARGET_FILE:rdkafka_refusal>)

# New versions of the same clients, from npm and PyPI.
writ_system_test(NAME compat_kafka_python_new LABELS ci TIMEOUT 600
                 COMMAND sh -c "${compat}/kafka_python_new.sh ${CMAKE_BINARY_DIR} \
$<TARGET_FILE:wire_recode> $WRIT_KAFKA")
add_test(NAME librdkafka_new_build COMMAND ${compat}/librdkafka_new.sh ${CMAKE_BINARY_DIR})
set_tests_properties(librdkafka_new_build PROPERTIES TIMEOUT 900 LABELS soak
                     FIXTURES_SETUP librdkafka_new FIXTURES_REQUIRED clients_packages)
add_test(NAME compat_librdkafka_new
         COMMAND ${compat}/librdkafka_new.sh ${CMAKE_BINARY_DIR} full)
set_tests_properties(compat_librdkafka_new PROPERTIES TIMEOUT 1800 LABELS "system;soak"
                     ENVIRONMENT "WRIT_BINARY=$<TARGET_FILE:writ>")
writ_system_test(NAME refusal_librdkafka_new LABELS soak SET governance on
                 COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/refusal.sh $<TARGET_FILE:writ>
                         $<TARGET_FILE:refusal> ${CMAKE_BINARY_DIR}/librdkafka/rdkafka_refusal)
set_tests_properties(compat_librdkafka_new refusal_librdkafka_new PROPERTIES
                     FIXTURES_REQUIRED librdkafka_new)

# Backups in an S3 server from PyPI.
add_test(NAME backup_s3 COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/backup/backup_s3.sh ${CMAKE_BINARY_DIR})
# AsyncAPI documents of many catalogues before their official parser, from npm.
add_test(NAME asyncapi_parser COMMAND ${compat}/asyncapi.sh)
set_tests_properties(backup_s3 asyncapi_parser PROPERTIES LABELS soak TIMEOUT 900
                     ENVIRONMENT "${environment}")

# The Python package that is made of contracts. Needs PyPI.
add_test(NAME generated_python COMMAND ${compat}/generated.sh $<TARGET_FILE:writ> ${CMAKE_BINARY_DIR} generated.py)
add_test(NAME generated_python_values COMMAND ${compat}/generated.sh $<TARGET_FILE:writ> ${CMAKE_BINARY_DIR} generated_values.py)
add_test(NAME generated_python_delivery COMMAND ${compat}/generated.sh $<TARGET_FILE:writ> ${CMAKE_BINARY_DIR} generated_delivery.py)
set_tests_properties(generated_python generated_python_delivery PROPERTIES TIMEOUT 1800 LABELS soak)
add_test(NAME generated_python_paths COMMAND ${compat}/generated.sh $<TARGET_FILE:writ> ${CMAKE_BINARY_DIR} generated_paths.py)
set_tests_properties(generated_python_values generated_python_paths PROPERTIES TIMEOUT 900 LABELS soak)

# Every release is built from the repository's history, for the upgrade tests. The gate needs only
# the last one.
foreach(release IN LISTS releases)
  add_test(NAME release_build_${release}
           COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/release.sh ${CMAKE_BINARY_DIR}/releases ${release})
  set_tests_properties(release_build_${release} PROPERTIES LABELS soak TIMEOUT 1500 SKIP_RETURN_CODE 77
                       FIXTURES_SETUP releases COST 500)
endforeach()
set_tests_properties(release_build_${previous_release} PROPERTIES LABELS ci
                     FIXTURES_SETUP "releases;previous_release")
set_property(TARGET writ PROPERTY PREVIOUS_RELEASE ${previous_release}) # for tests/company

# Three nodes under load, with faults chosen by a fixed seed. .ci/soak runs the same scripts longer
# and with new seeds. Power cuts need root and loop devices.
add_executable(chaos_writer chaos_writer.c)
writ_link(chaos_writer LIBS rdkafka)
add_executable(transactions_worker transactions_worker.c)
writ_link(transactions_worker LIBS rdkafka)
writ_script_test(system_chaos "system;slow" 600 chaos.py --secs 20 --seed 1)
writ_script_test(system_power_cut ci 600 chaos.py --power --secs 5 --seed 1)
writ_script_test(system_transactions "system;slow" 600 transactions.py --seed 1)
writ_script_test(system_transactions_power soak 600 transactions.py --power --rounds 2 --seed 1)
set_tests_properties(system_power_cut system_transactions_power PROPERTIES RESOURCE_LOCK chaos)

# For the script `sanitized`.
add_custom_target(system_programs)
get_property(programs DIRECTORY PROPERTY BUILDSYSTEM_TARGETS)
list(REMOVE_ITEM programs system_programs)
add_dependencies(system_programs writ measure ${programs})
add_library(sanitizer_options OBJECT sanitizer_options.c)
target_compile_definitions(sanitizer_options PRIVATE REPORTS_DIRECTORY="${CMAKE_BINARY_DIR}/reports")
if(WRIT_FUZZ)
  target_link_libraries(writ PRIVATE sanitizer_options)
endif()
