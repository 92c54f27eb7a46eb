writ_test(NAME protovalidate SOURCES protovalidate_test.c USES protovalidate)
