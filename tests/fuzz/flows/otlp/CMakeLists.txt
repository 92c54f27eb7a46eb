writ_fuzzer(NAME flows_otlp SOURCES fuzz_flows_otlp.c USES flows base)
