writ_fuzzer(NAME draft SOURCES fuzz_draft.c USES draft base)
