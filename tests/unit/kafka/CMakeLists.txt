writ_test(NAME kafka_access SOURCES test_access.c USES world testlib)
writ_test(NAME kafka_acls SOURCES test_acls.c USES world testlib)
writ_test(NAME kafka_callers SOURCES test_callers.c USES world)
writ_test(NAME kafka_denies SOURCES test_denies.c USES world)
