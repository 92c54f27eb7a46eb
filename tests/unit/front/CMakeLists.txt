writ_test(NAME front SOURCES test_front.c USES front base LIBS libssl libcrypto
          ARGS ${CMAKE_SOURCE_DIR} LABELS threads)
