writ_test(NAME flows SOURCES test_flows.c USES flows base)
