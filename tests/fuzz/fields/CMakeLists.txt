writ_fuzzer(NAME fields SOURCES fuzz_fields.c USES fields generate schema json base)
