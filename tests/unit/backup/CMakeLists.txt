writ_test(NAME backup_manifest SOURCES test_manifest.c USES backup cli wire base)
writ_test(NAME backup_cut SOURCES test_cut.c USES backup txn wire base)
writ_test(NAME backup_salvage SOURCES test_salvage.c USES backup wire base)
