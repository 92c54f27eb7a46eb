writ_fuzzer(NAME yaml_edit SOURCES fuzz_yaml_edit.c USES documents base)
