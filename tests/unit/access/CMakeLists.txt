writ_test(NAME access SOURCES test_access.c USES access policy base)
writ_test(NAME access_acl SOURCES test_acl.c USES access policy base)
writ_test(NAME access_host SOURCES test_host.c USES policy base)
