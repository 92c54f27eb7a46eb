writ_fuzzer(NAME objects_parsers SOURCES fuzz_parsers.c USES attachments policy base)
