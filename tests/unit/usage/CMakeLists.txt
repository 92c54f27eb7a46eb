writ_test(NAME usage_share SOURCES test_share.c USES usage base)
writ_test(NAME usage_account SOURCES test_account.c USES usage base)
writ_test(NAME usage_memory_plan SOURCES test_memory_plan.c USES usage)
