writ_test(NAME kafka_access SOURCES test_access.c USES world testlib)
writ_test(NAME kafka_acls SOURCES test_acls.c USES world testlib)
