writ_fuzzer(NAME s3 SOURCES fuzz_s3.c USES tierstore s3 base)
