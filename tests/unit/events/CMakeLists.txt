writ_test(NAME events_scan SOURCES test_scan.c USES events)
writ_test(NAME events_select SOURCES test_select.c USES events)
writ_test(NAME events_send SOURCES test_send.c USES events)
writ_test(NAME events_browsers SOURCES test_browsers.c USES events)
