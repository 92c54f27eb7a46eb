writ_test(NAME survey_findings SOURCES test_findings.c USES survey documents policy schema base)
writ_test(NAME survey_verdicts SOURCES test_verdicts.c USES survey schema base)
