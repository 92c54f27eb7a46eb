# A run compiles the model for itself. This target applies the project's warnings and linter to it.
add_library(disk_model MODULE disk_model.c)

add_test(NAME company_instruments COMMAND ${WRIT_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/self_test.py)
add_test(NAME company_accounting COMMAND ${WRIT_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/accounting_test.py)
set_tests_properties(company_instruments company_accounting PROPERTIES LABELS system TIMEOUT 300)

# Scale 1 is a step of .ci/soak. A sanitizer's runtime cannot be loaded after the disk model.
if(NOT WRIT_SANITIZE)
  add_test(NAME company COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run --scale 0.02
           --only bulk-load,hung-leader,lost-rack,accounts)
  add_test(NAME company_sites COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run --scale 0.02 --standby --source)
  # Pauses are checked only from scale 1 on.
  add_test(NAME company_upgrade COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run --only upgrade,accounts
           --upgrade-from ${CMAKE_BINARY_DIR}/releases/$<TARGET_PROPERTY:writ,PREVIOUS_RELEASE>/build/release/writ)
  set_tests_properties(company_upgrade PROPERTIES LABELS soak FIXTURES_REQUIRED previous_release)
  set_tests_properties(company PROPERTIES LABELS ci)
  set_tests_properties(company_sites PROPERTIES LABELS soak)
  set_tests_properties(company company_sites company_upgrade PROPERTIES TIMEOUT 1200 RUN_SERIAL ON
                       ENVIRONMENT WRIT_BINARY=$<TARGET_FILE:writ>)
endif()
