writ_fuzzer(NAME user_file SOURCES fuzz_user_file.c USES cli sasl policy base)
