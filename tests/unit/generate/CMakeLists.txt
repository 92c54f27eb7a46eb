writ_test(NAME generate_names SOURCES test_names.c USES generate base)
writ_test(NAME generate_type_graph SOURCES test_type_graph.c USES generate base)
