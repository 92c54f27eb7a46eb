writ_fuzzer(NAME events_send SOURCES fuzz_send.c USES events avro WRAP view_topic_by_name view_permits_client)
