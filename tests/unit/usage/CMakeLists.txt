writ_test(NAME usage_share SOURCES test_share.c USES usage base)
