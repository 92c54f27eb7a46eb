writ_fuzzer(NAME tlsproxy_names SOURCES fuzz_names.c USES tlsproxy policy base LIBS libcrypto)
