writ_fuzzer(NAME catalogue_site SOURCES fuzz_site.c USES decide catalogue base)
