writ_fuzzer(NAME trace_files SOURCES fuzz_files.c USES trace)
writ_fuzzer(NAME trace_tier SOURCES fuzz_tier.c USES tier)
