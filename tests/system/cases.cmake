# Each function test_CASE of a file FILE.py here or in a subdirectory is the test system_FILE.CASE.
# Those with parameters share a node, and together are the test system_FILE.shared. A case runs in tests/run
# unless the decorators of suites.py give it another suite, or needs.
set(confluent_packages "confluent-kafka==2.16.1 httpx==0.29.0 httpx-sse==0.4.3 standardwebhooks==1.4.2")
set(confluent_directory python)
set(opentelemetry_packages "confluent-kafka==2.16.1 protobuf==7.37.1 opentelemetry-proto==1.45.1 opentelemetry-sdk==1.45.1 \
opentelemetry-exporter-otlp-proto-http==1.45.1 opentelemetry-instrumentation-confluent-kafka==0.66b1")
set(opentelemetry_directory otlp)
set(serializers_packages "'confluent-kafka[avro,json,protobuf,schemaregistry]==2.16.2' cryptography==51.0.1")
set(serializers_directory serializers)
set(generated_packages "confluent-kafka==2.16.2 jsonschema==4.26.0 jsonschema-rs==0.68.0 msgspec==0.23.0 \
cryptography==51.0.1 pydantic==2.14.4 aiokafka==0.15.0")
set(generated_directory generated-python)

function(add_case file selector)
  cmake_parse_arguments(A "SERIAL" "LABEL;FIXTURE;PACKAGES" "STORES" ${ARGN})
  string(REGEX REPLACE "^test_" "" case ${selector})
  set(name system_${file}.${case})
  set(command ${WRIT_PYTHON})
  if(A_PACKAGES)
    set(command sh -c "mkdir -p $0 && $1 $0 ${${A_PACKAGES}_packages} && exec $0/venv/bin/python $2 $3 $4"
                ${CMAKE_BINARY_DIR}/clients/${${A_PACKAGES}_directory} ${CMAKE_SOURCE_DIR}/tests/clients/lib/prepare-python)
  endif()
  list(APPEND command ${CMAKE_CURRENT_SOURCE_DIR}/run ${path_of_${file}} =${selector})
  set(labels system ${A_LABEL})
  add_test(NAME ${name} COMMAND ${command})
  set_tests_properties(${name} PROPERTIES LABELS "${labels}" TIMEOUT 900 ENVIRONMENT "${environment}" COST 20
                       SKIP_RETURN_CODE 77 RUN_SERIAL ${A_SERIAL} FIXTURES_REQUIRED "${A_FIXTURE}")
  foreach(store IN LISTS A_STORES)
    add_test(NAME ${name}.${store} COMMAND ${command})
    set_tests_properties(${name}.${store} PROPERTIES LABELS "system;soak" TIMEOUT 1800 COST 20 SKIP_RETURN_CODE 77
                         ENVIRONMENT "${environment};WRIT_TEST_STORE=${store}")
  endforeach()
  set(${file}_has_cases TRUE PARENT_SCOPE)
endfunction()

file(GLOB scripts CONFIGURE_DEPENDS *.py */*.py)
list(FILTER scripts EXCLUDE REGEX "/(comparison|support)/[^/]*$")
foreach(script IN LISTS scripts)
  get_filename_component(file ${script} NAME_WE)
  set(path_of_${file} ${script})
endforeach()
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${scripts})
list(FILTER scripts EXCLUDE REGEX "/backup_s3[.]py$") # backup_s3.sh runs it as a whole
execute_process(COMMAND ${WRIT_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/list_cases.py ${scripts}
                OUTPUT_VARIABLE cases COMMAND_ERROR_IS_FATAL ANY)
cmake_language(EVAL CODE "${cases}") # also sets `releases` and `previous_release`, to their commits
