/* What is committed, read from the replicas' logs after each of their steps by code that shares
 * nothing with the broker's memories. Rule 54: no id counts twice, and none that was acknowledged
 * is missing. Rules 19 to 24: a transaction ends alike everywhere, and as its producer asked. */
#include "harness/damage.h"
#include "harness/exact_txn.h"
#include "harness/tiered.h"

#include "broker/partitions/transactions/stable.h"

#include <stdio.h>

struct following {
    struct cluster *c;
    int place;
    int64_t below;
};

struct id_fate *ledger_id(struct cluster *c, int place, int32_t id)
{
    ASSERT(id >= 0 && id < EXACT_IDS_MAX);
    return &c->exact->id[place < EXACT_WIDE ? place : EXACT_WIDE][id];
}

static void fact_counts(struct cluster *c, int place, int64_t offset)
{
    struct fact *f = &c->exact->ledger[place].fact[offset];
    struct id_fate *id = ledger_id(c, place, f->value.id);
    if (id->counts) /* 54 */
        cluster_violation(c, "place %d: id %d is stored at %lld, and was at %lld of place %d",
                          place, f->value.id, (long long)offset, (long long)id->offset, id->place);
    f->state = FACT_COUNTS;
    id->counts = true;
    id->place = place;
    id->offset = offset;
}

void ledger_outcome(struct cluster *c, int32_t txn, enum outcome outcome, const char *by)
{
    struct played *t = &c->exact->txn->played[txn];
    bool committed = outcome == OUTCOME_COMMITTED;
    if (committed && !t->may_commit) /* 21, 24 */
        cluster_violation(c, "%s sees transaction %d committed, which must not be", by, txn);
    if (t->outcome != OUTCOME_UNKNOWN && t->outcome != outcome) /* 23, 26 */
        cluster_violation(c, "%s sees transaction %d %s, and another saw the opposite", by, txn,
                          committed ? "committed" : "aborted");
    t->outcome = outcome;
    for (int i = 0; committed && i < t->acked_n && !c->result->violated; i++)
        ledger_id(c, t->acked[i].place, t->acked[i].id)->owed = true;
    if (committed && t->offsets)
        progress_known(&c->exact->txn->name[t->name].offsets, txn);
}

bool exact_marker_commits(const struct wire_batch *marker)
{
    struct wire_record_iter it;
    struct wire_record r;
    wire_record_iter_init(&it, marker->records, marker, false);
    int more = wire_record_next(&it, &r, NULL);
    ASSERT(more == 1 && r.key.n == 4);
    return be16_get(r.key.p + 2) == 1;
}

static void follow_marker(struct cluster *c, int place, const struct wire_batch *b)
{
    struct ledger *l = &c->exact->ledger[place];
    bool commits = exact_marker_commits(b);
    cluster_trace(c, "place %d: producer %lld, epoch %d %s at %lld", place,
                  (long long)b->producer_id, b->producer_epoch, commits ? "commits" : "aborts",
                  (long long)b->base_offset);
    for (int64_t offset = l->open_from; offset < b->base_offset; offset++) {
        struct fact *f = &l->fact[offset];
        if (f->state != FACT_OPEN || f->producer_id != b->producer_id)
            continue;
        ledger_outcome(c, f->value.txn, commits ? OUTCOME_COMMITTED : OUTCOME_ABORTED,
                       "a partition");
        if (commits)
            fact_counts(c, place, offset);
        else
            f->state = FACT_ABORTED;
    }
}

/* A leader cannot know whether a former one has acknowledged a renumbered batch. */
static bool is_renumbered_for_new_leader(struct cluster *c, int place, const struct fact *f)
{
    const struct id_fate *id = ledger_id(c, place, f->value.id);
    return place < EXACT_NARROW && f->value.id >= EXACT_IDS_MAX / 2 && id->counts &&
           c->exact->ledger[place].fact[id->offset].leader_epoch != f->leader_epoch;
}

static void follow_record(struct cluster *c, int place, int64_t offset, const struct wire_batch *b)
{
    struct ledger *l = &c->exact->ledger[place];
    struct fact *f = &l->fact[offset];
    if (f->value.fenced || f->value.id == EXACT_NO_ID) { /* 21, 37 */
        cluster_violation(c, "place %d: offset %lld of transaction %d must have been refused",
                          place, (long long)offset, f->value.txn);
        return;
    }
    f->producer_id = b->producer_id;
    f->leader_epoch = b->partition_leader_epoch;
    if (is_renumbered_for_new_leader(c, place, f)) {
        f->state = FACT_COUNTS;
        return;
    }
    /* 19, 20: without rules each record has a new id, which is higher. */
    for (int64_t at = offset - 1; place < EXACT_NARROW && at >= 0; at--) {
        if (l->fact[at].state == FACT_EMPTY || l->fact[at].producer_id != f->producer_id)
            continue;
        if (l->fact[at].value.id >= f->value.id)
            cluster_violation(c, "place %d: record %d stands at %lld, behind %d of its producer",
                              place, f->value.id, (long long)offset, l->fact[at].value.id);
        break;
    }
    ledger_id(c, place, f->value.id)->logged = true;
    if (b->attributes & WIRE_BATCH_TRANSACTIONAL)
        f->state = FACT_OPEN;
    else
        fact_counts(c, place, offset);
}

static void follow_records(struct cluster *c, int place, const struct wire_batch *b)
{
    struct wire_codec_scratch *codec = wire_batch_codec(b) ? wire_codec_scratch_new() : NULL;
    struct bytes scratch = {0};
    struct slice plain = SLICE_NULL;
    struct wire_record_iter it;
    struct wire_record r;
    if (wire_batch_records(b, 1 << 20, codec, &scratch, &plain, NULL))
        cluster_violation(c, "place %d: offset %lld cannot be read", place,
                          (long long)b->base_offset);
    wire_record_iter_init(&it, plain, b, false);
    while (!c->result->violated && wire_record_next(&it, &r, NULL) == 1) {
        int64_t offset = wire_record_offset(b, &r);
        struct fact *f = &c->exact->ledger[place].fact[offset];
        ASSERT(r.value.n == sizeof f->value);
        memcpy(&f->value, r.value.p, sizeof f->value);
        follow_record(c, place, offset, b);
    }
    bytes_free(&scratch);
    if (codec)
        wire_codec_scratch_free(codec);
}

static bool follow_batch(void *arg, int64_t base_offset, struct slice bytes)
{
    struct following *f = arg;
    struct ledger *l = &f->c->exact->ledger[f->place];
    struct wire_batch b;
    if (base_offset >= f->below || wire_batch_parse(bytes, &b, NULL))
        return false;
    ASSERT(base_offset == l->n);
    l->n += wire_batch_offsets(&b);
    if (l->n > l->cap) {
        l->cap = 2 * l->n;
        l->fact = mem_realloc(l->fact, (size_t)l->cap * sizeof *l->fact);
    }
    memset(l->fact + base_offset, 0, (size_t)(l->n - base_offset) * sizeof *l->fact);
    (b.attributes & WIRE_BATCH_CONTROL ? follow_marker : follow_records)(f->c, f->place, &b);
    while (l->open_from < l->n && l->fact[l->open_from].state != FACT_OPEN)
        l->open_from++;
    return !f->c->result->violated;
}

void ledger_follow(struct cluster *c, struct sim_node *n)
{
    for (int place = 0; place < EXACT_PLACES; place++) {
        const struct partition *p = exact_partition(n, place);
        struct following f = {c, place, p ? p->high_watermark : 0};
        struct ledger *l = &c->exact->ledger[place];
        int64_t from = l->n;
        l->committed = f.below > l->committed ? f.below : l->committed;
        if (f.below > from && tiered_scan(c, n, p->log, from, follow_batch, &f) &&
            !damage_is_in(c, n, p->log))
            cluster_violation(c, "node %d cannot read its log", n->at + 1);
    }
}

bool ledger_is_decided(const struct cluster *c)
{
    for (int place = 0; place < EXACT_PLACES; place++) {
        const struct ledger *l = &c->exact->ledger[place];
        for (int i = 0; i < c->nodes; i++) {
            const struct partition *p = exact_partition(&c->node[i], place);
            if (l->open_from < l->n || (p && partition_stable_offset(p) < p->high_watermark))
                return false;
        }
    }
    return true;
}

static bool follow_quarantined(void *arg, int64_t base_offset, struct slice bytes)
{
    const struct following *f = arg;
    struct bytes scratch = {0};
    struct wire_batch b;
    struct wire_record_iter it;
    struct wire_record r;
    struct exact_value v;
    if (base_offset >= f->below || wire_batch_parse(bytes, &b, NULL))
        return false;
    if (b.attributes & (WIRE_BATCH_CONTROL | WIRE_BATCH_TRANSACTIONAL))
        return true;
    (void)wire_record_iter_open(&it, &b, 1 << 20, NULL, &scratch, NULL);
    while (wire_record_next(&it, &r, NULL) == 1) {
        ASSERT(r.value.n == sizeof v);
        memcpy(&v, r.value.p, sizeof v);
        ledger_id(f->c, f->place, v.id)->quarantined |= (uint8_t)(1U << v.variant);
    }
    bytes_free(&scratch);
    return true;
}

/* Returns false if damage hides a part of the place's quarantine. */
static bool read_quarantine(struct cluster *c, int place)
{
    int32_t index;
    char name[32];
    bool exists = false;
    (void)snprintf(name, sizeof name, "%s.quarantine", exact_topic(place, &index));
    for (struct sim_node *n = c->node; n < c->node + c->nodes; n++) {
        const struct topic_row *t = n->broker ? topic_by_name(n->broker, slice_str(name)) : NULL;
        const struct partition *p = t ? t->partition[index] : NULL;
        struct following f = {c, place, p ? p->high_watermark : 0};
        exists |= p != NULL;
        if (p && p->lead && tiered_scan(c, n, p->log, 0, follow_quarantined, &f) == 0)
            return true;
    }
    return !exists || !c->damage;
}

/* Rule 54: an acknowledged record is the one that counts for its id, or is in the quarantine. */
static void check_reused_ids(struct cluster *c)
{
    bool is_known = true;
    for (int place = EXACT_NARROW; place < EXACT_PLACES; place++)
        is_known &= read_quarantine(c, place);
    for (int place = EXACT_NARROW; place <= EXACT_WIDE && is_known; place++) {
        for (int32_t id = 0; id < EXACT_IDS_MAX; id++) {
            const struct id_fate *fate = ledger_id(c, place, id);
            if (!fate->counts)
                continue;
            const struct exact_value *v = &c->exact->ledger[fate->place].fact[fate->offset].value;
            unsigned kept = fate->quarantined | (v->txn < 0 ? 1U << v->variant : 0);
            if (fate->acked & ~kept)
                cluster_violation(
                    c, "place %d: another record with id %d was acknowledged, and is kept nowhere",
                    place, id);
        }
    }
}

void ledger_check_end(struct cluster *c)
{
    check_reused_ids(c);
    for (int place = 0; place <= EXACT_WIDE; place++)
        for (int32_t id = 0; id < EXACT_IDS_MAX; id++)
            if (ledger_id(c, place, id)->owed && !ledger_id(c, place, id)->counts)
                cluster_violation(c, "place %d: id %d was acknowledged, and is not stored", place,
                                  id);
}
