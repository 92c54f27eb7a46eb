/* Queries between partition leaders about stored IDs. Private to this directory.
 *
 * Query, big-endian: topic ID (16), topic state (8), requesting partition (4), its transaction's
 * producer ID (8), epoch (2) and number (8), then the IDs, sorted.
 * Response: enum once_status (1), then entries of an index (4) and a value (8):
 *   the index of an ID that is stored, and its offset
 *   that index plus ONCE_DIGEST_MARK, and the record's digest
 *   ONCE_SILENT_MARK, and a partition that cannot report its IDs now
 *
 * PEER_CALL_ONCE has one query, and no silent partitions. PEER_CALL_ONCE_QUERIES has several, each
 * after its length (4) and whether its partition uses its home (1). Its responses are in the same
 * order, each after its length (4). */
#ifndef BROKER_PARTITIONS_ONCE_QUERY_H
#define BROKER_PARTITIONS_ONCE_QUERY_H

#include "broker/partitions/produce.h"

#include <stdlib.h>

enum {
    ONCE_QUERY_HEAD_BYTES = 46,
    ONCE_QUERY_PREFIX_BYTES = 5,
    ONCE_ENTRY_BYTES = 12,
    ONCE_DIGEST_MARK = 1 << 30,
    ONCE_SILENT_MARK = ONCE_DIGEST_MARK - 1,
    ONCE_QUERIES_AHEAD = 16, /* only so many of a partition's first batches can have a query */
};

/* When responses differ, the highest value wins. */
enum once_status { ONCE_STATUS_KNOWN, ONCE_STATUS_NOT_NOW, ONCE_STATUS_OPEN };

/* A query as the responder sees it. */
struct once_request {
    struct slice text;
    bool uses_home;
    bool accepts_silent;
};

/* In the arena of its part's append. */
struct once_question {
    struct produce_part *part;
    uint64_t version; /* of the contract that produced the IDs */
    uint8_t *text;    /* the encoded query */
    size_t ids_n;     /* IDs in text */
    bool uses_home;
    uint64_t state; /* once_summary_state when the query was sent */
    bool stands;    /* claims the IDs from the query until the append */

    uint64_t serial; /* of the attempt whose responses are awaited; 0: none */
    int32_t responses_pending;
    /* Takes one node's response, which is empty if the call has failed. */
    void (*receive)(struct broker *b, struct once_question *q, struct slice response);

    enum once_status status;
    int64_t *found;   /* offset of each ID */
    uint64_t *digest; /* of each ID that was found; 0: none */
    int32_t *silent;  /* partitions without a leader, and those that responses list */
    int32_t silent_n, partitions_n;

    struct broker_timer timer; /* ends the wait of the queue's head */
    int64_t until_ms, pause_ms;
};

static inline int once_id_compare(const void *a, const void *b)
{
    return memcmp(a, b, TXN_ONCE_ID_BYTES);
}

static inline struct slice once_query_text(const struct once_question *q)
{
    return slice_of(q->text, ONCE_QUERY_HEAD_BYTES + q->ids_n * TXN_ONCE_ID_BYTES);
}

/* The ID's position in the query, or -1. */
static inline ptrdiff_t once_query_index(const struct once_question *q, const uint8_t *id)
{
    const uint8_t *ids = q->text + ONCE_QUERY_HEAD_BYTES;
    const uint8_t *at = bsearch(id, ids, q->ids_n, TXN_ONCE_ID_BYTES, once_id_compare);
    return at ? (at - ids) / TXN_ONCE_ID_BYTES : -1;
}

/* ---- once_serve.c ---- */

/* Appends the response for all other partitions of the topic that this node leads. */
void once_serve_query(struct broker *b, const struct once_request *request, struct bytes *out);

/* ---- once_calls.c ---- */

/* Queues the query for the node, unless its current attempt is queued there already. */
void once_calls_send(struct broker *b, struct once_question *q, int32_t node);
void once_calls_cancel(struct broker *b, struct once_question *q); /* it need not be pending */

#endif
