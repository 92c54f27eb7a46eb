writ_test(NAME registry SOURCES test_registry.c USES api registry catalogue policy schema sign base)
