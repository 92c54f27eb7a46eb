writ_fuzzer(NAME protobuf_schema SOURCES fuzz_protobuf_schema.c USES schema protobuf)
writ_fuzzer(NAME protobuf_value SOURCES fuzz_protobuf_value.c USES protobuf)
