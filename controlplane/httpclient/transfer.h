/* One request of outgoing.h, as an easy handle of libcurl. Internal to this module. */
#ifndef HTTPCLIENT_TRANSFER_H
#define HTTPCLIENT_TRANSFER_H

#include "httpclient/libcurl.h"
#include "httpclient/outgoing.h"
#include "httpclient/tls_settings.h"
#include "httpclient/url.h"

#include <openssl/x509.h>
#include <sys/queue.h>

struct transfer {
    LIST_ENTRY(transfer) link; /* in the client's list */
    const struct libcurl *curl;
    CURL *easy;
    CURLU *location;
    struct curl_slist *headers;
    X509_STORE *authorities;        /* a reference; NULL: libcurl has the request's own */
    const struct tls_settings *tls; /* may be NULL */
    struct outgoing_request r;      /* after transfer_prepare, its strings are not valid */
    struct web_url url;             /* without its path */
    char host[WEB_TOLD_BYTES];      /* for messages */
    char proxy[WEB_TOLD_BYTES];     /* for messages */
    char denied[64];                /* the last address that `allows` rejected */
    char detail[CURL_ERROR_SIZE];   /* libcurl's message */
    bool proxied;
    bool checks_name; /* OpenSSL checks the certificate's name, in place of libcurl */
    bool bad_option;  /* libcurl has rejected an option */
    bool dialed, began_tls, connected, head_ended, too_large, bad_trailer;
    bool fills; /* the body goes to r.into */
    size_t head_bytes;
    struct bytes fields, body; /* of the response */
};

/* transfer_options.c. `curl`, `r`, `url`, `host` and `authorities` are set. */
int transfer_prepare(struct transfer *t, struct err *err);

/* transfer.c: libcurl's callbacks, whose argument is the transfer. */
size_t transfer_on_header(const char *p, size_t size, size_t n, void *arg);
size_t transfer_on_body(const char *p, size_t size, size_t n, void *arg);
curl_socket_t transfer_on_socket(void *arg, curlsocktype purpose, struct curl_sockaddr *address);
int transfer_on_connected(void *arg, const char *address, const char *local_address, int port,
                          int local_port);
CURLcode transfer_on_tls(CURL *easy, void *context, void *arg);

/* transfer_result.c: calls `done`. */
void transfer_finish(struct transfer *t, CURLcode code);

#endif
