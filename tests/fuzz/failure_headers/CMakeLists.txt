writ_fuzzer(NAME failure_headers SOURCES fuzz_failure_headers.c USES policy base)
