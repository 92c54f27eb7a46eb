writ_fuzzer(NAME http_fields SOURCES fuzz_fields.c USES admin events console http catalogue base)
