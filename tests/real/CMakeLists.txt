# Real input. What needs npm is a script that .ci/soak calls; here are only its programs.
add_executable(validate_files validate_files.c)
writ_link(validate_files USES schema)

# Needs npm: .ci/soak.
add_test(NAME octokit_verdicts
         COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/octokit_verdicts.sh ${CMAKE_BINARY_DIR})
set_tests_properties(octokit_verdicts PROPERTIES TIMEOUT 300 LABELS soak)
add_test(NAME octokit_node
         COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/octokit_node.sh $<TARGET_FILE:writ>)
set_tests_properties(octokit_node PROPERTIES TIMEOUT 300 LABELS soak)

# Needs Go, Maven, npm and PyPI: .ci/soak.
add_test(NAME schema_files
         COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/schema_files.py $<TARGET_FILE:writ>
                 ${CMAKE_BINARY_DIR}/schema-files)
set_tests_properties(schema_files PROPERTIES TIMEOUT 900 LABELS soak)

# Needs npm and PyPI: .ci/soak.
add_test(NAME published_schemas
         COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/published_schemas.py $<TARGET_FILE:writ>
                 ${CMAKE_BINARY_DIR}/published-schemas)
set_tests_properties(published_schemas PROPERTIES TIMEOUT 900 LABELS soak)
