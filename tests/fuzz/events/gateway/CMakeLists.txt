writ_fuzzer(NAME events_gateway SOURCES fuzz_gateway.c USES events net)
