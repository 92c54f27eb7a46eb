writ_fuzzer(NAME front_names SOURCES fuzz_names.c USES front policy base LIBS libcrypto)
