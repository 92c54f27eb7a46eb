writ_test(NAME proof SOURCES test_proof.c USES proof audit sign base)
