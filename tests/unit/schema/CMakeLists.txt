writ_test(NAME schema SOURCES test_schema.c USES schema LABELS threads)
writ_test(NAME compatible SOURCES test_compatible.c USES schema)
writ_test(NAME difference SOURCES test_difference.c USES schema)
writ_test(NAME schema_bundle SOURCES test_bundle.c USES schema base)
