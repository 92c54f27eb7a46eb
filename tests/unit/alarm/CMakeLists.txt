writ_test(NAME alarm SOURCES test_alarm.c USES alarm base)
