writ_test(NAME tierstore_directory SOURCES test_directory.c USES tierstore base WRAP fsync renameat fstat)
writ_test(NAME tierstore_results SOURCES test_results.c USES tierstore base)
