writ_fuzzer(NAME mask SOURCES fuzz_mask.c USES schema base)
