writ_test(NAME oidc SOURCES test_oidc.c USES oidc base LIBS libsodium)
