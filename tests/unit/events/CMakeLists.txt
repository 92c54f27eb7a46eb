writ_test(NAME events_scan SOURCES test_scan.c USES events)
writ_test(NAME events_select SOURCES test_select.c USES events)
