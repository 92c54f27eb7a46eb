writ_fuzzer(NAME csv SOURCES fuzz_csv.c USES csv base)
