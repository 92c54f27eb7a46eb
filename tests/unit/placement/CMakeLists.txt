writ_test(NAME placement_controller SOURCES test_controller.c USES placement
          WRAP view_ref view_unref view_topic_at)
writ_test(NAME placement_heartbeat SOURCES test_heartbeat.c USES placement base)
writ_test(NAME placement_clock SOURCES test_clock.c USES placement base)
writ_test(NAME placement_random SOURCES test_random.c ../catalogue/cluster.c ../catalogue/help.c
          USES placement decide catalogue sign base LIBS libsodium)
writ_test(NAME placement_rebalance SOURCES test_rebalance.c ../catalogue/cluster.c ../catalogue/help.c
          USES placement decide catalogue sign base LIBS libsodium)
writ_test(NAME placement_turn SOURCES test_turn.c ../catalogue/cluster.c ../catalogue/help.c
          USES placement decide catalogue sign base LIBS libsodium)
writ_test(NAME placement_loop SOURCES test_loop.c ../catalogue/cluster.c ../catalogue/help.c
          USES placement decide catalogue sign base LIBS libsodium WRAP view_topic_at)
writ_test(NAME placement_planner SOURCES test_planner.c USES placement base)
writ_test(NAME placement_voters SOURCES test_voters.c USES placement base)
writ_test(NAME placement_probation SOURCES test_probation.c ../catalogue/cluster.c ../catalogue/help.c
          USES placement decide catalogue sign base LIBS libsodium)
writ_test(NAME placement_fitness SOURCES test_fitness.c ../catalogue/cluster.c ../catalogue/help.c
          USES placement decide catalogue sign base LIBS libsodium)
writ_test(NAME placement_growth SOURCES test_growth.c ../catalogue/cluster.c ../catalogue/help.c
          USES placement decide catalogue sign base LIBS libsodium)
