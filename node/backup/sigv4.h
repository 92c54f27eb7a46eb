/* AWS Signature Version 4 for one request to S3: a function of its arguments. */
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

/* Appends the request's fields for it, each with its line end: x-amz-date, x-amz-content-sha256,
 * x-amz-security-token where there is one, Authorization. */
void sigv4_sign(const struct sigv4 *s, struct bytes *out);
/* Appends the path encoded as S3 wants it: all but unreserved characters and '/'. */
void sigv4_path(struct bytes *out, const char *path);

#endif
