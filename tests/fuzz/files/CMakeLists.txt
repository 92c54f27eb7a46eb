writ_fuzzer(NAME small_files SOURCES fuzz_small_files.c USES backup cli clientconfig diagnostics
            identity link member placement otlp httpclient log tier base)
