writ_fuzzer(NAME small_files SOURCES fuzz_small_files.c USES backup cli clientconfig link otlp httpclient base)
