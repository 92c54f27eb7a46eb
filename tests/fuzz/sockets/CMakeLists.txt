writ_fuzzer(NAME socket_requests SOURCES fuzz_requests.c USES net threads base LIBS libuv)
writ_fuzzer(NAME socket_responses SOURCES fuzz_responses.c USES gateway events policy threads timer base
            LIBS libuv WRAP socket connect)
