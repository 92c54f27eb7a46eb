/* Producers that send the same ids, at the same time and later, to any partition. Every second one
 * is idempotent and sends a batch until it is acknowledged; the others give up, or try elsewhere.
 */
#include "harness/exact.h"

enum { LAST_BATCHES = 5, OWN_IDS = 1 << 30 /* no node gives so many out here */ };

/* Mostly a new one or one of the last few, which others have under way. */
int32_t once_pick_id(struct cluster *c)
{
    struct exact *x = c->exact;
    uint64_t how = cluster_random(c, 8);
    if (x->next_id == 0 || (how < 3 && x->next_id < EXACT_IDS_MAX / 2))
        return x->next_id++;
    int32_t back = how == 7 || x->next_id < 8 ? x->next_id : 8;
    return x->next_id - 1 - (int32_t)cluster_random(c, (uint64_t)back);
}

static void sender_acked(struct cluster *c, struct sender *s, int64_t offset)
{
    for (int i = 0; i < s->n; i++) {
        struct id_fate *id = ledger_id(c, s->place, s->value[i].id);
        id->owed = true;
        if (!id->logged) /* 1, 54 */
            cluster_violation(c, "place %d: id %d is acknowledged, and not committed", s->place,
                              s->value[i].id);
        /* An idempotent batch that comes again does not ask other partitions. */
        bool exact = s->n == 1 && !(s->again && s->producer_id >= 0);
        if (exact && id->counts && id->offset != offset)
            cluster_violation(c, "place %d: id %d is told offset %lld, and stands at %lld",
                              s->place, s->value[i].id, (long long)offset, (long long)id->offset);
    }
    c->result->acked += (uint64_t)s->n;
    s->sequence[s->place] += s->n;
    s->acked_last += c->ending;
    s->n = 0;
}

static void sender_heard(struct cluster *c, struct line *l, void *answer)
{
    struct sender *s = (struct sender *)l;
    const struct wire_produce_response *r = answer;
    const struct wire_produce_response_partition *p =
        r ? r->responses[0].partition_responses : NULL;
    if (p && p->error_code == 0) {
        sender_acked(c, s, p->base_offset);
        return;
    }
    if (p && !wire_error_is_retriable(p->error_code)) /* 20: no gap is its own doing */
        cluster_violation(c, "place %d: a batch with ids got error %d (%.*s)", s->place,
                          p->error_code, SLICE_FMT(p->error_message));
    line_pause(c, l);
    s->again = true;
    if (s->producer_id >= 0)
        return;
    if (cluster_random(c, 4) == 0)
        s->n = 0;
    else if (s->place >= EXACT_WIDE)
        s->place = EXACT_WIDE + (int)cluster_random(c, EXACT_PLACES - EXACT_WIDE);
}

static void sender_tick(struct cluster *c, struct sender *s)
{
    if (!line_is_free(c, &s->line) || s->acked_last >= LAST_BATCHES)
        return;
    if (s->n == 0) {
        s->place = EXACT_NARROW + (int)cluster_random(c, EXACT_PLACES - EXACT_NARROW);
        s->n = cluster_random(c, 2) ? 1 : 1 + (int)cluster_random(c, EXACT_BATCH_MAX);
        s->again = false;
        for (int i = 0; i < s->n; i++)
            s->value[i] = (struct exact_value){.id = once_pick_id(c), .txn = -1};
    }
    struct exact_batch b = {.place = s->place,
                            .producer_id = s->producer_id,
                            .sequence = s->sequence[s->place],
                            .value = s->value,
                            .n = s->n};
    line_ask(c, &s->line, exact_leader(c, s->place), WIRE_PRODUCE, EXACT_PRODUCE_VERSION,
             exact_produce(c, &b));
}

void senders_open(struct cluster *c)
{
    for (int i = 0; i < EXACT_SENDERS; i++) {
        c->exact->sender[i].line.heard = sender_heard;
        c->exact->sender[i].producer_id = i % 2 ? OWN_IDS + i : -1;
    }
}

void senders_tick(struct cluster *c)
{
    for (int i = 0; i < EXACT_SENDERS; i++)
        sender_tick(c, &c->exact->sender[i]);
}

bool senders_are_done(const struct cluster *c)
{
    for (int i = 0; i < EXACT_SENDERS; i++)
        if (c->exact->sender[i].acked_last < LAST_BATCHES)
            return false;
    return true;
}
