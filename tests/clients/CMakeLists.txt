# Programs of real clients (README.md). Their packages come from npm, PyPI and others: .ci/run. The long
# ones (client.json) run only by tests/clients/run.
find_program(WRIT_PYTHON python3 PATHS /usr/bin NO_DEFAULT_PATH REQUIRED)
set(clients ${WRIT_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/run --work ${CMAKE_BINARY_DIR}/clients)

# What other tests use as well, built once.
add_test(NAME clients_packages COMMAND ${clients} --prepare --only librdkafka,confluent-kafka-javascript)
set_tests_properties(clients_packages PROPERTIES TIMEOUT 900 LABELS "ci" COST 800
                     FIXTURES_SETUP clients_packages)
add_test(NAME clients COMMAND ${clients} --short --again --jobs 2 --writ $<TARGET_FILE:writ>)
set_tests_properties(clients PROPERTIES TIMEOUT 1500 LABELS "ci" COST 700
                     FIXTURES_REQUIRED clients_packages)

# One client comes by TLS and logs in, another one with each change; tests/clients/run --login WAY plays all.
add_test(NAME clients_login COMMAND ${clients} --short --again --login turn --writ $<TARGET_FILE:writ>)
set_tests_properties(clients_login PROPERTIES TIMEOUT 600 LABELS "ci" DEPENDS clients
                     FIXTURES_REQUIRED clients_packages)

# Moving here from another schema registry.
add_test(NAME registry_import
         COMMAND ${WRIT_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/apicurio/run $<TARGET_FILE:writ> ${CMAKE_BINARY_DIR}/clients)
set_tests_properties(registry_import PROPERTIES TIMEOUT 600 LABELS "ci" SKIP_RETURN_CODE 77)

# What the recorded runs showed.
writ_document(docs/reference/conformance.md ${CMAKE_CURRENT_SOURCE_DIR}/lib/report.py)
writ_document(docs/reference/client-errors.md ${CMAKE_CURRENT_SOURCE_DIR}/lib/entering.py)

# Applications on governed topics (docs/how-to/applications.md): needs npm, PyPI and Maven.
add_test(NAME governed_clients
         COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/governed/run $<TARGET_FILE:writ>)
set_tests_properties(governed_clients PROPERTIES TIMEOUT 900 LABELS "ci"
                     FIXTURES_REQUIRED clients_packages
                     ENVIRONMENT "GOVERNED_PACKAGES=${CMAKE_BINARY_DIR}/clients")
add_test(NAME governed_guide COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/governed/guide)
set_tests_properties(governed_guide PROPERTIES TIMEOUT 300 LABELS "layer")

# The programs of docs/how-to/exactly-once.md, killed, and their nodes too. Flink: once/run WRIT WORK flink
add_test(NAME once_clients
         COMMAND ${WRIT_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/once/run $<TARGET_FILE:writ> ${CMAKE_BINARY_DIR}/clients)
set_tests_properties(once_clients PROPERTIES TIMEOUT 900 LABELS "ci" SKIP_RETURN_CODE 77)

# The signing helpers, installed as their users do it: needs the languages' registries.
foreach(language python javascript c java go rust)
  add_test(NAME installed_${language}
           COMMAND ${WRIT_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/installed/run $<TARGET_FILE:writ> ${language})
  set_tests_properties(installed_${language} PROPERTIES TIMEOUT 900 LABELS "ci" SKIP_RETURN_CODE 77)
endforeach()
# For the linter, which reads here how they are compiled.
add_library(installed_c_sources OBJECT EXCLUDE_FROM_ALL installed/c/app.c
            ${CMAKE_SOURCE_DIR}/governance/clients/c/writ_keys.c)
target_include_directories(installed_c_sources PRIVATE ${CMAKE_SOURCE_DIR}/governance/clients/c)
writ_document(governance/clients/javascript/writ-sign.cjs
              ${CMAKE_SOURCE_DIR}/governance/clients/javascript/make-commonjs)
