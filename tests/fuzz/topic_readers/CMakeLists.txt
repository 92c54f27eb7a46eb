writ_fuzzer(NAME topic_readers SOURCES fuzz_readers.c USES fields generate schema base)
