writ_fuzzer(NAME survey SOURCES fuzz_survey.c USES survey base)
