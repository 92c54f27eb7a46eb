/* The cluster's own secrets while they are changed (decide_secrets.c). */
#ifndef CATALOGUE_SECRETS_H
#define CATALOGUE_SECRETS_H

#include <stdbool.h>
#include <stdint.h>

/* How far the change of the nodes' authority is. */
enum authority_step {
    AUTHORITY_STANDS,  /* none is under way */
    AUTHORITY_TRUSTED, /* nodes trust the next one beside the old one */
    AUTHORITY_SIGNS,   /* it signs the nodes' certificates */
    AUTHORITY_STEPS    /* the step that ends it: the old one is forgotten */
};

/* What views have of them: enough to know who shows one. */
struct view_secrets {
    bool token_set; /* else the admin token is the one that the nodes' folders have */
    uint8_t token_sha256[32], token_before_sha256[32];
    int64_t token_before_until_ms;
    int authority_step;
    char authority_next[25]; /* as tokens to join name it; "" */
};

/* Rows of `meta`. The token's has its secret and SHA-256 of the token before it, and until when
 * that one is good. That of the next authority has its certificate, and how far the change is; then
 * its key, and the digest by which tokens to join name it. */
#define SECRETS_TOKEN    "admin_token"
#define SECRETS_NEXT     "authority_next"
#define SECRETS_NEXT_KEY "authority_next_key"
#define SECRETS_NEXT_ID  "authority_next_id"
enum { SECRETS_BYTES = 32 };

struct catalogue;
struct plan;

void secrets_view(struct catalogue *c, struct view_secrets *out);
/* No change of the authority is under way; else the result says so. */
bool authority_stands(struct plan *p);
void decide_admin_token(struct plan *p);
void decide_authority(struct plan *p);

#endif
