writ_fuzzer(NAME events_expression SOURCES fuzz_expression.c USES events)
