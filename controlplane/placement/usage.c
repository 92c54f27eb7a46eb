/* A report is a sequence of unsigned varints, except for the topic IDs:
 *
 *   format, cursor, partial, disk bytes, held bytes, other bytes (zigzag)
 *   for each replica: topic ID (16 bytes), partition, leads, bytes, written bytes, read bytes */
#include "placement/usage.h"

#include "base/codec.h"
#include "base/mem.h"
#include "base/minmax.h"

#include <string.h>

enum {
    USAGE_FORMAT = 1,
    USAGE_BYTES_BITS = 55, /* sizes are below this, so that sums cannot overflow */
    POLL_MS = 1000,
    POLL_MS_PER_REPLICA =
        2, /* a busy node reports less often, which bounds the controller's work */
    /* Compaction and erasure change a size without a report, so all sizes are requested again. */
    REFRESH_MS = 30 * 60 * 1000,
    PERIODS_KEPT = 128, /* older traffic counts as none */
    WINDOW_LEAST_MS = 5000,
};

static const float KEPT_PER_PERIOD = 7.0F / 8;

/* ---- The message ---- */

void usage_encode(const struct usage_report *r, struct bytes *out)
{
    bytes_add_varint(out, USAGE_FORMAT);
    bytes_add_varint(out, r->cursor);
    bytes_add_varint(out, r->is_partial);
    bytes_add_varint(out, (uint64_t)r->disk_bytes);
    bytes_add_varint(out, (uint64_t)r->held_bytes);
    bytes_add_varint(out, zigzag_encode(r->other_bytes));
    for (const struct usage_replica *x = r->replica; x < r->replica + r->replicas_n; x++) {
        bytes_add(out, x->topic.bytes, sizeof x->topic.bytes);
        bytes_add_varint(out, (uint64_t)x->partition);
        bytes_add_varint(out, x->leads);
        bytes_add_varint(out, (uint64_t)x->bytes);
        bytes_add_varint(out, (uint64_t)x->written_bytes);
        bytes_add_varint(out, (uint64_t)x->read_bytes);
    }
}

struct usage_reader {
    struct slice rest;
    bool failed;
};

static uint64_t read_number(struct usage_reader *r, int bits)
{
    uint64_t value = 0;
    size_t n = r->rest.n ? varint_get(r->rest.p, slice_end(r->rest), 10, &value) : 0;
    r->failed |= n == 0 || (bits < 64 && value >> bits);
    if (r->failed)
        return 0;
    r->rest = slice_of(r->rest.p + n, r->rest.n - n);
    return value;
}

bool usage_decode(struct slice in, struct usage_report *out)
{
    struct usage_reader r = {.rest = in};
    if (read_number(&r, 8) != USAGE_FORMAT)
        return false;
    out->cursor = read_number(&r, 64);
    out->is_partial = read_number(&r, 1);
    out->disk_bytes = (int64_t)read_number(&r, 63);
    out->held_bytes = (int64_t)read_number(&r, USAGE_BYTES_BITS);
    out->other_bytes = zigzag_decode(read_number(&r, 62));
    for (out->replicas_n = 0; r.rest.n && !r.failed; out->replicas_n++) {
        struct usage_replica *x = &out->replica[out->replicas_n];
        if (out->replicas_n == USAGE_REPLICAS_MAX || r.rest.n < sizeof x->topic.bytes)
            return false;
        memcpy(x->topic.bytes, r.rest.p, sizeof x->topic.bytes);
        r.rest = slice_of(r.rest.p + sizeof x->topic.bytes, r.rest.n - sizeof x->topic.bytes);
        x->partition = (int32_t)read_number(&r, 31);
        x->leads = read_number(&r, 1);
        x->bytes = (int64_t)read_number(&r, USAGE_BYTES_BITS);
        x->written_bytes = (int64_t)read_number(&r, USAGE_BYTES_BITS);
        x->read_bytes = (int64_t)read_number(&r, USAGE_BYTES_BITS);
    }
    return !r.failed;
}

/* ---- Traffic ---- */

static struct usage_traffic aged(struct usage_traffic t, uint32_t period)
{
    if (period - t.period > PERIODS_KEPT || t.written + t.read < 1)
        return (struct usage_traffic){.period = period};
    for (; t.period < period; t.period++) {
        t.written *= KEPT_PER_PERIOD;
        t.read *= KEPT_PER_PERIOD;
    }
    return t;
}

struct usage_clock usage_clock_at(const struct usage *u, int64_t now_ms)
{
    int64_t age_ms = max_i64(now_ms - u->start_ms, 0), periods = age_ms / u->period_ms;
    float window_ms = 0;
    for (int64_t i = 0; i < periods && i < PERIODS_KEPT; i++)
        window_ms = (window_ms + (float)u->period_ms) * KEPT_PER_PERIOD;
    window_ms += (float)(age_ms % u->period_ms);
    return (struct usage_clock){(uint32_t)periods,
                                1000 / (window_ms > WINDOW_LEAST_MS ? window_ms : WINDOW_LEAST_MS)};
}

struct usage_traffic usage_rates(struct usage_traffic t, struct usage_clock clock)
{
    t = aged(t, clock.period);
    t.written *= clock.per_second;
    t.read *= clock.per_second;
    return t;
}

static void add_traffic(struct usage_traffic *t, const struct usage_replica *x, uint32_t period)
{
    *t = aged(*t, period);
    t->written += (float)x->written_bytes;
    t->read += (float)x->read_bytes;
}

/* ---- The table ---- */

struct usage_topic {
    struct topic_id id;
    struct usage_topic *next_gone; /* within usage_sweep */
    int32_t partitions_n;
    struct usage_partition partition[];
};

static struct slice topic_key(const struct topic_id *id)
{
    return slice_of(id->bytes, sizeof id->bytes);
}

void usage_open(struct usage *u, int64_t period_ms, uint64_t seed, int64_t now_ms)
{
    *u = (struct usage){.start_ms = now_ms, .period_ms = period_ms};
    map_init(&u->topics, seed);
}

void usage_close(struct usage *u)
{
    for (struct map_iter it = {0}; map_next(&u->topics, &it);)
        mem_free(it.value);
    map_free(&u->topics);
}

struct usage_partition *usage_partitions(struct usage *u, const struct view_topic *t)
{
    struct usage_topic *row = map_get(&u->topics, topic_key(&t->id));
    if (row && row->partitions_n >= t->partitions_n)
        return row->partition;
    size_t had = row ? (size_t)row->partitions_n : 0, n = (size_t)t->partitions_n;
    row = mem_realloc(row, sizeof *row + n * sizeof *row->partition);
    memset(row->partition + had, 0, (n - had) * sizeof *row->partition);
    row->id = t->id;
    row->partitions_n = t->partitions_n;
    map_put(&u->topics, topic_key(&t->id), row);
    return row->partition;
}

const struct usage_partition *usage_find(const struct usage *u, const struct view_topic *t,
                                         int32_t partition)
{
    const struct usage_topic *row = map_get(&u->topics, topic_key(&t->id));
    return row && partition < row->partitions_n ? &row->partition[partition] : NULL;
}

void usage_sweep(struct usage *u, const struct view *v)
{
    struct usage_topic *gone = NULL;
    if (u->topics.n <= v->topics_all_n)
        return;
    for (struct map_iter it = {0}; map_next(&u->topics, &it);) {
        struct usage_topic *row = it.value;
        const struct view_topic *t = view_topic_by_id(v, &row->id);
        if (t && !t->deleted)
            continue;
        row->next_gone = gone;
        gone = row;
    }
    while (gone) {
        struct usage_topic *row = gone;
        gone = row->next_gone;
        mem_free(map_remove(&u->topics, topic_key(&row->id)));
    }
}

static size_t node_position(const struct usage *u, int32_t node)
{
    size_t i = 0;
    while (i < u->nodes_n && u->node[i].id != node)
        i++;
    return i;
}

const struct usage_node *usage_node_of(const struct usage *u, int32_t node)
{
    size_t at = node_position(u, node);
    return at < u->nodes_n ? &u->node[at] : NULL;
}

static void take_copy(struct usage_partition *p, int64_t bytes, int64_t now_ms)
{
    p->copied_bytes = bytes;
    if (p->sampled_ms || !p->is_known)
        return;
    p->sampled_ms = now_ms;
    p->sampled_left_bytes = p->bytes - bytes;
}

void usage_take(struct usage *u, const struct view *v, int32_t node, const struct usage_report *r,
                int64_t now_ms)
{
    size_t at = node_position(u, node);
    if (at == LAYOUT_NODES_MAX || !view_node_by_id(v, node))
        return;
    struct usage_node *n = &u->node[at];
    uint32_t period = usage_clock_at(u, now_ms).period;
    if (at == u->nodes_n)
        u->node[u->nodes_n++] = (struct usage_node){.id = node};
    n->cursor = r->cursor;
    if (n->is_complete && now_ms >= n->refresh_ms)
        n->cursor = USAGE_CURSOR_REFRESH;
    if (!n->is_complete || now_ms >= n->refresh_ms)
        n->refresh_ms = now_ms + REFRESH_MS;
    n->is_complete |= !r->is_partial;
    n->due_ms = now_ms;
    if (!r->is_partial)
        n->due_ms += max_i64(POLL_MS, (int64_t)r->replicas_n * POLL_MS_PER_REPLICA);
    n->disk_bytes = r->disk_bytes;
    n->held_bytes = r->held_bytes;
    n->other_bytes = r->other_bytes;
    for (const struct usage_replica *x = r->replica; x < r->replica + r->replicas_n; x++) {
        const struct view_topic *t = view_topic_by_id(v, &x->topic);
        if (!t || x->partition >= t->partitions_n)
            continue;
        struct usage_partition *p = &usage_partitions(u, t)[x->partition];
        if (!x->leads) {
            take_copy(p, x->bytes, now_ms);
            continue;
        }
        p->bytes = x->bytes;
        p->is_known = true;
        add_traffic(&p->traffic, x, period);
        add_traffic(&n->traffic, x, period);
    }
}
