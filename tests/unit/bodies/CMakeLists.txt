writ_test(NAME bodies SOURCES test_bodies.c USES bodies base)
