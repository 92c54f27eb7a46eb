writ_test(NAME mirror_source SOURCES test_source.c USES mirror events wire base)
writ_test(NAME mirror_acls SOURCES test_acls.c USES mirror base)
