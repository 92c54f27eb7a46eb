/* The certificates that nodes present to clients. Their authority is not the one between nodes
 * (link/identity.h), whose key every node holds: no node ever receives this key.
 *
 * All texts are PEM, and are appended to the caller's buffers. */
#ifndef MAIN_PRODUCTION_CERTIFICATES_H
#define MAIN_PRODUCTION_CERTIFICATES_H

#include "base/bytes.h"
#include "base/err.h"
#include "main/production/options.h"

enum { CERTIFICATES_AUTHORITY_DAYS = 20 * 365, CERTIFICATES_NODE_DAYS = 2 * 365 };

struct key_pair {
    struct bytes chain; /* one or more certificates */
    struct bytes key;   /* unencrypted */
};

void key_pair_free(struct key_pair *pair); /* also erases the key */

int certificates_make_authority(const char *cluster_id, struct key_pair *out, struct err *err);
/* Issues a server certificate for all the names. The issuer is that certificate of the authority's
 * chain to which its key belongs. */
int certificates_issue(const struct key_pair *authority, const struct production_host *name,
                       size_t names_n, struct key_pair *out, struct err *err);
/* Checks that a client which trusts `trusted` accepts the pair from a server of each name, now. */
int certificates_check(const struct key_pair *pair, struct slice trusted,
                       const struct production_host *name, size_t names_n, struct err *err);
/* Copies only the certificates, so that a key in the same file stays behind. Returns how many. */
size_t certificates_copy(struct slice text, struct bytes *out);

#endif
