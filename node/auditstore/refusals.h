/* What was refused at the doors: changes that somebody may not make or that break a rule, and
 * logins that failed. Beside the chained audit log, which has what was done and is the same on all
 * nodes, each node keeps its own refusals, in the ledger's file. The same refusal again and again
 * is one row with a count, and there are only so many rows: who knocks all night fills nothing. */
#ifndef AUDITSTORE_REFUSALS_H
#define AUDITSTORE_REFUSALS_H

#include "auditstore/ledger.h"

enum {
    REFUSALS_WAITING_MAX = 256,  /* different ones between two writes; more are counted together */
    REFUSALS_ROWS_MAX = 10000,   /* the oldest go */
    REFUSALS_BUCKET_MS = 600000, /* as long the same refusal is one row */
    REFUSALS_BUCKET_MAX = 500,   /* rows of that time; more are counted together */
};

/* Texts may be NULL. */
struct refusal {
    int64_t time_ms;
    struct slice principal, via, address; /* who, and how it came in; address without its port */
    struct slice action, target;          /* "login", or the operation of the API */
    struct slice code, detail;            /* why not */
    struct slice reason, correlation_id;  /* as the caller gave them */
    bool done; /* no refusal: a change by an anonymous client, which the chain does not record */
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
