writ_test(NAME tier_manifest SOURCES test_manifest.c USES tier wire base)
writ_test(NAME tier_object SOURCES test_object.c USES tier txn wire base)
