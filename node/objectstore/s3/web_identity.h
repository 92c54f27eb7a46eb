/* Temporary credentials for a web identity token, from STS's AssumeRoleWithWebIdentity. */
#ifndef S3_WEB_IDENTITY_H
#define S3_WEB_IDENTITY_H

#include "objectstore/s3/keys.h"

/* The strings are owned. */
struct s3_web_identity {
    char *token_file, *role, *session_name, *endpoint;
};

/* Reads the environment. False: it names no token file or no role, and *w is all zero. */
bool s3_web_identity_init(struct s3_web_identity *w, const char *region);
void s3_web_identity_free(struct s3_web_identity *w);

/* Reads the token and blocks for one request, until `stopped` (may be NULL) returns true.
 * ERR_UNAVAILABLE: STS did not respond, or failed for the time being. ERR_DENIED: anything else.
 * *keys changes only on success. */
int s3_web_identity_assume(const struct s3_web_identity *w, bool (*stopped)(void *arg), void *arg,
                           struct s3_keys *keys, struct err *err);
/* The body of a successful response. False, and *keys is unchanged: it has no credentials. */
bool s3_web_identity_parse(struct slice body, struct s3_keys *keys);

#endif
