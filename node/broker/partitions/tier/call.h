/* Operations on the store, repeated with a backoff until they succeed or are cancelled. */
#ifndef BROKER_PARTITIONS_TIER_CALL_H
#define BROKER_PARTITIONS_TIER_CALL_H

#include "broker/partitions/tier/state.h"

/* Takes the request. `done` is set, and is called in a later step, when the call is no longer
 * pending. It borrows the operation, and may take its body. */
void tier_call_begin(struct broker *b, struct tier_call *call, struct tier_op *request);
void tier_call_cancel(struct broker *b, struct tier_call *call); /* it need not be pending */
void tier_call_returned(struct broker *b, struct tier_op *op);   /* EVENT_TIER_DONE; takes it */

static inline bool tier_call_is_pending(const struct tier_call *call)
{
    return call->request != NULL;
}

/* Of its current attempt. */
static inline enum tier_op_kind tier_call_kind(const struct tier_call *call)
{
    return call->is_reading_back ? TIER_OP_GET : call->request->kind;
}

/* May an upload that this node has given up, or has not checked for erased records, still arrive in
 * the store? */
bool tier_has_stray_uploads(const struct broker *b);

/* Has an operation kept failing for some time, for another reason than a lost file? */
bool tier_store_keeps_failing(const struct broker *b);

/* A PUT whose request has a range and its digest succeeds only when that range has been read back.
 * This makes one for the file of an entry, with the entry's block. It takes a new reference. */
struct tier_op *tier_put_file(const char *prefix, const struct tier_entry *entry, bool is_copy,
                              struct buf *body);

void tier_listing_begin(struct broker *b, struct tier_listing *l, const char *prefix);
/* The current name without the prefix, valid until the next peek. TIER_NONE: there are no more.
 * After TIER_WAIT, tiering_step runs when the next page has arrived. */
enum tier_result tier_listing_peek(struct broker *b, struct tier_listing *l, struct slice *name);
void tier_listing_pass(struct tier_listing *l);
void tier_listing_end(struct broker *b, struct tier_listing *l); /* it need not have begun */

#endif
