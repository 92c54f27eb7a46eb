/* Rotation of the cluster's own secrets (decide_secrets.c). */
#ifndef CATALOGUE_SECRETS_H
#define CATALOGUE_SECRETS_H

#include <stdbool.h>
#include <stdint.h>

/* The progress of a rotation of the nodes' certificate authority. */
enum authority_step {
    AUTHORITY_STANDS,  /* no rotation is in progress */
    AUTHORITY_TRUSTED, /* nodes trust both the old and the new one */
    AUTHORITY_SIGNS,   /* the new one signs the nodes' certificates */
    AUTHORITY_STEPS    /* the final step, which removes the old one */
};

/* What a view holds of the secrets: enough to recognize one that is presented. */
struct view_secrets {
    bool token_set; /* false: the admin token is the one in the data directory */
    /* The catalogue has only the admin token's digest, and nodes have tokens of their own. */
    bool has_node_keys;
    uint8_t token_sha256[32], token_before_sha256[32];
    int64_t token_before_until_ms; /* 0: the admin token has never been rotated */
    /* A node was removed or replaced, and REQUEST_SECRETS_RENEW has not followed yet. */
    bool is_exposed;
    int authority_step;
    char authority_next[25]; /* its digest as used in join tokens, or "" */
};

/* Rows of `meta`. META_KEY_ADMIN_DIGEST holds the SHA-256 of the admin token, that of the previous
 * one, and the time until which that one is valid. Before FEATURE_NODE_KEYS, SECRETS_TOKEN takes
 * its place, with the token's secret instead of the first digest. META_KEY_SESSION_SECRET holds
 * random bytes (ticket_key.h) and is_exposed. SECRETS_NEXT holds the next authority's certificate
 * and the rotation step. The other two hold its key, and the digest by which join tokens
 * identify it. */
#define SECRETS_TOKEN    "admin_token"
#define SECRETS_NEXT     "authority_next"
#define SECRETS_NEXT_KEY "authority_next_key"
#define SECRETS_NEXT_ID  "authority_next_id"
enum { SECRETS_BYTES = 32 };

struct catalogue;

void secrets_view(struct catalogue *c, struct view_secrets *out);
/* The SHA-256 of the token that is made of `secret`. */
void secrets_token_digest(const uint8_t secret[SECRETS_BYTES], uint8_t out[SECRETS_BYTES]);

#endif
