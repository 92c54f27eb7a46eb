writ_test(NAME admin_answers SOURCES test_answers.c USES admin api decide catalogue policy base)
writ_test(NAME admin_relay SOURCES test_relay.c USES admin api base WRAP control_http_answer)
writ_test(NAME admin_probes SOURCES test_probes.c USES admin api decide catalogue link base
          WRAP api_call control_controller runtime_runs)
writ_test(NAME admin_operations SOURCES test_operations.c USES admin api decide catalogue link base WRAP uv_now posix_spawn)
if(CMAKE_CROSSCOMPILING)
  writ_runnable(emulated test_admin_operations)
  set_tests_properties(admin_operations PROPERTIES ENVIRONMENT EMULATED_SELF=${emulated})
endif()
