writ_fuzzer(NAME api_pass SOURCES fuzz_pass.c USES api decide catalogue policy schema sign base)
add_subdirectory(replies)
