writ_fuzzer(NAME catalogue_facts SOURCES fuzz_facts.c USES decide catalogue base)
add_subdirectory(code)
add_subdirectory(site)
add_subdirectory(values)
