writ_test(NAME admit SOURCES test_admit.c USES world)
writ_test(NAME admit_batch_notes SOURCES test_batch_notes.c USES world)
writ_test(NAME admit_mask SOURCES test_mask.c USES world)
writ_test(NAME admit_cheap SOURCES test_cheap.c USES world)
