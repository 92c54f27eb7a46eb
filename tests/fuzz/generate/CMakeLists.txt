writ_fuzzer(NAME send_generate SOURCES fuzz_generate.c USES commands schema avro base)
