/* Certificates and keys as PEM texts, on OpenSSL: only what identity.h needs of them. Private to
 * the room. P-256 throughout: nng's TLS knows no Ed25519. */
#ifndef LINK_X509_H
#define LINK_X509_H

#include "base/bytes.h"
#include "base/err.h"
#include "link/identity.h"

#include <openssl/evp.h>
#include <openssl/x509.h>

enum {
    X509_NAME_CAP = 80,
    /* Twenty years: a cluster must not stop by the calendar, and the authority's own certificate
     * cannot be renewed. A node's is renewed when a quarter of it is left. */
    X509_DAYS = 20 * 365,
    /* A certificate starts a day earlier than it is made, for nodes whose clocks are behind. */
    X509_EARLY_DAYS = 1,
};

EVP_PKEY *x509_key_make(void); /* owned by the caller; NULL: OpenSSL failed */
/* NULL: not a PEM text of that kind. Owned by the caller. */
EVP_PKEY *x509_key_read(const char *pem);
X509 *x509_cert_read(const char *pem); /* the first one */
enum { X509_AUTHORITIES_MAX = 2 };
/* All that the text has; how many. Owned by the caller. */
size_t x509_certs_read(const char *pem, X509 *out[X509_AUTHORITIES_MAX]);
/* Text into out[LINK_PEM_MAX]. */
bool x509_key_write(EVP_PKEY *key, char out[LINK_PEM_MAX]);
bool x509_cert_write(X509 *cert, char out[LINK_PEM_MAX]);

/* A certificate for `key`: of the authority itself when ca is NULL (then ca_key is `key`), else of
 * the node (CN and DNS name `name`) under it. NULL: OpenSSL failed. */
X509 *x509_cert_make(EVP_PKEY *key, const char *name, const char *organization, X509 *ca,
                     EVP_PKEY *ca_key);
/* A request, as PEM appended to *out. */
bool x509_request_write(EVP_PKEY *key, const char *name, struct bytes *out);
/* The key of a request whose signature proves that its sender has the private half; only P-256.
 * NULL, and *err says why. */
EVP_PKEY *x509_request_key(struct slice pem, struct err *err);

/* The one value of that field of the subject; false: none, several, or longer than the room. */
bool x509_subject(X509 *cert, int nid, char out[X509_NAME_CAP]);
/* The end of its validity in milliseconds since the epoch; -1: it cannot be read. */
int64_t x509_expires_ms(X509 *cert);
/* Signed by the authority, and within its time. On false, *why says what not (static). */
bool x509_signed_by(X509 *cert, X509 *ca, const char **why);

#endif
