writ_fuzzer(NAME survey_properties SOURCES fuzz_properties.c USES surveyor base
            WRAP file_read file_read_text)
