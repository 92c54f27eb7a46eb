writ_fuzzer(NAME texts SOURCES fuzz_texts.c USES protovalidate httpclient policy base)
