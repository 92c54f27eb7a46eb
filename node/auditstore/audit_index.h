/* An index of the audit log by term (audit/terms.h), in the ledger's file. Entries are verified
 * against the chain when they are indexed, and against their indexed hashes when they are read.
 * Each query first indexes the new entries. For the ledger thread, unless stated otherwise. */
#ifndef AUDITSTORE_AUDIT_INDEX_H
#define AUDITSTORE_AUDIT_INDEX_H

#include "audit/terms.h"
#include "auditstore/audit_sites.h"

enum { AUDIT_INDEX_EVERY = 256 }; /* catalogue versions between calls of audit_index_refresh */

struct ledger;

/* From any thread: indexes the new entries in short steps between other tasks. */
void audit_index_refresh(struct ledger *l, int dir_fd, const struct view *v);
/* Discards the index, so that the next query verifies the whole chain. */
void audit_index_reset(struct ledger *l, size_t copy);

/* Like auditlog_find, which it calls if the query has no correlation ID or the index fails. */
int audit_index_find(struct ledger *l, int dir_fd, const struct auditlog_query *q,
                     struct bytes *out, int64_t *next, struct err *err);
/* The same in the log that q->copy selects. */
int audit_index_find_copied(struct ledger *l, int data_fd, const struct audit_copies *all,
                            const struct auditlog_query *q, struct bytes *out, int64_t *next,
                            struct err *err);

struct audit_selection {
    size_t copy; /* as in struct auditlog_query */
    const struct audit_lookup *lookup;
    size_t lookups_n;
    size_t limit; /* of each lookup */
    uint64_t last_seq;
    /* Receives each entry once, in order, with the head that precedes it. */
    int (*take)(void *arg, const struct audit_head *before, struct slice line, struct err *err);
    void *arg;
    struct audit_head head; /* result: at last_seq, or at the end of a shorter file */
    size_t omitted;         /* result: entries beyond the limits */
};
/* Returns false if the chain is broken, `take` fails, or the index cannot be used, as on a full
 * disk. The caller then reads the whole log. */
bool audit_index_select(struct ledger *l, int dir_fd, struct audit_selection *s);

#endif
