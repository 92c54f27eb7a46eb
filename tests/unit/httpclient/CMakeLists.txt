writ_test(NAME httpclient SOURCES test_url.c USES httpclient base)
