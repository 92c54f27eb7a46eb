writ_fuzzer(NAME protovalidate SOURCES fuzz_protovalidate.c USES protovalidate)
