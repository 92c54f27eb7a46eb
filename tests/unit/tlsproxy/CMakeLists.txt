writ_test(NAME tlsproxy SOURCES test_tlsproxy.c USES tlsproxy base LIBS libssl libcrypto
          ARGS ${CMAKE_SOURCE_DIR} LABELS threads)
