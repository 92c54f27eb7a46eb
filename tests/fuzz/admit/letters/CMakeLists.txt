writ_fuzzer(NAME admit_letters SOURCES fuzz_letters.c USES world)
