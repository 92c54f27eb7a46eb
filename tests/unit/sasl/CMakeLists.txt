writ_test(NAME sasl SOURCES test_sasl.c USES sasl base LIBS libcrypto)
writ_test(NAME sasl_client SOURCES test_client.c USES sasl base LIBS libcrypto)
