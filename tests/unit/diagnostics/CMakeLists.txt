writ_test(NAME logstore SOURCES test_logstore.c USES diagnostics base)
