writ_fuzzer(NAME events_read SOURCES fuzz_read.c USES events)
