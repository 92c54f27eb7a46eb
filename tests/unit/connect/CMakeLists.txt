writ_test(NAME connect_merge SOURCES test_merge.c USES connect catalogue base)
writ_test(NAME connect_formats SOURCES test_formats.c USES connect base)
