writ_fuzzer(NAME schema_cursor SOURCES fuzz_schema_cursor.c USES schema cel base)

add_subdirectory(versions)
