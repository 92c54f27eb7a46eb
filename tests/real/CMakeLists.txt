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
