writ_test(NAME gateway_catalogue_call SOURCES test_catalogue_call.c USES gateway catalogue threads base
          LIBS libuv)
