writ_test(NAME policy_document SOURCES test_document.c policy_help.c USES policy schema sign base)
writ_test(NAME policy_rules SOURCES test_policy.c policy_help.c USES policy schema sign base)
writ_test(NAME policy_judge SOURCES test_judge.c policy_help.c USES policy schema sign base)
writ_test(NAME policy_mapping SOURCES test_mapping.c USES policy base)
