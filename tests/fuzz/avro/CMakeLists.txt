writ_fuzzer(NAME avro_schema SOURCES fuzz_avro_schema.c ../../lib/avro_canonical.c USES avro)
writ_fuzzer(NAME avro_value SOURCES fuzz_avro_value.c USES avro)
