writ_test(NAME sasl SOURCES test_sasl.c USES sasl base LIBS libcrypto)
