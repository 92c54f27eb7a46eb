writ_fuzzer(NAME proof SOURCES fuzz_proof.c USES proof base)
