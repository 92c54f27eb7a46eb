writ_test(NAME admin_answers SOURCES test_answers.c USES admin api decide catalogue policy base)
writ_test(NAME admin_relay SOURCES test_relay.c USES admin api base)
target_link_options(test_admin_relay PRIVATE "LINKER:--wrap=control_http_answer")
writ_test(NAME admin_probes SOURCES test_probes.c USES admin api decide catalogue link base)
target_link_options(test_admin_probes PRIVATE
                    "LINKER:--wrap=api_call,--wrap=control_controller,--wrap=runtime_runs")
writ_test(NAME admin_operations SOURCES test_operations.c USES admin api decide catalogue link base)
target_link_options(test_admin_operations PRIVATE "LINKER:--wrap=uv_now")
