writ_test(NAME jwt SOURCES test_jwt.c USES jwt base LIBS libsodium)
