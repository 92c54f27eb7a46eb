writ_test(NAME registry SOURCES test_registry.c calls.c USES api registry decide catalogue policy schema sign base)
writ_test(NAME registry_requests SOURCES test_requests.c calls.c USES api registry decide catalogue base)
