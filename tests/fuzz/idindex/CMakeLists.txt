writ_fuzzer(NAME idindex_run SOURCES fuzz_run.c USES idindex log wire base)
