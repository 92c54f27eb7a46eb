writ_test(NAME records_auditlog SOURCES test_auditlog.c USES records audit base)
writ_test(NAME records_ledger SOURCES test_ledger.c USES records policy base LABELS threads)
writ_test(NAME records_page_cost SOURCES test_page_cost.c USES records audit policy base LIBS sqlite3)
