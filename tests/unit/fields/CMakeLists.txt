writ_test(NAME fields_tree SOURCES test_tree.c USES fields base)
