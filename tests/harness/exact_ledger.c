/* What is committed, read from the replicas' logs after each of their steps by code that shares
 * nothing with the broker's memories. Rule 54: no id counts twice, and none that was acknowledged
 * is missing. */
#include "harness/exact.h"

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
    if (id->counts) /* 54; 19 where the topic has no rules: there each record has an id of its own
                     */
        cluster_violation(c, "place %d: id %d is stored at %lld, and was at %lld", place,
                          f->value.id, (long long)offset, (long long)id->offset);
    f->state = FACT_COUNTS;
    id->counts = true;
    id->offset = offset;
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
        f->producer_id = b->producer_id;
        ledger_id(c, place, f->value.id)->logged = true;
        fact_counts(c, place, offset);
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
    follow_records(f->c, f->place, &b);
    return !f->c->result->violated;
}

void ledger_follow(struct cluster *c, struct sim_node *n)
{
    for (int place = 0; place < EXACT_PLACES; place++) {
        const struct partition *p = exact_partition(n, place);
        struct following f = {c, place, p ? p->high_watermark : 0};
        int64_t from = c->exact->ledger[place].n;
        if (f.below > from && plog_scan(n->broker->store, p->log, from, follow_batch, &f, NULL))
            cluster_violation(c, "node %d cannot read its log", n->at + 1);
    }
}

void ledger_check_end(struct cluster *c)
{
    for (int place = 0; place <= EXACT_WIDE; place++)
        for (int32_t id = 0; id < EXACT_IDS_MAX; id++)
            if (ledger_id(c, place, id)->owed && !ledger_id(c, place, id)->counts)
                cluster_violation(c, "place %d: id %d was acknowledged, and is not stored", place,
                                  id);
}
