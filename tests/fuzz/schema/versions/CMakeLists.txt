writ_fuzzer(NAME schema_versions SOURCES fuzz_versions.c USES schema base)
