writ_fuzzer(NAME admit_judge SOURCES fuzz_judge.c USES world)

add_subdirectory(letters)
