writ_test(NAME generate_names SOURCES test_names.c USES generate base)
