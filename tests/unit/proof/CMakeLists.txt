writ_test(NAME proof SOURCES test_proof.c USES proof schema audit sign base)
target_compile_definitions(unit_proof PRIVATE PROOF_0_3_0="${CMAKE_CURRENT_SOURCE_DIR}/release_0_3_0.proof")
