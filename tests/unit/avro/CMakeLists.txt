writ_test(NAME avro_schema SOURCES test_avro_schema.c USES avro)
writ_test(NAME avro_value SOURCES test_avro_value.c USES avro)
target_link_options(test_avro_value PRIVATE -Wl,--wrap=mem_alloc -Wl,--wrap=mem_zalloc
                    -Wl,--wrap=mem_realloc)
writ_test(NAME avro_readable SOURCES test_avro_readable.c USES avro)
