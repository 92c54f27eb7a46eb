writ_test(NAME idindex_index SOURCES test_index.c USES idindex log harness)
