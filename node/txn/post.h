/* What coordinators of transactions and partitions tell each other. A message has no answer and may
 * be lost, repeated or late: who needs something says it again, and the number of the transaction
 * tells what is out of date (docs/internals/txn.md). */
#ifndef TXN_POST_H
#define TXN_POST_H

#include "base/arena.h"
#include "wire/message.h"

enum txn_post_kind {
    /* To the leader of the partition. */
    TXN_PERMIT = 1, /* the transaction may write there; or, to a question, why not */
    TXN_COMMIT = 2, /* write its marker */
    TXN_ABORT = 3,
    /* To the coordinator of the transactional id. */
    TXN_ASK = 8,           /* a batch has come: may it be stored? */
    TXN_JOIN = 9,          /* the same in a quarantine, which no client adds */
    TXN_DOOM = 10,         /* a record was refused: the transaction must not commit */
    TXN_APPENDED = 11,     /* the marker is in the log of this leader */
    TXN_STORED = 12,       /* and on all replicas in sync */
    TXN_STORED_EMPTY = 13, /* the same, and the transaction had nothing there */
    /* To every coordinator. */
    TXN_CANCEL = 16, /* an operator wants this producer's transaction aborted */
};

/* What calls bring about. Zero-initialise. */
struct txn_out {
    struct wire_txn_post *post; /* their ids lie in the arena */
    size_t posts_n, posts_cap;
    uint64_t *woken; /* requests that were told TXN_WAIT, and may ask again */
    size_t woken_n, woken_cap;
    struct arena arena;
};
void txn_out_post(struct txn_out *out, const struct wire_txn_post *post); /* a copy */
void txn_out_wake(struct txn_out *out, uint64_t request);
void txn_out_clear(struct txn_out *out); /* the memory is kept */
void txn_out_free(struct txn_out *out);

#endif
