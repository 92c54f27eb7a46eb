writ_test(NAME msgpack SOURCES test_msgpack.c USES schema)
target_link_options(test_msgpack PRIVATE -Wl,--wrap=mem_alloc -Wl,--wrap=mem_zalloc
                    -Wl,--wrap=mem_realloc)
