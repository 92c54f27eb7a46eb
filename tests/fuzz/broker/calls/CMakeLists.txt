writ_fuzzer(NAME broker_calls SOURCES fuzz_calls.c USES world)
