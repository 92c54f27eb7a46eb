writ_fuzzer(NAME conf_file SOURCES fuzz_conf_file.c USES main base WRAP file_read_text)
