/* One set of credentials. */
#ifndef S3_KEYS_H
#define S3_KEYS_H

#include "httpclient/outgoing.h"

/* The strings are owned. All zero: there are none. */
struct s3_keys {
    char *access_key, *secret_key;
    char *session_token; /* may be NULL */
    int64_t expires_ms;  /* since the epoch; 0: never, or not known */
};

/* Replaces *keys. False, and *keys is unchanged: a key is empty, or a value is not printable. */
bool s3_keys_set(struct s3_keys *keys, struct slice access_key, struct slice secret_key,
                 struct slice session_token);
void s3_keys_copy(struct s3_keys *to, const struct s3_keys *from);
bool s3_keys_equal(const struct s3_keys *a, const struct s3_keys *b);
void s3_keys_clear(struct s3_keys *keys); /* wipes and frees the strings */
struct outgoing_s3 s3_keys_for_signing(const struct s3_keys *keys,
                                       const char *region); /* borrows */

/* bytes_free for a buffer that has held a secret. */
void s3_secret_free(struct bytes *secret);

#endif
