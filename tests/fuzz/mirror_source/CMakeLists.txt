writ_fuzzer(NAME mirror_source SOURCES fuzz_mirror_source.c USES mirror sasl wire base)
