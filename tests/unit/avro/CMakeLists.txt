writ_test(NAME avro_schema SOURCES test_avro_schema.c ../../lib/avro_canonical.c USES avro)
writ_test(NAME avro_value SOURCES test_avro_value.c USES avro WRAP mem_alloc mem_zalloc mem_realloc)
writ_test(NAME avro_readable SOURCES test_avro_readable.c USES avro)
