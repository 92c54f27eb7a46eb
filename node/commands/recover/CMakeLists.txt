writ_room(NAME recover
  SOURCES install.c recover.c report.c rewrite.c salvage.c temporary_copy.c survivor.c survivor_file.c survivor_plan.c
    tier_search.c
  USES identity runtime log member raft link decide catalogue cli httpclient tier tierstore base LIBS libsodium)
