/* AWS Signature Version 4 for one S3 request. The result depends only on the arguments. */
#ifndef BACKUP_SIGV4_H
#define BACKUP_SIGV4_H

#include "base/bytes.h"

struct sigv4 {
    const char *access_key, *secret_key, *session_token; /* session_token: NULL or "" for none */
    const char *region;
    const char *method, *host; /* host as in the request's Host field */
    const char *path;          /* encoded, as in the request line; without a query */
    const char *payload;       /* SHA-256 of the body, in hex */
    const char *content_md5;   /* of the body, in base64; NULL: none */
    int64_t time_s;            /* since the epoch */
};

/* Appends the signature headers, each ending in CRLF: x-amz-date, x-amz-content-sha256,
 * x-amz-security-token if there is a session token, and Authorization. */
void sigv4_sign(const struct sigv4 *s, struct bytes *out);
/* Appends the path as S3 requires: percent-encoded except for unreserved characters and '/'. */
void sigv4_path(struct bytes *out, const char *path);

#endif
