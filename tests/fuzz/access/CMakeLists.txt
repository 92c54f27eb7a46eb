writ_fuzzer(NAME access_acl SOURCES fuzz_access_acl.c USES access policy base)
writ_fuzzer(NAME access_seen SOURCES fuzz_access_seen.c USES access policy base)
