writ_test(NAME asyncapi_read SOURCES test_read.c USES asyncapi base)
