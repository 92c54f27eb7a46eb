writ_test(NAME csv_sheet SOURCES test_sheet.c USES csv schema base)
