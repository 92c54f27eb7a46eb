/* Ends a transaction: writes the decision, then sends a marker to each partition until it is on
 * all in-sync replicas. The producer's next transaction may run meanwhile. */
#include "txn/internal.h"

#include "base/backoff.h"

#include <string.h>

struct wire_txn_post post_about(const struct txn_id *t, const struct txn_partition *at)
{
    struct wire_txn_post post = wire_txn_post_default;
    post.transactional_id = t->name;
    memcpy(post.topic_id, at->topic, sizeof post.topic_id);
    post.partition = at->partition;
    post.producer_id = t->producer_id;
    post.producer_epoch = t->epoch;
    post.number = t->number;
    return post;
}

struct txn_partition post_partition(const struct wire_txn_post *post)
{
    struct txn_partition at = {.partition = post->partition};
    memcpy(at.topic, post->topic_id, sizeof at.topic);
    return at;
}

/* Fences the producer. It may still request the new epoch, because no other producer has taken
 * over (KIP-360). */
static void fence(struct txn_id *t)
{
    t->former_id = t->producer_id;
    t->former_epoch = t->epoch;
    if (t->epoch < INT16_MAX)
        t->epoch++;
}

void ending_begin(struct txn_coordinator *c, struct txn_id *t, enum ending ending,
                  enum result result)
{
    ASSERT(t->open && !t->ending);
    /* A producer that continues usually writes to the same partitions. Keep them listed, so that
     * adding them again needs no new record. */
    bool goes_on = ending == ENDING_DECIDED && t->timeout_at_ms != INT64_MAX;
    for (size_t i = 0; i < t->places_n; i++) {
        struct place *p = &t->place[i];
        p->unmarked = p->added;
        p->added = p->sealed = false;
        p->listed = p->listed && goes_on && t->number - p->used < TXN_LISTED_FOR;
        t->unmarked_n += p->unmarked;
    }
    c->stats.commits += ending == ENDING_DECIDED && result == RESULT_COMMIT;
    c->stats.aborts += ending == ENDING_DECIDED && result != RESULT_COMMIT;
    t->number++;
    t->open = t->unsure = t->doomed = t->cut = t->had = false;
    t->ending = ending;
    t->decided_ms = c->now.now_ms;
    t->result = result;
    t->mark_at_ms = INT64_MAX; /* set once the record is stored */
    t->mark_pause_ms = TXN_MARK_AGAIN_MS;
    id_write(c, t, true);
}

void ending_force(struct txn_coordinator *c, struct txn_id *t)
{
    t->timeout_at_ms = INT64_MAX;
    if (!t->cut)
        fence(t);
    ending_begin(c, t, ENDING_DECIDED, RESULT_ABORT);
}

void ending_cut(struct txn_coordinator *c, struct txn_id *t)
{
    t->cut = t->doomed = true;
    fence(t);
    id_write(c, t, true);
}

static void ending_done(struct txn_coordinator *c, struct txn_id *t)
{
    enum ending was = t->ending;
    t->ending = ENDING_NONE;
    t->mark_at_ms = INT64_MAX;
    if (t->cut) {
        ending_force(c, t);
        return;
    }
    if (was == ENDING_DECIDED || !t->had) {
        id_tidy_soon(c, t);
        return;
    }
    t->result = RESULT_ABORT;
    c->stats.aborts++;
    c->stats.timeouts += was == ENDING_PROBE_FENCE;
    if (was == ENDING_PROBE_FENCE)
        fence(t);
    id_write(c, t, true);
}

static void place_marked(struct txn_id *t, struct place *p)
{
    p->unmarked = false;
    t->unmarked_n--;
}

void ending_mark(struct txn_coordinator *c, struct txn_id *t)
{
    for (size_t i = 0; i < t->places_n; i++) {
        struct place *p = &t->place[i];
        if (!p->unmarked && p->added && t->cut && id_is_stored(c, t)) {
            struct wire_txn_post early = post_about(t, &p->at); /* confirmed later, when it ends */
            early.kind = TXN_ABORT;
            early.leader_epoch = c->config.epoch;
            txn_out_post(c->config.out, &early);
        }
        if (!p->unmarked)
            continue;
        if (c->config.leader_epoch(c->config.arg, p->at.topic, p->at.partition) < 0) {
            t->had = true; /* partition deleted: assume it had records */
            place_marked(t, p);
            continue;
        }
        struct wire_txn_post post = post_about(t, &p->at);
        post.kind =
            t->ending == ENDING_DECIDED && t->result == RESULT_COMMIT ? TXN_COMMIT : TXN_ABORT;
        post.number = t->number - 1;
        post.leader_epoch = c->config.epoch;
        txn_out_post(c->config.out, &post);
    }
    t->mark_at_ms = c->now.now_ms + t->mark_pause_ms;
    t->mark_pause_ms =
        (int32_t)backoff_next_ms(t->mark_pause_ms, TXN_MARK_AGAIN_MS, TXN_MARK_AGAIN_MOST_MS);
    if (t->unmarked_n == 0)
        ending_done(c, t);
    id_schedule(c, t);
    id_wake(c, t);
}

void ending_hear(struct txn_coordinator *c, struct txn_id *t, const struct wire_txn_post *post)
{
    struct txn_partition at = post_partition(post);
    struct place *p = place_find(t, &at);
    if (!p || !p->unmarked || post->producer_id != t->producer_id || post->number != t->number - 1)
        return;
    if (post->kind == TXN_APPENDED) {
        /* A later leader that holds a permit would still accept batches for this transaction. */
        p->sealed |= post->number > t->inherited && post->leader_epoch >= p->permitted;
    } else {
        t->had |= post->kind == TXN_STORED;
        place_marked(t, p);
        if (t->unmarked_n == 0)
            ending_done(c, t);
    }
    id_wake(c, t);
}
