writ_test(NAME objects SOURCES test_objects.c USES attachments policy base)
writ_test(NAME objects_sweep SOURCES test_sweep.c USES attachments base)
