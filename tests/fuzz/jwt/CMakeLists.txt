writ_fuzzer(NAME jwt SOURCES fuzz_jwt.c USES jwt base)
