writ_test(NAME group_transcripts SOURCES test_transcripts.c script.c USES group wire base)
writ_test(NAME group_members SOURCES test_members.c USES group wire base)
writ_test(NAME group_simulation SOURCES test_simulation.c USES group wire base ARGS 1 3)
writ_test(NAME group_simulation_long SOURCES test_simulation.c USES group wire base ARGS 1000 60
          LABELS slow)
writ_test(NAME group_store SOURCES test_store.c store_log.c USES group wire base)
writ_test(NAME group_transaction SOURCES test_transaction.c store_log.c USES group wire base)
writ_test(NAME group_store_sim SOURCES test_store_sim.c store_log.c USES group wire base)
writ_test(NAME group_assignors SOURCES test_assignors.c store_log.c USES group wire base)
writ_test(NAME group_modern SOURCES test_modern.c modern_world.c store_log.c USES group wire base
          ARGS 1 60)
