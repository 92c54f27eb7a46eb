# JSON Schema: Debian's test suite for the older drafts; 2020-12 see jsonschema_2020_12.sh.
add_executable(json_suite json_suite.c)
writ_link(json_suite USES json)

set(suite /usr/share/json-schema-test-suite)
set(python_packages /usr/lib/python3/dist-packages)
foreach(draft 4 6 7)
  set(metaschema ${python_packages}/jsonschema/schemas/draft${draft}.json) # Debian 12
  if(NOT EXISTS ${metaschema})
    set(metaschema ${python_packages}/jsonschema_specifications/schemas/draft${draft}/metaschema.json)
  endif()
  add_test(NAME json_suite_draft${draft}
           COMMAND json_suite --dialect ${draft} --remotes ${suite}/remotes=http://localhost:1234
                   --ref http://json-schema.org/draft-0${draft}/schema=${metaschema}
                   ${suite}/tests/draft${draft})
  set_tests_properties(json_suite_draft${draft} PROPERTIES TIMEOUT 300 LABELS "unit")
endforeach()

# The JSON reader beside jansson and Python. The target json_verdicts is tests/unit/base's.
find_package(Python3 COMPONENTS Interpreter REQUIRED)
writ_runnable(verdicts json_verdicts)
add_test(NAME json_jansson
         COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/json_jansson.py
                 ${verdicts})
set_tests_properties(json_jansson PROPERTIES TIMEOUT 300 LABELS "unit")

# Needs PyPI: .ci/run.
add_test(NAME json_suite_2020_12
         COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/jsonschema_2020_12.sh ${CMAKE_BINARY_DIR})
set_tests_properties(json_suite_2020_12 PROPERTIES TIMEOUT 300 LABELS "ci")

# A refusal as a client with record_errors shows it. Needs npm: .ci/soak.
add_test(NAME record_errors
         COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/record_errors.sh ${CMAKE_BINARY_DIR} $<TARGET_FILE:writ>)
set_tests_properties(record_errors PROPERTIES TIMEOUT 900 LABELS soak
                     FIXTURES_REQUIRED clients_packages)

# Avro beside fastavro and Apache's package. Needs PyPI: .ci/run.
add_executable(avro_values avro_values.c ../lib/avro_canonical.c)
writ_link(avro_values USES avro)
add_test(NAME avro_values COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/avro_values.sh ${CMAKE_BINARY_DIR} 1 1000)
set_tests_properties(avro_values PROPERTIES TIMEOUT 600 LABELS "ci")

# Masked values beside the deserializers of all formats. Needs PyPI: .ci/run.
add_executable(mask_values mask_values.c)
writ_link(mask_values USES schema base)
add_test(NAME mask_values COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/mask_values.sh ${CMAKE_BINARY_DIR})
set_tests_properties(mask_values PROPERTIES TIMEOUT 600 LABELS "ci")

# Protobuf beside Google's package. Needs PyPI: .ci/run.
add_executable(protobuf_values protobuf_values.c)
writ_link(protobuf_values USES protobuf)
add_test(NAME protobuf_values
         COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/protobuf_values.sh ${CMAKE_BINARY_DIR} 1 1000)
add_test(NAME protobuf_standard
         COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/protobuf_standard.sh ${CMAKE_BINARY_DIR})
set_tests_properties(protobuf_values PROPERTIES TIMEOUT 600 LABELS "ci")
set_tests_properties(protobuf_standard PROPERTIES TIMEOUT 600 LABELS soak)

# buf.validate options beside Protovalidate. Needs PyPI: .ci/soak.
add_executable(protovalidate_values protovalidate_values.c)
writ_link(protovalidate_values USES protovalidate)
add_test(NAME protovalidate_values
         COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/protovalidate_values.sh ${CMAKE_BINARY_DIR} 1)
set_tests_properties(protovalidate_values PROPERTIES TIMEOUT 900 LABELS soak)

# Which changes of a JSON Schema break values, beside a validator from PyPI: .ci/run.
add_executable(json_changes json_changes.c)
writ_link(json_changes USES json)
add_test(NAME json_changes COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/json_changes.sh ${CMAKE_BINARY_DIR} 1 7000)
set_tests_properties(json_changes PROPERTIES TIMEOUT 600 LABELS "ci")

# MessagePack beside Python's packages. Needs PyPI: .ci/run.
add_executable(msgpack_values msgpack_values.c)
writ_link(msgpack_values USES schema)
add_test(NAME msgpack_values COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/msgpack_values.sh ${CMAKE_BINARY_DIR} 1 7000)
set_tests_properties(msgpack_values PROPERTIES TIMEOUT 600 LABELS "ci")

# CEL's conformance cases. Needs npm. tests/search also compares this program with cel-go.
add_executable(cel_values cel_values.c)
writ_link(cel_values USES cel)
add_test(NAME cel_spec COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/cel_spec.sh ${CMAKE_BINARY_DIR})
set_tests_properties(cel_spec PROPERTIES TIMEOUT 600 LABELS "ci")
add_test(NAME cel_random COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/cel_random.sh ${CMAKE_BINARY_DIR})
set_tests_properties(cel_random PROPERTIES TIMEOUT 900 LABELS soak)

# Values of all formats through a node's routes and back.
add_test(NAME round_trip COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/round_trip.sh ${CMAKE_BINARY_DIR})
set_tests_properties(round_trip PROPERTIES TIMEOUT 600 LABELS "ci")

# Tokens beside a JOSE package. Needs PyPI: .ci/run.
add_executable(jwt_tokens jwt_tokens.c)
writ_link(jwt_tokens USES jwt)
add_test(NAME jwt_tokens COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/jwt_tokens.sh ${CMAKE_BINARY_DIR})
set_tests_properties(jwt_tokens PROPERTIES TIMEOUT 300 LABELS "ci")

# Records sent by the CloudEvents SDKs and a REST Proxy client. Needs PyPI and npm: .ci/soak.
add_test(NAME events_send_clients
         COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/events_send_clients.sh $<TARGET_FILE:writ>)
set_tests_properties(events_send_clients PROPERTIES TIMEOUT 600 LABELS soak)
