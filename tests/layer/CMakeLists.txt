find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_test(NAME layer_self_test
         COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/layer.py --self-test)
add_test(NAME layer COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/layer.py
         ${CMAKE_SOURCE_DIR} ${CMAKE_BINARY_DIR})
add_test(NAME layer_words COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/words.py ${CMAKE_SOURCE_DIR})
add_test(NAME layer_terminals
         COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/terminals.py ${CMAKE_SOURCE_DIR})
set_tests_properties(layer layer_self_test layer_words layer_terminals PROPERTIES LABELS "layer" TIMEOUT 900)
add_test(NAME layer_service_calls COMMAND ${CMAKE_SOURCE_DIR}/tests/packages/calls $<TARGET_FILE:writ>
         ${CMAKE_SOURCE_DIR}/deploy/writ.service)
set_tests_properties(layer_service_calls PROPERTIES LABELS "layer" TIMEOUT 300 SKIP_RETURN_CODE 77)
add_test(NAME layer_release COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/test_release.py)
set_tests_properties(layer_release PROPERTIES LABELS "layer" TIMEOUT 300)
add_test(NAME layer_reach COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/reach.py
         ${CMAKE_SOURCE_DIR} ${CMAKE_BINARY_DIR})
add_test(NAME layer_runners COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/test_runners.py
         $<TARGET_FILE:cluster_sim> $<TARGET_FILE:measure>)
set_tests_properties(layer_reach layer_runners PROPERTIES LABELS "layer" TIMEOUT 300)
add_test(NAME layer_lint COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/test_lint.py ${CMAKE_BINARY_DIR})
set_tests_properties(layer_lint PROPERTIES LABELS "layer;ci" TIMEOUT 1800)
if(NOT CMAKE_BUILD_TYPE STREQUAL Debug AND NOT WRIT_SANITIZE)
  add_test(NAME layer_fortified COMMAND ${CMAKE_SOURCE_DIR}/tests/packages/fortified $<TARGET_FILE:writ>)
  set_tests_properties(layer_fortified PROPERTIES LABELS "layer")
endif()
writ_document(docs/internals/architecture.md ${CMAKE_CURRENT_SOURCE_DIR}/modules_page.py)
writ_document(docs/reference/metrics.md ${CMAKE_CURRENT_SOURCE_DIR}/metrics_page.py)
writ_document(docs/reference/plan-codes.md ${CMAKE_CURRENT_SOURCE_DIR}/plan_codes_page.py)
writ_document(docs/reference/http-api.md ${CMAKE_CURRENT_SOURCE_DIR}/problems.py)
writ_document(docs/reference/alarms.md ${CMAKE_CURRENT_SOURCE_DIR}/alarm_pages.py index)
writ_document(deploy/alarms.yaml ${CMAKE_CURRENT_SOURCE_DIR}/alarm_pages.py rules)
