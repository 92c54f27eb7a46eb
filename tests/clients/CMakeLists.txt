# Programs of real clients (README.md). Their packages come from npm, PyPI and others.
find_program(WRIT_PYTHON python3 PATHS /usr/bin NO_DEFAULT_PATH REQUIRED)
set(clients ${WRIT_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/run --work ${CMAKE_BINARY_DIR}/clients)

# What other tests use as well, built once.
add_test(NAME clients_packages COMMAND ${clients} --prepare --only librdkafka,confluent-kafka-javascript)
set_tests_properties(clients_packages PROPERTIES TIMEOUT 900 LABELS soak COST 800
                     FIXTURES_SETUP clients_packages)

# The gate has clients that share no code, one of them also with TLS and a login.
foreach(client confluent-kafka kafka-python)
  add_test(NAME clients_gate_${client} COMMAND ${clients} --short --only ${client} --writ $<TARGET_FILE:writ>)
  list(APPEND gate_clients clients_gate_${client})
endforeach()
add_test(NAME clients_gate_login COMMAND ${clients} --short --only confluent-kafka --login scram-sha-512
         --writ $<TARGET_FILE:writ>)
set_tests_properties(${gate_clients} clients_gate_login PROPERTIES TIMEOUT 900 LABELS ci COST 300
                     RESOURCE_LOCK clients SKIP_RETURN_CODE 77)

# The soak has all clients, and a client with a login that is chosen by WRIT_TURN.
add_test(NAME clients COMMAND ${clients} --jobs 2 --writ $<TARGET_FILE:writ>)
add_test(NAME clients_login COMMAND ${clients} --short --login turn --writ $<TARGET_FILE:writ>)
# Each client with no setting but its address and login, through a killed leader.
add_test(NAME clients_defaults COMMAND ${clients} --steps defaults --login scram-sha-512 --writ $<TARGET_FILE:writ>)
set_tests_properties(clients clients_login clients_defaults PROPERTIES TIMEOUT 3600 LABELS soak COST 700
                     FIXTURES_REQUIRED clients_packages RESOURCE_LOCK clients)

# Moving here from another schema registry.
add_test(NAME registry_import
         COMMAND ${WRIT_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/apicurio/run $<TARGET_FILE:writ> ${CMAKE_BINARY_DIR}/clients)
set_tests_properties(registry_import PROPERTIES TIMEOUT 600 LABELS soak SKIP_RETURN_CODE 77)

# What the recorded runs showed.
writ_document(docs/reference/clients.md ${CMAKE_CURRENT_SOURCE_DIR}/lib/report.py)

# Applications on governed topics (docs/how-to/sign-records.md): needs npm, PyPI and Maven.
add_test(NAME governed_clients
         COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/governed/run $<TARGET_FILE:writ>)
set_tests_properties(governed_clients PROPERTIES TIMEOUT 900 LABELS soak
                     FIXTURES_REQUIRED clients_packages
                     ENVIRONMENT "GOVERNED_PACKAGES=${CMAKE_BINARY_DIR}/clients")
add_test(NAME governed_guide COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/governed/guide)
set_tests_properties(governed_guide PROPERTIES TIMEOUT 300 LABELS "layer")

# The programs of docs/how-to/exactly-once.md, killed, and their nodes too.
add_test(NAME once_clients
         COMMAND ${WRIT_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/once/run $<TARGET_FILE:writ> ${CMAKE_BINARY_DIR}/clients)
add_test(NAME once_flink
         COMMAND ${WRIT_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/once/run $<TARGET_FILE:writ> ${CMAKE_BINARY_DIR}/clients flink flink-ids)
set_tests_properties(once_clients once_flink PROPERTIES RESOURCE_LOCK once TIMEOUT 900 LABELS soak SKIP_RETURN_CODE 77)

# The valid records around an invalid one, from Java's producer, Spring, Kafka Streams and Kafka Connect.
add_test(NAME clients_neighbours
         COMMAND ${WRIT_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/neighbours/run $<TARGET_FILE:writ> ${CMAKE_BINARY_DIR}/clients)
set_tests_properties(clients_neighbours PROPERTIES TIMEOUT 1200 LABELS soak SKIP_RETURN_CODE 77)

# The reason for a rejection in Spark's log.
add_test(NAME clients_spark
         COMMAND ${WRIT_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/spark/run $<TARGET_FILE:writ> ${CMAKE_BINARY_DIR}/clients)
set_tests_properties(clients_spark PROPERTIES TIMEOUT 900 LABELS soak SKIP_RETURN_CODE 77)

# The sample of docs/how-to/spring.md on a production cluster.
add_test(NAME clients_spring
         COMMAND ${WRIT_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/spring/run $<TARGET_FILE:writ> ${CMAKE_BINARY_DIR}/clients)
set_tests_properties(clients_spring PROPERTIES TIMEOUT 1200 LABELS soak SKIP_RETURN_CODE 77)

# writ survey against Apache Kafka.
add_test(NAME clients_survey
         COMMAND ${WRIT_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/survey/run $<TARGET_FILE:writ> ${CMAKE_BINARY_DIR}/clients)
set_tests_properties(clients_survey PROPERTIES TIMEOUT 1200 LABELS soak SKIP_RETURN_CODE 77)

# Four clients recover from each temporary error that the manual lists.
add_test(NAME clients_temporary
         COMMAND ${WRIT_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/temporary/run $<TARGET_FILE:writ> ${CMAKE_BINARY_DIR}/clients)
set_tests_properties(clients_temporary PROPERTIES TIMEOUT 1800 LABELS soak SKIP_RETURN_CODE 77)

# The share consumers of three clients, and kafka-share-groups, while nodes are killed.
add_test(NAME share_clients
         COMMAND ${WRIT_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/share/run $<TARGET_FILE:writ> ${CMAKE_BINARY_DIR}/clients)
set_tests_properties(share_clients PROPERTIES TIMEOUT 1200 LABELS soak SKIP_RETURN_CODE 77)

# Ten switchovers by DNS under Java and librdkafka applications.
add_test(NAME switchover_clients
         COMMAND ${WRIT_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/switchover/run $<TARGET_FILE:writ> ${CMAKE_BINARY_DIR}/clients)
set_tests_properties(switchover_clients PROPERTIES TIMEOUT 1200 LABELS soak SKIP_RETURN_CODE 77)

# The fixtures of docs/how-to/client-config.md.
foreach(framework pytest junit)
  add_test(NAME fixture_${framework}
           COMMAND ${WRIT_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/fixtures/run $<TARGET_FILE:writ> ${CMAKE_BINARY_DIR}/clients ${framework})
  set_tests_properties(fixture_${framework} PROPERTIES TIMEOUT 900 LABELS soak SKIP_RETURN_CODE 77)
endforeach()

# The package of `writ generate python --asyncio`, and the Python tutorial.
foreach(suite runtime tutorial features services kills outbox outbox_failures)
  add_test(NAME python_async_${suite}
           COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/python-async/run $<TARGET_FILE:writ> ${CMAKE_BINARY_DIR}/clients ${suite})
endforeach()
set_tests_properties(python_async_runtime python_async_tutorial python_async_outbox PROPERTIES TIMEOUT 900 LABELS ci)
set_tests_properties(python_async_features python_async_services python_async_kills python_async_outbox_failures PROPERTIES TIMEOUT 1800 LABELS soak)

add_test(NAME python_async_inbox COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/python-async/run $<TARGET_FILE:writ> ${CMAKE_BINARY_DIR}/clients inbox)
set(orders ${CMAKE_CURRENT_SOURCE_DIR}/orders/run $<TARGET_FILE:writ> ${CMAKE_BINARY_DIR}/clients)
add_test(NAME orders_once COMMAND ${orders} --orders 20000)
add_test(NAME orders_without_inbox COMMAND ${orders} --orders 2000 --without-inbox)
set_tests_properties(python_async_inbox orders_once orders_without_inbox PROPERTIES TIMEOUT 2400 LABELS soak SKIP_RETURN_CODE 77)
set_tests_properties(orders_without_inbox PROPERTIES PASS_REGULAR_EXPRESSION " 0 have no row and [1-9][0-9]* have several")

# The commands and programs of docs/how-to/other-languages.md, and Modelina.
foreach(tool typescript java go modelina)
  add_test(NAME other_languages_${tool}
           COMMAND ${WRIT_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/other-languages/run $<TARGET_FILE:writ> ${CMAKE_BINARY_DIR}/clients ${tool})
  set_tests_properties(other_languages_${tool} PROPERTIES TIMEOUT 900 LABELS soak SKIP_RETURN_CODE 77)
endforeach()

# The programs of docs/how-to/contracts-in-git.md and docs/how-to/frameworks.md.
foreach(tool python go opentofu)
  add_test(NAME admin_client_${tool}
           COMMAND ${WRIT_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/generated/run $<TARGET_FILE:writ> ${CMAKE_BINARY_DIR}/clients ${tool})
  set_tests_properties(admin_client_${tool} PROPERTIES TIMEOUT 900 LABELS soak SKIP_RETURN_CODE 77)
endforeach()
add_test(NAME iceberg_sink
         COMMAND ${WRIT_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/iceberg/run $<TARGET_FILE:writ> ${CMAKE_BINARY_DIR}/clients)
set(frameworks ${WRIT_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/frameworks/run $<TARGET_FILE:writ> ${CMAKE_BINARY_DIR}/clients)
add_test(NAME frameworks_connect COMMAND ${frameworks} debezium sink)
add_test(NAME frameworks_streams COMMAND ${frameworks} streams)
add_test(NAME frameworks_flink COMMAND ${frameworks} flink)
set_tests_properties(iceberg_sink frameworks_connect frameworks_streams frameworks_flink
                     PROPERTIES RESOURCE_LOCK frameworks TIMEOUT 1200 LABELS soak SKIP_RETURN_CODE 77)

# The signing helpers, installed as their users do it: needs the languages' registries.
foreach(language python javascript c java go rust)
  add_test(NAME installed_${language}
           COMMAND ${WRIT_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/installed/run $<TARGET_FILE:writ> ${language})
  set_tests_properties(installed_${language} PROPERTIES TIMEOUT 900 LABELS soak SKIP_RETURN_CODE 77)
endforeach()
# Each helper against a node with TLS and a private authority.
foreach(language python javascript c java go rust)
  add_test(NAME authority_${language}
           COMMAND ${WRIT_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/authority/run $<TARGET_FILE:writ> ${CMAKE_BINARY_DIR}/clients ${language})
  set_tests_properties(authority_${language} PROPERTIES TIMEOUT 900 LABELS soak SKIP_RETURN_CODE 77)
endforeach()
set_tests_properties(authority_python authority_javascript PROPERTIES LABELS slow)
# For the linter, which reads here how they are compiled.
add_library(installed_c_sources OBJECT EXCLUDE_FROM_ALL installed/c/app.c authority/verify.c
            ${CMAKE_SOURCE_DIR}/governance/clients/c/writ_keys.c)
target_include_directories(installed_c_sources PRIVATE ${CMAKE_SOURCE_DIR}/governance/clients/c)
foreach(file c/writ_refusal.c go/refusal.go java/WritSign.java javascript/writ-sign.mjs python/writ_sign.py rust/refusal.rs)
  writ_document(governance/clients/${file} ${CMAKE_SOURCE_DIR}/governance/clients/make-verdicts ${file})
endforeach()
writ_document(governance/clients/javascript/writ-sign.cjs
              ${CMAKE_SOURCE_DIR}/governance/clients/javascript/make-commonjs)
