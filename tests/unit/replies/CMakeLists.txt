writ_test(NAME replies_join SOURCES test_join.c USES replies)
writ_test(NAME replies_bookmark SOURCES test_bookmark.c USES replies)
writ_test(NAME replies_save SOURCES test_save.c USES replies)
