writ_test(NAME mirror_monitor SOURCES test_monitor.c USES mirror)
