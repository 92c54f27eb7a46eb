/* Reads the files that TLS needs, in the formats in which they are commonly distributed: PEM, DER,
 * PKCS#7 and PKCS#12, with or without a password. The format is recognized by the contents.
 *
 * Every error is ERR_INVALID, and its message begins with the path and names the cause. */
#ifndef HTTPCLIENT_KEYFILE_H
#define HTTPCLIENT_KEYFILE_H

#include "base/bytes.h"
#include "base/err.h"

#include <openssl/ssl.h>

struct keyfile_password {
    const char *file;    /* its first line is the password; NULL or "": there is none */
    const char *setting; /* for messages, e.g. "tls-key-password-file" */
};

/* What a file contains. The lists are never NULL after keyfile_read. */
struct keyfile {
    STACK_OF(X509) * certificates;
    STACK_OF(X509_CRL) * lists;
    EVP_PKEY *key; /* only for KEYFILE_KEY */
};

enum keyfile_part { KEYFILE_CERTIFICATES, KEYFILE_KEY, KEYFILE_LISTS };

/* Fails if the file lacks the wanted part. Call keyfile_free in either case. */
int keyfile_read(const char *path, enum keyfile_part wanted,
                 const struct keyfile_password *password, struct keyfile *out, struct err *err);
/* The same for the contents of a file, with a password that `setting` gives (SLICE_NULL: none). The
 * message has no path. ERR_UNSUPPORTED: it is a Java key store, which must be converted. */
int keyfile_parse(struct slice contents, enum keyfile_part wanted, struct slice password,
                  const char *setting, struct keyfile *out, struct err *err);
void keyfile_free(struct keyfile *f);

/* The first line of a password or token file, without a byte order mark or line ending. */
int keyfile_read_secret(const char *path, struct bytes *out, struct err *err);

/* Makes the context present the certificate that belongs to the key, followed by the other
 * certificates in the order of the chain. The message has no path. */
int keyfile_present(SSL_CTX *ctx, STACK_OF(X509) * certificates, EVP_PKEY *key, struct err *err);

/* Trusts the certificates of the file. An intermediate authority whose issuer is not in the file
 * is a trust anchor (RFC 5280, 6.1.1). Below an issuer that is in the file, the whole chain is
 * validated, so that the issuer can still revoke it. */
void keyfile_trust(X509_STORE *store, const struct keyfile *f);
/* The same for the file at `path`. NULL or "": the system's CAs, or those of SSL_CERT_FILE. */
int keyfile_trust_path(X509_STORE *store, const char *path, struct err *err);

#endif
