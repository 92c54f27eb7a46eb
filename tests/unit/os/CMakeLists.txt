writ_test(NAME os_resources SOURCES test_resources.c USES os base)
