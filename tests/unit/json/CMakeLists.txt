writ_test(NAME json_messages SOURCES test_json_messages.c USES json)
writ_test(NAME json_compare SOURCES test_json_compare.c USES json)
writ_test(NAME json_quick SOURCES test_json_quick.c USES json)
writ_test(NAME json_hostile SOURCES test_json_hostile.c USES json)
target_link_options(test_json_hostile PRIVATE -Wl,--wrap=mem_alloc -Wl,--wrap=mem_zalloc
                    -Wl,--wrap=mem_realloc)
