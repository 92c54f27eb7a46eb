writ_test(NAME cel_language SOURCES language_test.c USES cel)
writ_test(NAME cel_library SOURCES library_test.c USES cel)
