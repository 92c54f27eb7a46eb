set(fixture log_fixture.c)
writ_test(NAME log_store SOURCES test_store.c ${fixture} USES log harness)
writ_test(NAME log_large SOURCES test_large.c ${fixture} USES log harness)
writ_test(NAME log_commit SOURCES test_commit.c ${fixture} USES log harness)
writ_test(NAME log_tail SOURCES test_tail.c ${fixture} USES log harness)
writ_test(NAME log_replica SOURCES test_replica.c ${fixture} USES log harness)
writ_test(NAME log_retention SOURCES test_retention.c ${fixture} USES log harness)
writ_test(NAME log_lowered SOURCES test_lowered.c ${fixture} USES log harness)
writ_test(NAME log_arrival SOURCES test_arrival.c ${fixture} USES log harness)
writ_test(NAME log_damage SOURCES test_damage.c ${fixture} USES log harness)
writ_test(NAME log_repair SOURCES test_repair.c ${fixture} USES log harness)
writ_test(NAME log_erase SOURCES test_erase.c ${fixture} USES log harness)
writ_test(NAME log_reconstruct SOURCES test_reconstruct.c ${fixture} USES log harness)
writ_test(NAME log_crash SOURCES test_crash.c crash_model.c ${fixture} USES log harness ARGS 500 ALONE OPTIMIZE)
# The same with faults, and both for longer: seeds, first seed.
writ_test_run(NAME log_crash_faults OF log_crash ARGS 300 1 faults)
writ_test_run(NAME log_crash_long OF log_crash ARGS 10000 1000 TIMEOUT 900 LABELS soak)
writ_test_run(NAME log_crash_faults_long OF log_crash ARGS 10000 1000 faults TIMEOUT 900 LABELS soak)

# Each planted bug must be found by the model, which then names seed and life.
add_executable(log_crash_planted test_crash.c crash_model.c crash_plants.c ${fixture})
writ_link(log_crash_planted USES log harness LIBS cmocka)
foreach(name log_runs_begin log_run_written log_run_synced log_run_failed log_checkpoint_due log_checkpoint_begin
             log_commit_packed log_commit_written log_commit_issue plog_read_unwritten)
  target_link_options(log_crash_planted PRIVATE "LINKER:--wrap=${name}")
endforeach()
foreach(plant name unsynced early failed_sync failed_write snapshot company overlap deferred unwritten
              sync_first cut_write)
  add_test(NAME log_plant_${plant} COMMAND log_crash_planted 10000 1 faults)
  set_tests_properties(log_plant_${plant} PROPERTIES TIMEOUT 600 LABELS "unit;slow"
                       ENVIRONMENT LOG_PLANT=${plant} PASS_REGULAR_EXPRESSION "seed [0-9]+ life")
endforeach()

writ_test(NAME log_clean SOURCES test_clean.c clean_model.c ${fixture} USES log harness)
writ_test(NAME log_clean_crash SOURCES test_clean_crash.c clean_model.c ${fixture} USES log harness ARGS 200
          WRAP clean_round_step store_clean_stepped log_swap_replay clean_round_aborted clean_round_producer plog_clean_need
          OPTIMIZE)
foreach(plant unsynced name folder early replay aborted producer unstable)
  add_test(NAME log_clean_plant_${plant} COMMAND test_log_clean_crash 500)
  set_tests_properties(log_clean_plant_${plant} PROPERTIES TIMEOUT 600 LABELS "unit;slow"
                       ENVIRONMENT LOG_PLANT=${plant} PASS_REGULAR_EXPRESSION "seed [0-9]+ fails")
endforeach()
