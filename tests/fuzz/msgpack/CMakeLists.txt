writ_fuzzer(NAME msgpack_value SOURCES fuzz_msgpack_value.c USES schema)
