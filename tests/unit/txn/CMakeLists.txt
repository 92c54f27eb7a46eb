writ_test(NAME txn_producer SOURCES test_producer.c USES txn)
writ_test(NAME txn_ids SOURCES test_ids.c USES txn)
writ_test(NAME txn_once SOURCES test_once.c USES txn)
writ_test(NAME txn_replay SOURCES test_replay.c USES txn)
