writ_test(NAME connect_merge SOURCES test_merge.c USES clientconfig catalogue base)
writ_test(NAME connect_formats SOURCES test_formats.c USES clientconfig base)
