writ_fuzzer(NAME json_schema SOURCES fuzz_schema.c USES json)

add_subdirectory(pattern)
add_subdirectory(quick)
