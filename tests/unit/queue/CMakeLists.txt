writ_test(NAME queue SOURCES test_queue.c USES queue timer base)
# The functions that the linker wraps are those that plants.c breaks on request.
writ_test(NAME queue_sim SOURCES test_sim.c sim.c plants.c USES queue timer base)
foreach(name IN ITEMS queue_saved queue_store_save queue_store_new queue_acquire queue_span_put queue_admit
        queue_span_finish queue_pages_add queue_apply_ack)
  target_link_options(test_queue_sim PRIVATE "LINKER:--wrap=${name}")
endforeach()
add_test(NAME queue_sim_long COMMAND test_queue_sim 1000)
set_tests_properties(queue_sim_long PROPERTIES TIMEOUT 900 LABELS "unit;slow")
