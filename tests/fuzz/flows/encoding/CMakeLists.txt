writ_fuzzer(NAME flows_encoding SOURCES fuzz_flows_encoding.c USES flows base)
