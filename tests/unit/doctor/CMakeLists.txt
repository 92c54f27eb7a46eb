writ_test(NAME doctor_usage SOURCES test_usage.c USES doctor base)
writ_test(NAME doctor_findings SOURCES test_findings.c ../catalogue/help.c
          USES doctor decide catalogue access flows sign base LIBS libsodium)
