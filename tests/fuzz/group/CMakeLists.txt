writ_fuzzer(NAME group_load SOURCES fuzz_load.c USES group wire base)
writ_fuzzer(NAME group_core SOURCES fuzz_core.c USES group wire base)
writ_fuzzer(NAME group_members SOURCES fuzz_members.c USES group wire base)
writ_fuzzer(NAME group_modern SOURCES fuzz_modern.c ../../unit/group/modern_world.c
            ../../unit/group/store_log.c USES group wire base)
