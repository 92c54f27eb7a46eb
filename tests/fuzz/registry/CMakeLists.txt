writ_fuzzer(NAME registry_calls SOURCES fuzz_calls.c ../../unit/registry/calls.c
            USES api registry decide catalogue policy schema sign base)
