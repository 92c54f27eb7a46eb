writ_fuzzer(NAME sasl_messages SOURCES fuzz_sasl_messages.c USES sasl base)
