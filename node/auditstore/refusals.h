/* The log of rejected operations: changes that the caller may not make or that break a rule, and
 * failed logins. The hash-chained audit log records successful changes and is the same on all
 * nodes, whereas each node keeps its own rejections, in the ledger's file. Repeated rejections
 * are merged into one row with a count, and the number of rows is limited, so a persistent
 * client cannot fill the disk. */
#ifndef AUDITSTORE_REFUSALS_H
#define AUDITSTORE_REFUSALS_H

#include "auditstore/ledger.h"

enum {
    REFUSALS_WAITING_MAX = 256,  /* distinct entries per write; the rest are merged */
    REFUSALS_ROWS_MAX = 10000,   /* the oldest are deleted */
    REFUSALS_BUCKET_MS = 600000, /* equal entries within this period share a row */
    REFUSALS_BUCKET_MAX = 500,   /* rows per period; the rest are merged */
};

/* Texts may be NULL. */
struct refusal {
    int64_t time_ms;
    struct slice principal, via, address; /* the caller; address without its port */
    struct slice action, target;          /* "login", or the operation of the API */
    struct slice code, detail;            /* why it was rejected */
    struct slice reason, correlation_id;  /* as the caller gave them */
    bool done; /* not rejected: an anonymous client's change, which the audit log omits */
};

struct refusals;
struct refusals *refusals_new(struct ledger *l, int32_t node_id);
void refusals_free(struct refusals *r); /* after the ledger has stopped */
void refusals_add(struct refusals *r, const struct refusal *refusal); /* from any thread; copies */

struct refusals_query {
    struct slice principal, action, target, correlation_id; /* NULL p: any */
    int64_t since_ms, until_ms, after;                      /* as in ledger_query */
    bool ascending;
    int32_t limit;
};
/* On the ledger's thread, as ledger_find. */
int refusals_find(struct refusals *r, const struct refusals_query *q, struct bytes *out,
                  int64_t *next, struct err *err);

#endif
