writ_test(NAME audit SOURCES test_audit.c USES audit base)
writ_test(NAME audit_effects SOURCES test_effects.c USES audit base)
