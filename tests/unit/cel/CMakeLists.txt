writ_test(NAME cel_language SOURCES language_test.c USES cel)
