writ_test(NAME protobuf_schema SOURCES test_protobuf_schema.c USES protobuf)
writ_test(NAME protobuf_value SOURCES test_protobuf_value.c USES protobuf)
target_link_options(test_protobuf_value PRIVATE -Wl,--wrap=mem_alloc -Wl,--wrap=mem_zalloc
                    -Wl,--wrap=mem_realloc)
writ_test(NAME protobuf_editions SOURCES test_protobuf_editions.c USES protobuf)
