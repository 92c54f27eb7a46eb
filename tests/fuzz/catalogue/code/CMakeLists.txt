writ_fuzzer(NAME catalogue_code SOURCES fuzz_code.c USES decide catalogue placement base)
