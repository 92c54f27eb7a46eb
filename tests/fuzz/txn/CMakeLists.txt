writ_fuzzer(NAME txn_note SOURCES fuzz_note.c USES txn)
writ_fuzzer(NAME txn_transactions SOURCES fuzz_transactions.c USES txn wire base)
