writ_test(NAME cli_yaml SOURCES test_yaml.c USES cli base)
writ_test(NAME cli_export_history SOURCES test_export_history.c USES cli base)
writ_test(NAME cli_subjects_file SOURCES test_subjects_file.c USES cli base)
writ_test(NAME cli_user_file SOURCES test_user_file.c USES cli sasl base)
writ_test(NAME cli_release SOURCES test_release.c USES cli catalogue)
writ_test(NAME cli_documents SOURCES test_documents.c cli_help.c USES cli base)
writ_test(NAME cli_asyncapi_files SOURCES test_asyncapi_files.c cli_help.c USES cli base)
writ_test(NAME cli_commands SOURCES test_commands.c cli_help.c USES cli sign base)
writ_test(NAME cli_contexts SOURCES test_contexts.c cli_help.c USES cli base)
writ_test(NAME cli_http SOURCES test_http.c cli_help.c USES cli base)
set_tests_properties(cli_http PROPERTIES COST 60) # it mostly waits, so it starts early

# YAML as PyYAML reads it, where both say that it means the same.
add_executable(cli_yaml_to_json yaml_to_json.c)
target_link_libraries(cli_yaml_to_json PRIVATE writ_cli)
find_program(WRIT_PYTHON3 NAMES python3 PATHS /usr/bin NO_DEFAULT_PATH)
if(WRIT_PYTHON3)
  writ_runnable(program cli_yaml_to_json)
  add_test(NAME cli_yaml_oracle COMMAND ${WRIT_PYTHON3} -B ${CMAKE_CURRENT_SOURCE_DIR}/test_yaml.py
           ${program})
  set_tests_properties(cli_yaml_oracle PROPERTIES TIMEOUT 300 LABELS unit SKIP_RETURN_CODE 77)
endif()
