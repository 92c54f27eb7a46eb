writ_fuzzer(NAME texts SOURCES fuzz_texts.c USES cli apiclient catalogue protovalidate httpclient policy base)
