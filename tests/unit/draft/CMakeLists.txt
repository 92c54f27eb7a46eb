writ_test(NAME draft_decimals SOURCES test_decimals.c USES draft schema base)
writ_test(NAME draft_pydantic SOURCES test_pydantic.c USES draft schema base)
