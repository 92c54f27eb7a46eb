writ_test(NAME objects SOURCES test_objects.c USES objects policy base)
writ_test(NAME objects_sweep SOURCES test_sweep.c USES objects base)
