writ_test(NAME survey_findings SOURCES test_findings.c USES survey documents policy schema base)
