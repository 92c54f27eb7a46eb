writ_test(NAME web SOURCES test_url.c USES web base)
