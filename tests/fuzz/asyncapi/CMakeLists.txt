writ_fuzzer(NAME asyncapi_read SOURCES fuzz_asyncapi_read.c USES asyncapi generate base)
