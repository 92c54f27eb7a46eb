writ_fuzzer(NAME catalogue_resolved SOURCES fuzz_resolved.c USES catalogue base)
