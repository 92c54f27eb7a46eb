add_executable(wire_recode recode.c)
writ_link(wire_recode USES testlib wire base)

# Against kafka-python, Debian's package python3-kafka.
find_program(WRIT_PYTHON python3 PATHS /usr/bin NO_DEFAULT_PATH REQUIRED)
writ_runnable(program wire_recode)
add_test(NAME wire_kafka_python
         COMMAND ${WRIT_PYTHON} ${CMAKE_SOURCE_DIR}/tests/compat/wire_kafka_python.py
                 ${program})
set_tests_properties(wire_kafka_python PROPERTIES TIMEOUT 300 LABELS "unit")

writ_test(NAME wire_message SOURCES test_message.c USES testlib wire base)
writ_test(NAME wire_batch SOURCES test_batch.c USES testlib wire base)
writ_test(NAME wire_batch_filter SOURCES test_batch_filter.c USES testlib wire base)
writ_test(NAME wire_compress SOURCES test_compress.c USES testlib wire base)
