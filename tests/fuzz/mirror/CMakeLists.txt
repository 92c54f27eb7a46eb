writ_fuzzer(NAME mirror_batches SOURCES fuzz_batches.c USES mirror)
