writ_test(NAME http_parse SOURCES test_parse.c USES http base)
writ_test(NAME http_server SOURCES test_server.c USES http base LABELS threads)
writ_test(NAME http_stream SOURCES test_stream.c USES http)
