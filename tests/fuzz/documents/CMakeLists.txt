writ_fuzzer(NAME documents SOURCES fuzz_documents.c USES documents base
            WRAP access file_read file_read_text lstat realpath scandir stat)

add_subdirectory(edit)
