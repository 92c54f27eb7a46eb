writ_fuzzer(NAME json_quick SOURCES fuzz_quick.c USES json)
