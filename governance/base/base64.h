/* Further forms of the base64 functions of codec.h.
 *
 * The time of base64_add and base64_get may depend on the data, because they carry records' values.
 * Writ's own keys and tokens are in base64url, so base64url_add and base64url_get take constant
 * time, which is several times longer. Each pair has a counterpart here, with the same results. */
#ifndef BASE_BASE64_H
#define BASE_BASE64_H

#include "base/codec.h"

/* In constant time, for passwords and keys. */
void base64_add_secret(struct bytes *out, struct slice in);
bool base64_get_secret(struct slice in, struct bytes *out);

/* Only for data that is not secret. */
void base64url_add_public(struct bytes *out, struct slice in);
bool base64url_get_public(struct slice in, uint8_t *out, size_t out_cap, size_t *out_n);

/* Writes a JSON string with base64_add. */
struct json_writer;
void json_put_base64(struct json_writer *w, struct slice in);

#endif
