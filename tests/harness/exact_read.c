/* Consumers that read committed as Kafka's do, by the list of aborted transactions in each answer,
 * and begin again anywhere (23); and who looks at the offsets that transactions commit (26). */
#include "harness/exact_txn.h"

enum { FETCH_VERSION = 12, OFFSETS_VERSION = 7, FIND_VERSION = 3, LOOK_US = 20000 };

void coordinator_find(struct cluster *c, struct line *l, const char *key, bool of_transactions)
{
    struct wire_find_coordinator_request req = wire_find_coordinator_request_default;
    req.key = slice_str(key);
    req.key_type = of_transactions ? 1 : 0;
    line_ask(c, l, (int)cluster_random(c, (uint64_t)c->nodes), WIRE_FIND_COORDINATOR, FIND_VERSION,
             &req);
}

int coordinator_heard(struct cluster *c, struct line *l, const void *answer)
{
    const struct wire_find_coordinator_response *r = answer;
    if (r && !r->error_code)
        return r->node_id - 1;
    if (r && !wire_error_is_retriable(r->error_code))
        cluster_violation(c, "FindCoordinator: error %d", r->error_code);
    line_pause(c, l);
    return -1;
}

/* ---- records ---- */

/* Kafka's rule: a producer counts as aborted from a listed first offset to its next marker. */
static bool batch_is_listed(const struct wire_fetch_response_partition *p,
                            const struct wire_batch *b, bool *ended)
{
    bool listed = false;
    for (int32_t i = 0; i < p->aborted_transactions_n; i++) {
        if (ended[i] || p->aborted_transactions[i].producer_id != b->producer_id ||
            p->aborted_transactions[i].first_offset > wire_batch_last_offset(b))
            continue;
        listed = true;
        ended[i] = b->attributes & WIRE_BATCH_CONTROL && !exact_marker_commits(b);
    }
    return listed && b->attributes & WIRE_BATCH_TRANSACTIONAL;
}

static void reader_batch(struct cluster *c, struct committed_reader *r, const struct wire_batch *b,
                         bool skips)
{
    const struct ledger *l = &c->exact->ledger[r->place];
    while (r->offset < b->base_offset && r->offset < l->n && l->fact[r->offset].state == FACT_EMPTY)
        r->offset++; /* empty batches are left out */
    if (b->base_offset > r->offset || wire_batch_last_offset(b) >= l->n) /* 9 */
        cluster_violation(c, "place %d: a consumer at %lld is served %lld; %lld are committed",
                          r->place, (long long)r->offset, (long long)b->base_offset,
                          (long long)l->n);
    for (; !c->result->violated && r->offset <= wire_batch_last_offset(b); r->offset++) {
        const struct fact *f = &l->fact[r->offset];
        if (f->state != FACT_EMPTY && f->state != (skips ? FACT_ABORTED : FACT_COUNTS)) /* 23 */
            cluster_violation(c, "place %d: a consumer %s offset %lld of transaction %d, which %s",
                              r->place, skips ? "skips" : "reads", (long long)r->offset,
                              f->value.txn,
                              f->state == FACT_OPEN      ? "is open"
                              : f->state == FACT_ABORTED ? "has aborted"
                                                         : "has committed");
        c->result->read += f->state == FACT_COUNTS;
    }
}

static void reader_heard(struct cluster *c, struct line *l, void *answer)
{
    struct committed_reader *r = (struct committed_reader *)l;
    const struct wire_fetch_response *resp = answer;
    const struct wire_fetch_response_partition *p = resp ? resp->responses[0].partitions : NULL;
    struct wire_batch b;
    const struct ledger *ledger = &c->exact->ledger[r->place];
    bool behind = c->damage && ledger->n < ledger->committed; /* the response cannot be checked */
    if (!p || p->error_code || behind) {
        line_pause(c, l);
        return;
    }
    if (p->last_stable_offset > c->exact->ledger[r->place].open_from) /* 23 */
        cluster_violation(c, "place %d: the last stable offset is %lld, and %lld is not decided",
                          r->place, (long long)p->last_stable_offset,
                          (long long)c->exact->ledger[r->place].open_from);
    for (int32_t i = 1; i < p->aborted_transactions_n; i++)
        if (p->aborted_transactions[i].first_offset < p->aborted_transactions[i - 1].first_offset)
            cluster_violation(c, "place %d: aborted transactions are not in order", r->place);
    size_t listed = p->aborted_transactions_n > 0 ? (size_t)p->aborted_transactions_n : 0;
    bool *ended = arena_zalloc(&c->arena, listed + 1, sizeof *ended);
    for (struct slice rest = p->records; rest.n && !wire_batch_parse(rest, &b, NULL);
         rest = slice_of(rest.p + b.bytes.n, rest.n - b.bytes.n))
        reader_batch(c, r, &b, batch_is_listed(p, &b, ended));
    if (!c->ending && cluster_random(c, 20) == 0)
        r->offset = (int64_t)cluster_random(c, (uint64_t)r->offset + 1);
}

static void reader_tick(struct cluster *c, struct committed_reader *r)
{
    struct wire_fetch_request req = wire_fetch_request_default;
    struct wire_fetch_request_topic t = wire_fetch_request_topic_default;
    struct wire_fetch_request_partition p = wire_fetch_request_partition_default;
    if (!line_is_free(c, &r->line))
        return;
    p.fetch_offset = r->offset;
    p.partition_max_bytes = 200 + (int32_t)cluster_random(c, 8000);
    t.topic = slice_str(exact_topic(r->place, &p.partition));
    t.partitions = &p;
    t.partitions_n = 1;
    req.isolation_level = 1;
    req.max_wait_ms = 100;
    req.min_bytes = 1;
    req.max_bytes = 1 << 20;
    req.topics = &t;
    req.topics_n = 1;
    line_ask(c, &r->line, exact_leader(c, r->place), WIRE_FETCH, FETCH_VERSION, &req);
}

/* ---- offsets ---- */

static void onlooker_heard(struct cluster *c, struct line *l, void *answer)
{
    struct onlooker *o = (struct onlooker *)l;
    struct transactions *t = c->exact->txn;
    const struct wire_offset_fetch_response *r = answer;
    if (l->api == WIRE_FIND_COORDINATOR) {
        o->coordinator = coordinator_heard(c, l, answer);
        return;
    }
    l->at.wait_until_us = c->now_us + LOOK_US;
    if (!r || r->error_code) {
        o->coordinator = -1;
        return;
    }
    if (r->topics[0].partitions[0].error_code) /* a transaction that has offsets is not decided */
        return;
    int64_t shown = r->topics[0].partitions[0].committed_offset;
    if (shown >= t->played_n || (shown >= 0 && t->played[shown].name != o->name))
        cluster_violation(c, "%s is shown offset %lld, which it never sent", l->at.group,
                          (long long)shown);
    else if (shown >= 0)
        ledger_outcome(c, (int32_t)shown, OUTCOME_COMMITTED, "who looks at its offsets");
    if (!o->stable || c->result->violated)
        return;
    o->shown = shown;
    check_shown(c, &l->at, &t->name[o->name].offsets, shown, o->least); /* 26, 27 */
}

static void onlooker_tick(struct cluster *c, struct onlooker *o)
{
    struct wire_offset_fetch_request req = wire_offset_fetch_request_default;
    struct wire_offset_fetch_request_topic t = wire_offset_fetch_request_topic_default;
    int32_t index;
    if (!line_is_free(c, &o->line))
        return;
    if (o->coordinator < 0) {
        coordinator_find(c, &o->line, o->line.at.group, false);
        return;
    }
    o->line.at.coordinator = o->coordinator;
    o->least = c->exact->txn->name[o->name].offsets.known;
    req.require_stable = o->stable = cluster_random(c, 4) > 0;
    req.group_id = slice_str(o->line.at.group);
    req.topics = &t;
    req.topics_n = 1;
    t.name = slice_str(exact_topic(EXACT_PLAIN, &index));
    t.partition_indexes = &index;
    t.partition_indexes_n = 1;
    if (!line_ask(c, &o->line, o->coordinator, WIRE_OFFSET_FETCH, OFFSETS_VERSION, &req))
        o->coordinator = -1;
}

void readers_open(struct cluster *c)
{
    struct transactions *t = c->exact->txn;
    for (int i = 0; i < EXACT_PLACES; i++)
        t->reader[i] = (struct committed_reader){.line.heard = reader_heard, .place = i};
    for (int i = 0; i < TXN_NAMES; i++) {
        struct onlooker *o = &t->name[i].onlooker;
        *o = (struct onlooker){
            .line.heard = onlooker_heard, .name = i, .coordinator = -1, .shown = -2};
        memcpy(o->line.at.group, t->name[i].text, sizeof o->line.at.group);
    }
}

void readers_tick(struct cluster *c)
{
    for (int i = 0; i < EXACT_PLACES; i++)
        reader_tick(c, &c->exact->txn->reader[i]);
    for (int i = 0; i < TXN_NAMES; i++)
        onlooker_tick(c, &c->exact->txn->name[i].onlooker);
}

bool readers_are_done(const struct cluster *c)
{
    const struct transactions *t = c->exact->txn;
    for (int i = 0; i < EXACT_PLACES; i++)
        if (t->reader[i].offset != c->exact->ledger[i].n)
            return false;
    for (int i = 0; i < TXN_NAMES; i++)
        if (t->name[i].onlooker.shown != t->name[i].offsets.known)
            return false;
    return true;
}
