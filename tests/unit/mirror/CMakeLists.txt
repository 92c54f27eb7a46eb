writ_test(NAME mirror_monitor SOURCES test_monitor.c USES mirror)
writ_test(NAME mirror_batches SOURCES test_batches.c USES mirror)
writ_test(NAME mirror_settings SOURCES test_settings.c USES mirror)
