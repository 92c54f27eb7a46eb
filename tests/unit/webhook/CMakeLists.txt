writ_test(NAME webhook_outbox SOURCES test_outbox.c USES webhook)
writ_test(NAME webhook_message SOURCES test_message.c USES webhook LIBS libsodium)
writ_test(NAME webhook_probes SOURCES test_probes.c USES webhook)
