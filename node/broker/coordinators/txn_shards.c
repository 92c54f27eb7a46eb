/* The transaction coordinators of all shards on this node: lookup, messages and timers. */
#include "broker/coordinators/txn_shard.h"

int16_t transactions_find(struct broker *b, struct slice id, struct coordinator **out)
{
    int16_t error = groups_find(b, id, false, out);
    if (error == WIRE_E_INVALID_GROUP_ID)
        return WIRE_E_INVALID_REQUEST;
    if (error || !groups_may_be_old(b, *out))
        return error;
    *out = NULL; /* it might fence a producer that got a newer epoch from its successor */
    return WIRE_E_NOT_COORDINATOR;
}

void transactions_refuse(struct broker *b, const struct wire_txn_post *post, int16_t error)
{
    struct wire_txn_post answer = *post;
    if (post->kind < TXN_ASK || post->kind > TXN_DOOM)
        return;
    answer.kind = TXN_PERMIT;
    answer.error_code = error;
    txn_out_post(&b->posts.out, &answer);
}

static void coordinator_hear(struct broker *b, struct coordinator *c,
                             const struct wire_txn_post *post)
{
    txn_hear(c->transactions, post, txn_now(b));
    coordinator_mark(b, c);
}

void txn_shards_hear(struct broker *b, const struct wire_txn_post *post)
{
    struct coordinator *c;
    if (post->kind == TXN_CANCEL) {
        for (c = b->coordinators.first; c; c = c->next)
            if (c->transactions)
                coordinator_hear(b, c, post);
        return;
    }
    int16_t error = transactions_find(b, post->transactional_id, &c);
    if (error)
        transactions_refuse(b, post, error);
    else
        coordinator_hear(b, c, post);
}

void txn_shards_tick(struct broker *b)
{
    for (struct coordinator *c = b->coordinators.first; c; c = c->next) {
        if (!c->transactions || txn_coordinator_deadline_ms(c->transactions) > b->now_ms)
            continue;
        txn_coordinator_tick(c->transactions, txn_now(b));
        coordinator_mark(b, c);
    }
}

int64_t txn_shards_deadline_ms(const struct broker *b)
{
    int64_t least = INT64_MAX;
    for (const struct coordinator *c = b->coordinators.first; c; c = c->next) {
        int64_t at = c->transactions ? txn_coordinator_deadline_ms(c->transactions) : INT64_MAX;
        least = at < least ? at : least;
    }
    return least;
}
