/* Facts of the brokers for guards: those of every live node, merged. What the leader of a partition
 * says of it counts; of a partition whose leader did not answer, the largest numbers. */
#include "control/internal.h"

#include "base/codec.h"
#include "base/mem.h"
#include "base/minmax.h"

#include <stdlib.h>

enum {
    PARTITION_BYTES = 4 + 8 * 5,
    GATHER_MS = 1000, /* for the nodes' facts */
    WAITERS_MAX = 64, /* questions for this node's facts */
};

/* Who waits for this node's facts: the core, for a decision, or other nodes. */
struct waiter {
    struct waiter *next;
    struct link_answer *to; /* NULL: own gathering */
};

struct part {
    struct report_partition p;
    bool by_leader;
};

struct gathering {
    struct waiter *waiter;
    size_t waiters;
    bool asked; /* the data thread was asked and has not answered */

    bool open;   /* for the core */
    uint64_t id; /* which asked with it */
    uint32_t round;
    size_t missing;
    int64_t until_ms;
    struct arena arena;
    struct part *part;
    size_t n, cap;
    int64_t made_at_ms;
};

struct round {
    struct control *control;
    uint32_t round;
    int32_t node;
};

static struct gathering *gathering_of(struct control *c)
{
    if (!c->gathering)
        c->gathering = MEM_NEW(struct gathering);
    return c->gathering;
}

static void free_copy(struct report_copy *r)
{
    arena_free(&r->arena);
    mem_free(r);
}

/* ---- On the wire ---- */

/* A partition that uses tiered storage is followed by a second record with this name, which no
 * topic can have. */
#define TIER_RECORD "/tier"
/* Likewise, after that one, for has_stale_watermark. */
#define STALE_RECORD "/stale"

static void encode_one(const struct report_partition *p, struct bytes *out)
{
    bytes_add_be16(out, (uint16_t)p->topic.n);
    bytes_add_slice(out, p->topic);
    bytes_add_be32(out, (uint32_t)p->partition);
    bytes_add_be64(out, (uint64_t)p->log_start_offset);
    bytes_add_be64(out, (uint64_t)p->high_watermark);
    bytes_add_be64(out, (uint64_t)p->log_end_offset);
    bytes_add_be64(out, (uint64_t)p->size_bytes);
    bytes_add_be64(out, (uint64_t)p->max_timestamp_ms);
}

static void encode(const struct report *r, struct bytes *out)
{
    bytes_add_be64(out, (uint64_t)r->made_at_ms);
    for (size_t i = 0; i < r->partitions_n; i++) {
        const struct report_partition *p = &r->partition[i];
        if (out->n + p->topic.n + sizeof TIER_RECORD + sizeof STALE_RECORD +
                3 * (2 + PARTITION_BYTES) >
            LINK_MESSAGE_MAX)
            return; /* hundreds of thousands of partitions: the rest is not known */
        encode_one(p, out);
        if (p->local_start_offset > p->log_start_offset || p->unuploaded_bytes)
            encode_one(&(struct report_partition){.topic = SLICE_LIT(TIER_RECORD),
                                                  .log_start_offset = p->local_start_offset,
                                                  .size_bytes = p->unuploaded_bytes},
                       out);
        if (p->has_stale_watermark)
            encode_one(&(struct report_partition){.topic = SLICE_LIT(STALE_RECORD)}, out);
    }
}

static bool decode_one(struct slice *in, struct report_partition *p)
{
    if (in->n < 2 || in->n < 2u + be16_get(in->p) + PARTITION_BYTES)
        return false;
    size_t n = be16_get(in->p);
    const uint8_t *at = in->p + 2 + n;
    *p = (struct report_partition){.topic = slice_of(in->p + 2, n),
                                   .partition = (int32_t)be32_get(at),
                                   .log_start_offset = (int64_t)be64_get(at + 4),
                                   .high_watermark = (int64_t)be64_get(at + 12),
                                   .log_end_offset = (int64_t)be64_get(at + 20),
                                   .size_bytes = (int64_t)be64_get(at + 28),
                                   .max_timestamp_ms = (int64_t)be64_get(at + 36)};
    *in = slice_of(at + PARTITION_BYTES, in->n - 2 - n - PARTITION_BYTES);
    return true;
}

static bool decode_partition(struct slice *in, struct report_partition *p)
{
    struct report_partition next;
    if (!decode_one(in, p))
        return false;
    struct slice rest = *in;
    p->local_start_offset = p->log_start_offset;
    if (decode_one(&rest, &next) && slice_eq_str(next.topic, TIER_RECORD)) {
        p->local_start_offset = next.log_start_offset;
        p->unuploaded_bytes = next.size_bytes;
        *in = rest;
    }
    rest = *in;
    p->has_stale_watermark = decode_one(&rest, &next) && slice_eq_str(next.topic, STALE_RECORD);
    if (p->has_stale_watermark)
        *in = rest;
    return true;
}

/* ---- Merging ---- */

static bool leads(const struct control *c, const struct report_partition *p, int32_t node)
{
    const struct view_topic *t = view_topic_by_name(member_view(c->member), p->topic);
    return t && p->partition >= 0 && p->partition < t->partitions_n &&
           t->partition[p->partition].leader == node;
}

static void add(struct control *c, int32_t node, const struct report_partition *p)
{
    struct gathering *g = c->gathering;
    MEM_ROOM(g->part, g->n, g->cap, 64);
    g->part[g->n] = (struct part){*p, leads(c, p, node)};
    g->part[g->n].p.leads = g->part[g->n].by_leader;
    g->part[g->n++].p.topic = arena_copy(&g->arena, p->topic);
}

static int by_name(const void *a, const void *b)
{
    const struct part *x = a, *y = b;
    int order = slice_cmp(x->p.topic, y->p.topic);
    if (!order)
        order = (x->p.partition > y->p.partition) - (x->p.partition < y->p.partition);
    return order ? order : y->by_leader - x->by_leader; /* the leader's first */
}

static void fold(struct part *into, const struct report_partition *p)
{
    struct report_partition *q = &into->p;
    if (into->by_leader)
        return;
    q->log_start_offset = max_i64(q->log_start_offset, p->log_start_offset);
    q->high_watermark = max_i64(q->high_watermark, p->high_watermark);
    q->log_end_offset = max_i64(q->log_end_offset, p->log_end_offset);
    q->size_bytes = max_i64(q->size_bytes, p->size_bytes);
    q->local_start_offset = max_i64(q->local_start_offset, p->local_start_offset);
    q->unuploaded_bytes = max_i64(q->unuploaded_bytes, p->unuploaded_bytes);
    q->max_timestamp_ms = max_i64(q->max_timestamp_ms, p->max_timestamp_ms);
}

static size_t merge(struct gathering *g)
{
    size_t n = 0;
    if (g->n)
        qsort(g->part, g->n, sizeof *g->part, by_name);
    for (size_t i = 0; i < g->n; i++) {
        const struct report_partition *p = &g->part[i].p;
        struct part *last = n ? &g->part[n - 1] : NULL;
        if (last && last->p.partition == p->partition && slice_eq(last->p.topic, p->topic))
            fold(last, p);
        else
            g->part[n++] = g->part[i];
    }
    return n;
}

static void oldest(struct gathering *g, int64_t made_at_ms)
{
    if (!g->made_at_ms || made_at_ms < g->made_at_ms)
        g->made_at_ms = made_at_ms;
}

static void clear(struct gathering *g)
{
    mem_free(g->part);
    g->part = NULL;
    g->n = g->cap = 0;
}

/* All that will come is there: the core decides over it. */
static void finish(struct control *c)
{
    struct gathering *g = c->gathering;
    struct report r = {.made_at_ms = g->made_at_ms, .partitions_n = merge(g)};
    g->open = false;
    r.partition = arena_alloc(&g->arena, (r.partitions_n + 1) * sizeof *r.partition);
    for (size_t i = 0; i < r.partitions_n; i++)
        r.partition[i] = g->part[i].p;
    clear(g);
    control_step(c, &(struct member_event){.kind = MEMBER_ON_REPORT, .id = g->id, .report = &r});
    arena_free(&g->arena);
}

static void came(struct control *c)
{
    struct gathering *g = c->gathering;
    if (g->open && --g->missing == 0)
        finish(c);
}

/* ---- Asking ---- */

static void on_remote(void *arg, enum err_code code, struct slice body)
{
    struct round *r = arg;
    struct control *c = r->control;
    struct gathering *g = c->gathering;
    struct report_partition p;
    bool wanted = g && g->open && g->round == r->round && !c->stopping;
    if (wanted && code == ERR_OK && body.n >= 8) {
        oldest(g, (int64_t)be64_get(body.p));
        struct slice rest = slice_of(body.p + 8, body.n - 8);
        while (decode_partition(&rest, &p))
            add(c, r->node, &p);
    }
    if (wanted)
        came(c);
    mem_free(r);
}

static void ask_own_facts(struct control *c, struct link_answer *to)
{
    struct gathering *g = gathering_of(c);
    struct waiter *w = MEM_NEW(struct waiter);
    *w = (struct waiter){g->waiter, to};
    g->waiter = w;
    g->waiters++;
    if (!g->asked)
        c->config.hooks.want_report(c->config.hooks.arg);
    g->asked = true;
}

void report_want(struct control *c, uint64_t id)
{
    const struct view *view = member_view(c->member);
    struct gathering *g = gathering_of(c);
    if (g->open) {
        arena_free(&g->arena);
        clear(g);
    }
    g->open = true;
    g->id = id;
    g->round++;
    g->missing = 1;
    g->made_at_ms = 0;
    g->until_ms = thread_boot_ms() + GATHER_MS;
    arena_init(&g->arena, 0);
    for (size_t i = 0; c->link && i < view->nodes_n; i++) {
        const struct view_node *n = &view->node[i];
        if (n->id == control_self(c) || n->fenced || view_node_is_gone(n))
            continue;
        struct round *r = MEM_NEW(struct round);
        *r = (struct round){c, g->round, n->id};
        g->missing++;
        link_call(c->link, n->id, LINK_BULK, LINK_REPORT, SLICE_NULL, GATHER_MS, on_remote, r);
    }
    ask_own_facts(c, NULL);
}

void report_asked(struct control *c, struct link_answer *to)
{
    if (!c->data_runs || (c->gathering && c->gathering->waiters >= WAITERS_MAX))
        link_answer(c->link, to, ERR_UNAVAILABLE, SLICE_LIT("no status is available yet"));
    else
        ask_own_facts(c, to);
}

void report_ready(struct control *c, struct report_copy *r)
{
    struct gathering *g = c->gathering;
    bool own = false;
    if (!g) {
        free_copy(r);
        return;
    }
    /* The data thread may not know yet that it leads. */
    for (size_t i = 0; i < r->report.partitions_n; i++) {
        struct report_partition *p = &r->report.partition[i];
        p->has_stale_watermark |= !p->leads && leads(c, p, control_self(c));
    }
    struct bytes body = {0};
    encode(&r->report, &body);
    for (struct waiter *w; (w = g->waiter);) {
        g->waiter = w->next;
        own |= !w->to;
        if (w->to && c->link)
            link_answer(c->link, w->to, ERR_OK, bytes_slice(&body));
        mem_free(w);
    }
    g->waiters = 0;
    g->asked = false;
    bytes_free(&body);
    own = own && g->open && !c->stopping;
    for (size_t i = 0; own && i < r->report.partitions_n; i++)
        add(c, control_self(c), &r->report.partition[i]);
    if (own)
        oldest(g, r->report.made_at_ms);
    free_copy(r);
    if (own)
        came(c);
}

void report_tick(struct control *c, int64_t now_ms)
{
    struct gathering *g = c->gathering;
    if (g && g->open && now_ms >= g->until_ms)
        finish(c); /* who has not answered is left out; the age tells */
}

void report_free(struct control *c)
{
    struct gathering *g = c->gathering;
    if (!g)
        return;
    for (struct waiter *w; (w = g->waiter);) {
        g->waiter = w->next;
        mem_free(w); /* the link frees the calls */
    }
    if (g->open)
        arena_free(&g->arena);
    clear(g);
    mem_free(g);
    c->gathering = NULL;
}
