/* The terms by which traces and proofs look up audit entries. A term is a hash, so the caller
 * must check each entry that it finds. Indexes store these values: do not change them. */
#ifndef AUDIT_TERMS_H
#define AUDIT_TERMS_H

#include "audit/audit.h"

/* How an entry names a Producer. Names contain nothing that JSON escapes, and a quotation mark
 * within a string is escaped. */
#define AUDIT_PRODUCER_PREFIX "\"kind\":\"Producer\",\"name\":\""
#define AUDIT_ACTION_ROTATE   "authority.rotate"
#define AUDIT_ACTION_RECOVER  "cluster.recover"
#define AUDIT_ACTION_FAILOVER "site.failover"

enum audit_term_kind {
    AUDIT_BY_CORRELATION_ID,
    AUDIT_BY_VERSION, /* of the catalogue, in decimal */
    AUDIT_BY_PRODUCER,
    AUDIT_BY_REDRIVE, /* its target */
    AUDIT_BY_ACTION,  /* only the three above */
    AUDIT_BY_TIME,    /* in a copied log, whose catalogue versions mean nothing here */
};

int64_t audit_term(enum audit_term_kind kind, struct slice text);

struct audit_lookup {
    int64_t term, since_ms;
};

/* Reports each term of a line, possibly more than once, with the entry's time. */
void audit_list_terms(struct slice line, bool is_copied,
                      void (*found)(void *arg, int64_t term, int64_t time_ms), void *arg);

#endif
