writ_fuzzer(NAME queue_state SOURCES fuzz_state.c USES queue timer base)
