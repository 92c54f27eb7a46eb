writ_test(NAME api SOURCES test_api.c USES api decide catalogue policy schema sign base)
writ_test(NAME api_cluster SOURCES test_cluster.c USES api decide catalogue policy schema sign base)
writ_test(NAME api_paths SOURCES test_paths.c USES api alarm base)
writ_test(NAME api_overdue SOURCES test_overdue.c USES api bodies base)
writ_test(NAME api_access SOURCES access/test_access.c USES api decide catalogue policy schema sign base)
writ_test(NAME api_rights SOURCES access/test_rights.c USES api access decide catalogue policy schema sign base)
writ_test(NAME api_caller SOURCES access/test_caller.c USES api decide catalogue policy schema sign base)
writ_test(NAME api_page_cost SOURCES test_page_cost.c USES api decide catalogue policy schema sign base
          WRAP view_topic_at view_document_at view_credential_at view_subject_at view_schema_use)
set(approvals test_approvals.c company.c drafts.c model.c observation.c plants.c)
list(TRANSFORM approvals PREPEND access/approvals/)
writ_test(NAME api_approvals SOURCES ${approvals} USES api access decide catalogue policy schema sign base
          WRAP access_difference OPTIMIZE)
# Prints /openapi.json, for the linter and the pages made of it.
add_executable(openapi_print openapi_print.c)
writ_link(openapi_print USES api decide catalogue policy schema sign base)
add_test(NAME openapi_lint COMMAND ${CMAKE_SOURCE_DIR}/tests/compat/openapi_lint.sh
         $<TARGET_FILE:openapi_print>)
set_tests_properties(openapi_lint PROPERTIES LABELS "ci" TIMEOUT 300)
set(shown test_shown_access.c company.c drafts.c observation.c)
list(TRANSFORM shown PREPEND access/approvals/)
writ_test(NAME api_shown_access SOURCES ${shown} USES api access decide catalogue policy schema sign base
          ALONE OPTIMIZE)
