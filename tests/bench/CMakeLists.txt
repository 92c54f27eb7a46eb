# Benchmarks; the target "bench" runs what needs no other product beside it.
add_compile_options(-O2)
add_executable(bench_schema EXCLUDE_FROM_ALL bench_schema.c)
writ_link(bench_schema USES schema)
if(NOT TARGET bench)
  add_custom_target(bench)
endif()
add_custom_target(bench_schema_run DEPENDS bench_schema USES_TERMINAL
                  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/bench_schema.sh ${CMAKE_BINARY_DIR}
                          ${CMAKE_BINARY_DIR}/octokit)
add_dependencies(bench bench_schema_run)

# The broker alone; run by hand: build/release/tests/bench/bench_broker 1
add_executable(bench_broker EXCLUDE_FROM_ALL bench_broker.c)
writ_link(bench_broker USES world)

# The coordinator of groups alone; run by hand: build/release/tests/bench/bench_group
add_executable(bench_group EXCLUDE_FROM_ALL bench_group.c)
writ_link(bench_group USES group wire base)
# The memory of finished transactional IDs; likewise.
add_executable(bench_transactional_ids EXCLUDE_FROM_ALL bench_transactional_ids.c)
writ_link(bench_transactional_ids USES txn usage base)

# The store over real files against the floor of the disk; run by hand on the disk in question:
# build/release/tests/bench/bench_store DIR
add_executable(bench_store EXCLUDE_FROM_ALL bench_store.c)
writ_link(bench_store USES runtime log wire)

# The files of IDs, for tests/bench/run_ids.
add_executable(bench_ids EXCLUDE_FROM_ALL bench_ids.c)
writ_link(bench_ids USES idindex disk log base LIBS sqlite3)

# The running node, or any server that speaks Kafka's protocol; tests/bench/run starts it all.
add_executable(bench_node EXCLUDE_FROM_ALL bench_node.c bench_load.c bench_modes.c bench_topic.c
               bench_signed.c bench_fetch.c)
writ_link(bench_node USES testlib wire sign base LIBS libsodium)
target_link_libraries(bench_node PUBLIC Threads::Threads)
add_custom_target(bench_run DEPENDS bench_node bench_schema writ USES_TERMINAL
                  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run ${CMAKE_BINARY_DIR})
add_dependencies(bench bench_run)

# librdkafka as an application uses it; tests/bench/run_cluster starts it.
add_executable(bench_rdkafka EXCLUDE_FROM_ALL bench_rdkafka.c)
writ_link(bench_rdkafka LIBS rdkafka)

# Groups, and the time from a producer to a consumer; tests/bench/run_groups starts them.
add_executable(bench_groups EXCLUDE_FROM_ALL bench_groups.c bench_groups_find.c bench_groups_consumers.c
               bench_groups_members.c bench_groups_failover.c bench_groups_commits.c bench_load.c)
writ_link(bench_groups USES testlib wire base)
add_executable(bench_latency EXCLUDE_FROM_ALL bench_latency.c bench_redis.c)
writ_link(bench_latency LIBS rdkafka)
target_link_libraries(bench_latency PUBLIC Threads::Threads)

# Questions about rights; run by hand: build/release/tests/bench/bench_access 10000
add_executable(bench_access EXCLUDE_FROM_ALL bench_access.c)
writ_link(bench_access USES world access)

# Transactions; tests/bench/run_transactions starts it.
add_executable(bench_transactions EXCLUDE_FROM_ALL bench_transactions.c
               bench_transactions_producer.c bench_topic.c bench_load.c)
writ_link(bench_transactions USES testlib wire base)
target_link_libraries(bench_transactions PUBLIC Threads::Threads)

# Events over HTTP; tests/bench/run_http starts it.
add_executable(bench_http EXCLUDE_FROM_ALL bench_http.c)
writ_link(bench_http LIBS libssl libcrypto)

# A receiver of webhooks; tests/bench/run_webhooks starts it.
add_executable(bench_webhook EXCLUDE_FROM_ALL bench_webhook.c)
writ_link(bench_webhook USES webhook base LIBS libsodium)

# Masks in each format; tests/bench/run_mask.
add_executable(bench_mask EXCLUDE_FROM_ALL bench_mask.c)
writ_link(bench_mask USES policy schema base)

# The programs of tests/bench/run_everyday. Validation is compared with simdjson where that is
# installed (libsimdjson-dev).
add_executable(bench_everyday EXCLUDE_FROM_ALL bench_everyday.c)
writ_link(bench_everyday USES base LIBS rdkafka)
target_link_libraries(bench_everyday PUBLIC Threads::Threads)
add_executable(bench_validation EXCLUDE_FROM_ALL bench_validation.c)
writ_link(bench_validation USES schema wire base)
find_package(simdjson QUIET)
if(simdjson_FOUND)
  target_sources(bench_validation PRIVATE bench_simdjson.cc)
  target_link_libraries(bench_validation PRIVATE simdjson::simdjson)
  target_compile_definitions(bench_validation PRIVATE HAVE_SIMDJSON)
endif()
