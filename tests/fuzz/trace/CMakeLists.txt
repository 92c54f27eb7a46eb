writ_fuzzer(NAME trace_files SOURCES fuzz_files.c USES trace)
