writ_fuzzer(NAME sign_decode SOURCES fuzz_sign_decode.c USES sign base)
writ_fuzzer(NAME sign_group SOURCES fuzz_sign_group.c USES sign base)
