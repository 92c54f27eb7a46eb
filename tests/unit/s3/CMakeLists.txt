writ_test(NAME s3_parsers SOURCES test_parsers.c USES s3 base)
writ_test(NAME s3_credentials SOURCES test_credentials.c USES s3 base WRAP s3_web_identity_assume)
