writ_test(NAME queue SOURCES test_queue.c USES queue timer base)
writ_test(NAME queue_move_front SOURCES test_move_front.c USES queue timer base)
# The functions that the linker wraps are those that plants.c breaks on request.
writ_test(NAME queue_sim SOURCES test_sim.c sim.c plants.c USES queue timer base
          WRAP queue_saved queue_store_save queue_store_new queue_acquire queue_span_put queue_admit
          queue_span_finish queue_pages_add queue_apply_ack OPTIMIZE)
writ_test_run(NAME queue_sim_long OF queue_sim ARGS 1000 TIMEOUT 900 LABELS soak)
