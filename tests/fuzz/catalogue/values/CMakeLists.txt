writ_fuzzer(NAME catalogue_values SOURCES fuzz_values.c ../../../unit/catalogue/codecs.c USES api catalogue base)
