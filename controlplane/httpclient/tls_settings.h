/* TLS settings that the caller has already read, such as those of another program's configuration.
 * They replace the files that the clients of this module otherwise read themselves. */
#ifndef HTTPCLIENT_TLS_SETTINGS_H
#define HTTPCLIENT_TLS_SETTINGS_H

#include "httpclient/keyfile.h"

struct https;
struct outgoing;
struct stream;
struct stream_to;

struct tls_settings {
    struct keyfile authorities; /* may be all zero */
    bool trusts_system;         /* besides `authorities` */
    struct keyfile chain, key;  /* the client's certificate; all zero: none */
    bool accepts_any_name;      /* the issuer of the server's certificate is still verified */
};

int tls_settings_trust(const struct tls_settings *s, X509_STORE *store, struct err *err);
int tls_settings_present(const struct tls_settings *s, SSL_CTX *ctx, struct err *err);
void tls_settings_free(struct tls_settings *s);

/* Like stream_open. `settings` may be NULL. */
int stream_open_with(const struct stream_to *to, const struct tls_settings *settings,
                     struct stream **out, struct err *err);
/* Call these before the first request. The client borrows the settings. */
void outgoing_set_tls(struct outgoing *o, const struct tls_settings *settings);
void https_set_tls(struct https *h, const struct tls_settings *settings);

#endif
