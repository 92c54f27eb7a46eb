writ_fuzzer(NAME tier_blocks SOURCES fuzz_blocks.c USES tier log wire base)
