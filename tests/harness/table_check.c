/* What must hold for each replica of the compacted topic, beside all that was ever committed. */
#include "harness/damage.h"
#include "harness/table.h"

#include "broker/partitions/transactions/stable.h"
#include "log/clean.h"

enum { LOOK_US = 300000, CLOCKS_APART_MS = 200 /* node_steady_ms */ };

struct partition *table_partition(const struct sim_node *n)
{
    struct topic_row *t = n->broker ? topic_by_name(n->broker, SLICE_LIT(TABLE_TOPIC)) : NULL;
    return t ? t->partition[0] : NULL;
}

/* ---- walking over records ---- */

struct walk {
    struct cluster *c;
    int64_t below, next;
    void (*record)(struct walk *w, int64_t offset, const struct table_fact *f);
    /* Of a look at one replica: */
    enum { ABSENT, PLAIN, FLAGGED } * there;
    int64_t sequence[TABLE_WRITERS]; /* behind the last one that headers tell */
};

static struct table_fact fact_of(const struct wire_batch *b, const struct wire_record *r)
{
    struct slice value = SLICE_NULL;
    bool marker = b->attributes & WIRE_BATCH_CONTROL;
    bool open = !marker && (b->attributes & WIRE_BATCH_TRANSACTIONAL);
    struct table_fact f = {.kind = marker       ? TABLE_MARKER
                                   : r->value.p ? TABLE_VALUE
                                                : TABLE_TOMBSTONE,
                           .fate = open ? TABLE_OPEN : TABLE_COUNTS,
                           .producer_id = b->producer_id,
                           .sequence = b->base_sequence + r->offset_delta,
                           .marker = -1,
                           .time_ms = wire_record_timestamp(b, r)};
    memcpy(&f.key, r->key.p, sizeof f.key); /* of a marker: 0 aborts */
    if (!marker && wire_record_header_find(r, "v", &value))
        memcpy(&f.value, value.p, sizeof f.value);
    return f;
}

static bool walk_batch(void *arg, int64_t base_offset, struct slice bytes)
{
    struct walk *w = arg;
    struct wire_batch b;
    struct bytes scratch = {0};
    struct slice plain;
    struct wire_record_iter it;
    struct wire_record r;
    if (base_offset >= w->below)
        return false;
    int more = wire_batch_parse(bytes, &b, NULL) || wire_batch_check(&b, NULL) ||
                       wire_batch_records(&b, 1 << 20, NULL, &scratch, &plain, NULL)
                   ? -1
                   : 1;
    if (more == 1)
        wire_record_iter_init(&it, plain, &b, false);
    while (more == 1 && (more = wire_record_next(&it, &r, NULL)) == 1) {
        struct table_fact f = fact_of(&b, &r);
        if (wire_record_offset(&b, &r) < w->below)
            w->record(w, wire_record_offset(&b, &r), &f);
    }
    bytes_free(&scratch);
    if (more) {
        cluster_violation(w->c, "the batch at %lld cannot be read", (long long)base_offset);
        return false;
    }
    for (int i = 0; i < TABLE_WRITERS; i++)
        if (b.producer_id == w->c->table->writer[i].producer_id)
            w->sequence[i] = b.base_sequence + wire_batch_offsets(&b);
    w->next = wire_batch_last_offset(&b) + 1;
    return true;
}

static void walk_log(struct walk *w, const struct sim_node *n, int64_t from)
{
    struct err err = {0};
    if (plog_scan(n->broker->store, table_partition(n)->log, from, walk_batch, w, &err) &&
        !damage_is_in(w->c, n, table_partition(n)->log))
        cluster_violation(w->c, "node %d cannot read its log: %s", n->at + 1, err.msg);
}

/* ---- what is committed ---- */

static void learn(struct walk *w, int64_t offset, const struct table_fact *f)
{
    struct table *t = w->c->table;
    if (offset < t->n)
        return;
    while (t->n <= offset) {
        MEM_ROOM(t->fact, t->n, t->cap, 256);
        t->fact[t->n++] = (struct table_fact){.producer_id = -1, .marker = -1};
    }
    t->fact[offset] = *f;
    t->fact[offset].seen_us = w->c->now_us;
    for (int64_t at = offset - 1; at >= 0; at--) {
        struct table_fact *before = &t->fact[at];
        if (before->producer_id != f->producer_id)
            continue;
        if (f->kind != TABLE_MARKER && before->value >= f->value)
            cluster_violation(w->c, "value %d is stored twice, or out of order", f->value);
        if (f->kind != TABLE_MARKER || before->fate != TABLE_OPEN)
            break;
        before->fate = f->key ? TABLE_COUNTS : TABLE_ABORTED;
        before->marker = offset;
    }
}

static void compare(struct walk *w, int64_t offset, const struct table_fact *f)
{
    const struct table *t = w->c->table;
    const struct table_fact *was = offset < t->n ? &t->fact[offset] : NULL;
    if (!was || was->kind != f->kind || was->key != f->key || was->value != f->value ||
        was->time_ms != f->time_ms)
        cluster_violation(w->c, "offset %lld is not what was committed there", (long long)offset);
    else if (was->fate != TABLE_COUNTS && f->fate != TABLE_OPEN)
        cluster_violation(w->c, "offset %lld looks committed, and is not", (long long)offset);
    else if (w->there)
        w->there[offset] = f->fate == TABLE_OPEN ? FLAGGED : PLAIN;
}

int64_t table_check_read(struct cluster *c, struct slice batches)
{
    struct walk w = {.c = c, .below = INT64_MAX, .next = -1, .record = compare};
    struct wire_batch b;
    while (batches.n > 0 && wire_batch_parse(batches, &b, NULL) == 0 &&
           walk_batch(&w, b.base_offset, b.bytes)) {
        c->result->read += (uint64_t)b.records_count;
        batches = slice_of(batches.p + b.bytes.n, batches.n - b.bytes.n);
    }
    return w.next;
}

/* ---- one replica ---- */

static bool is_over(const struct cluster *c, int64_t offset)
{
    const struct table *t = c->table;
    return t->fact[offset].kind != TABLE_VALUE && offset < t->purged &&
           (c->now_us - t->fact[offset].seen_us) / 1000 + CLOCKS_APART_MS >= t->retention_ms;
}

/* Backwards, so that the newest record of each key is known. Returns how many could still go. */
static int64_t judge(struct walk *w, int node)
{
    struct cluster *c = w->c;
    const struct table *t = c->table;
    const struct partition *p = table_partition(&c->node[node - 1]);
    int64_t newest[TABLE_KEYS] = {0}, left = 0;
    for (int64_t at = t->n - 1; at >= 0; at--) {
        const struct table_fact *f = &t->fact[at];
        bool keyed = f->kind == TABLE_VALUE || f->kind == TABLE_TOMBSTONE;
        int64_t by = keyed ? newest[f->key] : 0;
        if (keyed && !by && f->fate == TABLE_COUNTS)
            newest[f->key] = at;
        if (at >= w->below || f->kind == TABLE_NOTHING)
            continue;
        bool young =
            t->retention_ms && c->now_us / 1000 + CLOCKS_APART_MS - f->time_ms < TABLE_MIN_LAG_MS;
        bool may_go =
            f->fate != TABLE_OPEN && !young && (by || f->fate == TABLE_ABORTED || is_over(c, at));
        if (!w->there[at] && !may_go) /* 61 */
            cluster_violation(c, "node %d has lost offset %lld", node, (long long)at);
        if (w->there[at] && f->fate == TABLE_COUNTS && by && by < w->below &&
            !w->there[by]) /* 62 */
            cluster_violation(c, "node %d brings offset %lld back: it lacks the tombstone at %lld",
                              node, (long long)at, (long long)by);
        if (w->there[at] == FLAGGED && f->marker >= 0 && f->marker < w->below &&
            (!w->there[f->marker] ||
             partition_is_aborted(p, f->producer_id, at) != (f->fate == TABLE_ABORTED)))
            cluster_violation(c, "node %d does not know how the transaction at %lld has ended",
                              node, (long long)at);
        left += w->there[at] && (by || f->fate != TABLE_COUNTS ||
                                 (f->kind == TABLE_TOMBSTONE && t->retention_ms < TABLE_LONG_MS));
    }
    return left;
}

/* A new replica must learn from this one where each producer stands. */
static void judge_sequences(const struct walk *w, int node)
{
    const struct table *t = w->c->table;
    for (int i = 0; i < TABLE_WRITERS; i++) {
        int64_t at = t->n - 1;
        while (at >= 0 && t->fact[at].producer_id != t->writer[i].producer_id)
            at--;
        if (at >= 0 && w->sequence[i] != t->fact[at].sequence + 1)
            cluster_violation(w->c, "node %d has lost the last sequence of producer %d", node, i);
    }
}

static int64_t committed_end(const struct partition *p)
{
    int64_t stable = cluster_stable_offset(p->log);
    return p->high_watermark < stable ? p->high_watermark : stable;
}

static int64_t look(struct cluster *c, struct sim_node *n)
{
    struct walk w = {.c = c, .below = committed_end(table_partition(n)), .record = compare};
    w.there = mem_zalloc((size_t)c->table->n + 1, sizeof *w.there);
    walk_log(&w, n, 0);
    int64_t left = judge(&w, n->at + 1);
    if (w.below == c->table->n)
        judge_sequences(&w, n->at + 1);
    mem_free(w.there);
    return left;
}

void table_check_ack(struct cluster *c, int64_t offset, int32_t value)
{
    struct table *t = c->table;
    if (offset >= t->n && c->damage) {
        MEM_ROOM(t->owed, t->owed_n, t->owed_cap, 8);
        t->owed[t->owed_n++] = (struct table_ack){offset, value};
    } else if (offset >= t->n || t->fact[offset].value != value) {
        cluster_violation(c, "offset %lld was acknowledged for another record", (long long)offset);
    }
}

static void check_owed(struct cluster *c)
{
    struct table *t = c->table;
    for (size_t i = t->owed_n; i--;) {
        if (t->owed[i].offset >= t->n)
            continue;
        table_check_ack(c, t->owed[i].offset, t->owed[i].value);
        t->owed[i] = t->owed[--t->owed_n];
    }
}

void table_follow(struct cluster *c, struct sim_node *n)
{
    struct table *t = c->table;
    const struct partition *p = table_partition(n);
    if (!p)
        return;
    struct walk w = {.c = c, .below = committed_end(p), .record = learn};
    int64_t cleaned = plog_cleaned_offset(p->log), purged = plog_purged_offset(p->log);
    if (w.below > t->n)
        walk_log(&w, n, t->n);
    check_owed(c);
    if (cleaned > t->n) /* 61 */
        cluster_violation(c, "node %d has compacted what is not committed", n->at + 1);
    t->purged = purged > t->purged ? purged : t->purged;
    __typeof__(*t->looked) *last = &t->looked[n->at];
    if (damage_is_in(c, n, p->log))
        return;
    if (last->life == n->life && last->cleaned == cleaned && last->purged == purged &&
        c->now_us < last->again_us)
        return;
    c->result->compactions += last->life == n->life && cleaned > last->cleaned;
    c->result->recopies += last->life == n->life && cleaned < last->cleaned;
    *last = (__typeof__(*last)){n->life, cleaned, purged, c->now_us + LOOK_US};
    look(c, n);
}

const char *table_left_over(struct cluster *c, struct sim_node *n)
{
    const struct partition *p = table_partition(n);
    if (p && (committed_end(p) != plog_end_offset(p->log) || committed_end(p) < c->table->n ||
              c->table->owed_n))
        return "a replica lacks records";
    if (p && partition_stable_offset(p) < c->table->n)
        return "a replica takes a transaction for open";
    return p && look(c, n) ? "a replica keeps what compaction should have taken" : NULL;
}
