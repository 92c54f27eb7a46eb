/* When the certificates that this node uses expire. On the API thread. */
#ifndef MAIN_EXPIRIES_H
#define MAIN_EXPIRIES_H

#include "base/metrics.h"
#include "catalogue/links/links.h"
#include "doctor/expiry.h"

struct node;

/* Parsing certificates is slow, so each result is kept until its source or the day changes. */
struct expiry_cache {
    struct cached_expiry {
        uint64_t stamp; /* 0: none */
        int64_t end_ms; /* 0: the source has no certificate */
    } listener_authority, client_authority, issuer_authority, link[LINKS_MAX][2];
};

void expiries_visit(struct node *n, expiry_visitor *visit, void *arg);
/* Adds a sample for each of them, and for each signing key and token. */
void expiries_add_samples(struct node *n, struct metric_set *out);

#endif
