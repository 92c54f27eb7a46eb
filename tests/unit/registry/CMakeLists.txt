writ_test(NAME registry SOURCES test_registry.c calls.c USES api registry decide catalogue policy schema sign base)
