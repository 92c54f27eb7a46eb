writ_fuzzer(NAME json_pattern SOURCES fuzz_pattern.c USES json)
