writ_test(NAME quota SOURCES test_quota.c USES quota base)
