writ_test(NAME httpclient SOURCES test_url.c USES httpclient base)
writ_test(NAME httpclient_proxy SOURCES test_proxy.c USES httpclient base)
writ_test(NAME httpclient_https SOURCES test_https.c server.c USES httpclient base)
writ_test(NAME httpclient_outgoing SOURCES test_outgoing.c server.c USES httpclient base)
writ_test(NAME httpclient_trust SOURCES test_trust.c server.c ../runtime/certificates.c
          USES httpclient base)
writ_test(NAME httpclient_signature SOURCES test_signature.c USES httpclient base)
