/* Producers that send the same ids, at the same time and later, to any partition. Every second one
 * is idempotent and sends a batch until it is acknowledged; the others give up, or try elsewhere.
 */
#include "harness/exact.h"

#include "policy/partitioner.h"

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

/* Most ids of the wide topic are their records' keys. */
struct slice exact_key(int place, const int32_t *id)
{
    return place >= EXACT_WIDE && *id % 4 != 0 ? slice_of(id, sizeof *id) : SLICE_NULL;
}

/* Where a client with the contract's partitioner sends the id. */
static int home_place(const int32_t *id)
{
    struct key_layout layout = key_layout_of(NULL, EXACT_PLACES - EXACT_WIDE);
    return EXACT_WIDE + key_partition(layout, slice_of(id, sizeof *id));
}

static int32_t pick_variant(struct cluster *c)
{
    return cluster_random(c, 8) ? 0 : (int32_t)cluster_random(c, EXACT_VARIANTS);
}

static void sender_acked(struct cluster *c, struct sender *s, int64_t offset)
{
    for (int i = 0; i < s->n; i++) {
        struct id_fate *id = ledger_id(c, s->place, s->value[i].id);
        id->owed = true;
        id->acked |= (uint8_t)(1U << s->value[i].variant);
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
    s->keeps_numbers |= !p;
    if (s->place < EXACT_NARROW && !s->keeps_numbers) {
        s->keeps_numbers = true; /* as after a rejection in another partition */
        s->epoch++;
        s->sequence[s->place] = 0;
    }
    if (s->producer_id >= 0)
        return;
    if (cluster_random(c, 4) == 0)
        s->n = 0;
    else if (s->place >= EXACT_WIDE)
        s->place = EXACT_WIDE + (int)cluster_random(c, EXACT_PLACES - EXACT_WIDE);
}

/* It writes new ids to a topic without once, above those of transactions. */
static void renumberer_begin_batch(struct cluster *c, struct sender *s)
{
    s->place = EXACT_PLAIN + (int)(s->producer_id % EXACT_NARROW);
    s->n = 1 + (int)cluster_random(c, EXACT_BATCH_MAX);
    s->again = s->keeps_numbers = false;
    s->time_ms = c->now_us / 1000;
    for (int i = 0; i < s->n; i++)
        s->value[i] =
            (struct exact_value){.id = EXACT_IDS_MAX / 2 + c->exact->renumbered_ids++, .txn = -1};
}

/* A batch that a leader cannot read locally is not recognized. */
static bool renumberer_has_work(const struct cluster *c, const struct sender *s)
{
    return !c->damage && !c->tiered &&
           (s->n > 0 || c->exact->renumbered_ids < EXACT_IDS_MAX / 2 - EXACT_BATCH_MAX);
}

static void sender_tick(struct cluster *c, struct sender *s)
{
    if (!line_is_free(c, &s->line) || s->acked_last >= LAST_BATCHES)
        return;
    bool renumbers = s >= c->exact->sender + EXACT_SENDERS;
    if (renumbers && !renumberer_has_work(c, s)) {
        s->acked_last = LAST_BATCHES;
        return;
    }
    if (renumbers && s->n == 0)
        renumberer_begin_batch(c, s);
    if (s->n == 0) {
        s->place = EXACT_NARROW + (int)cluster_random(c, EXACT_PLACES - EXACT_NARROW);
        s->n = cluster_random(c, 2) ? 1 : 1 + (int)cluster_random(c, EXACT_BATCH_MAX);
        s->again = false;
        for (int i = 0; i < s->n; i++)
            s->value[i] =
                (struct exact_value){.id = once_pick_id(c), .txn = -1, .variant = pick_variant(c)};
        if (s->place >= EXACT_WIDE && cluster_random(c, 2))
            s->place = home_place(&s->value[0].id);
    }
    struct exact_batch b = {.place = s->place,
                            .producer_id = s->producer_id,
                            .epoch = s->epoch,
                            .time_ms = s->time_ms,
                            .sequence = s->sequence[s->place],
                            .value = s->value,
                            .n = s->n};
    struct wire_produce_request *request = exact_produce(c, &b);
    if (renumbers && !s->again && s->value[0].id % 4 == 0)
        request->timeout_ms = 0; /* the leader stores the batch, and responds with an error */
    line_ask(c, &s->line, exact_leader(c, s->place), WIRE_PRODUCE, EXACT_PRODUCE_VERSION, request);
}

void senders_open(struct cluster *c)
{
    for (int i = 0; i < EXACT_SENDERS + EXACT_RENUMBERERS; i++) {
        c->exact->sender[i].line.heard = sender_heard;
        c->exact->sender[i].producer_id = i % 2 || i >= EXACT_SENDERS ? OWN_IDS + i : -1;
    }
}

void senders_tick(struct cluster *c)
{
    for (int i = 0; i < EXACT_SENDERS + EXACT_RENUMBERERS; i++)
        sender_tick(c, &c->exact->sender[i]);
}

bool senders_are_done(const struct cluster *c)
{
    for (int i = 0; i < EXACT_SENDERS + EXACT_RENUMBERERS; i++)
        if (c->exact->sender[i].acked_last < LAST_BATCHES)
            return false;
    return true;
}
