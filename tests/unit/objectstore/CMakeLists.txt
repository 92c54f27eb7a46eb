writ_test(NAME s3_parsers SOURCES s3/test_parsers.c USES s3 base)
writ_test(NAME s3_credentials SOURCES s3/test_credentials.c USES s3 base WRAP s3_web_identity_assume)
writ_test(NAME tierstore_directory SOURCES tier/test_directory.c USES tierstore base WRAP fsync renameat fstat)
writ_test(NAME tierstore_results SOURCES tier/test_results.c USES tierstore base)
