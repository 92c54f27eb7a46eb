writ_fuzzer(NAME replies_bookmark SOURCES fuzz_bookmark.c USES replies)
