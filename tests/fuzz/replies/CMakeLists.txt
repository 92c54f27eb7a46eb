writ_fuzzer(NAME replies_checkpoint SOURCES fuzz_checkpoint.c USES replies)
