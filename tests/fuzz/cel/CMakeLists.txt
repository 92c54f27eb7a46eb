writ_fuzzer(NAME cel_compile SOURCES fuzz_cel_compile.c USES cel)
writ_fuzzer(NAME cel_eval SOURCES fuzz_cel_eval.c USES cel)
