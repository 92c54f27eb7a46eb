#include "broker/fetch_ahead.h"
#include "broker/repair_state.h"

enum {
    SENT_LEAST_BYTES = 64 << 10, /* a smaller response is no sign of catching up */
    CHECK_MOST_BYTES = 2 << 20,  /* keeps the reader thread busy only briefly */
    RESULT_FRESH_MS = 100,       /* a result this recent counts as current */
};

void fetch_ahead_ask(struct broker *b, struct partition *p, const struct plog_range *sent)
{
    struct fetch_ahead *slot = NULL;
    if (sent->size_bytes < SENT_LEAST_BYTES)
        return;
    for (struct fetch_ahead *a = b->ahead; a < b->ahead + FETCH_AHEAD_CHECKS; a++) {
        if (!a->read_id)
            slot = a;
        else if (a->index == p->index && !memcmp(&a->topic, &p->topic->id, sizeof a->topic))
            return;
    }
    uint64_t bytes = 2 * sent->size_bytes;
    bytes = bytes < CHECK_MOST_BYTES ? bytes : CHECK_MOST_BYTES;
    if (!slot || !plog_range_ahead(p->log, sent, bytes, &slot->range))
        return;
    slot->read_id = ++b->next_read_id;
    slot->topic = p->topic->id;
    slot->index = p->index;
    slot->leader_epoch = p->leader_epoch;
    slot->asked_ms = b->now_ms;
    struct effect *e = broker_effect(b, EFFECT_READ);
    e->read_id = slot->read_id;
    e->read_checks = true;
    e->range = slot->range;
}

bool fetch_ahead_done(struct broker *b, uint64_t id, int status)
{
    for (struct fetch_ahead *a = b->ahead; a < b->ahead + FETCH_AHEAD_CHECKS; a++) {
        if (a->read_id != id)
            continue;
        struct partition *p = repair_partition(b, &a->topic, a->index);
        if (status > PLOG_UNCONFIRMED && p && p->leader_epoch == a->leader_epoch &&
            b->now_ms - a->asked_ms <= RESULT_FRESH_MS && !plog_has_damage(p->log))
            plog_range_verified(p->log, &a->range, (enum plog_checked)status);
        a->read_id = 0;
        return true;
    }
    return false;
}
