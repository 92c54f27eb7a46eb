writ_fuzzer(NAME fields SOURCES fuzz_fields.c USES fields base)
