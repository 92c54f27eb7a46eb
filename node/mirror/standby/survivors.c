/* The whole transactions survive, except those that depend on one that does not. The parts and the
 * reads are the vertices of a graph, and leaving out spreads along its edges. */
#include "mirror/standby/survivors.h"

#include "base/minmax.h"

#include <stdlib.h>

struct vertex {
    const struct checkpoint_item *item;
    bool is_read, is_left_out;
    bool is_swept;                        /* it and all later reads of its partition are left out */
    struct vertex *earlier, *later;       /* of the same producer, by number */
    struct vertex *next_commit, *pending; /* the next read with its key; the next one to spread */
};

struct graph {
    struct vertex *vertex;
    size_t n;
    struct vertex **read; /* by partition and offset */
    size_t reads_n;
    struct vertex *pending;
};

static int order_of(int64_t a, int64_t b)
{
    return (a > b) - (a < b);
}

static int by_producer_and_number(const void *left, const void *right)
{
    const struct checkpoint_item *a = (*(struct vertex *const *)left)->item;
    const struct checkpoint_item *b = (*(struct vertex *const *)right)->item;
    int order = order_of(a->producer_id, b->producer_id);
    return order ? order : order_of(a->number, b->number);
}

static int by_key_and_age(const void *left, const void *right)
{
    const struct checkpoint_item *a = (*(struct vertex *const *)left)->item;
    const struct checkpoint_item *b = (*(struct vertex *const *)right)->item;
    return a->key != b->key ? (a->key < b->key ? -1 : 1) : order_of(a - b, 0);
}

static int compare_positions(const struct checkpoint_item *a, const struct checkpoint_item *b)
{
    int order = checkpoint_compare_places(&a->at, &b->at);
    return order ? order : order_of(a->offset, b->offset);
}

static int by_position(const void *left, const void *right)
{
    return compare_positions((*(struct vertex *const *)left)->item,
                             (*(struct vertex *const *)right)->item);
}

static struct graph graph_of(const struct checkpoint_report *all, struct arena *a)
{
    struct graph g = {.n = all->parts_n + all->reads_n, .reads_n = all->reads_n};
    struct vertex **sorted = arena_zalloc(a, g.n + 1, sizeof(struct vertex *));
    g.vertex = arena_zalloc(a, g.n + 1, sizeof *g.vertex);
    g.read = arena_zalloc(a, g.reads_n + 1, sizeof(struct vertex *));
    for (size_t i = 0; i < g.n; i++) {
        struct vertex *v = sorted[i] = &g.vertex[i];
        v->is_read = i < g.reads_n;
        v->item = v->is_read ? &all->read[i] : &all->part[i - g.reads_n];
        if (v->is_read)
            g.read[i] = v;
    }
    qsort(sorted, g.n, sizeof(struct vertex *), by_producer_and_number);
    for (size_t i = 1; i < g.n; i++) {
        if (sorted[i - 1]->item->producer_id != sorted[i]->item->producer_id)
            continue;
        sorted[i - 1]->later = sorted[i];
        sorted[i]->earlier = sorted[i - 1];
    }
    qsort(g.read, g.reads_n, sizeof(struct vertex *), by_key_and_age);
    for (size_t i = 1; i < g.reads_n; i++)
        if (g.read[i - 1]->item->key == g.read[i]->item->key)
            g.read[i - 1]->next_commit = g.read[i];
    qsort(g.read, g.reads_n, sizeof(struct vertex *), by_position);
    return g;
}

static void graph_leave_out(struct graph *g, struct vertex *v)
{
    if (!v || v->is_left_out)
        return;
    v->is_left_out = true;
    v->pending = g->pending;
    g->pending = v;
}

/* A transaction that commits an offset beyond the part's first record has read that record. */
static void leave_out_readers(struct graph *g, const struct checkpoint_item *part)
{
    size_t low = 0, high = g->reads_n;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (compare_positions(g->read[middle]->item, part) <= 0)
            low = middle + 1;
        else
            high = middle;
    }
    for (; low < g->reads_n && !g->read[low]->is_swept &&
           checkpoint_compare_places(&g->read[low]->item->at, &part->at) == 0;
         low++) {
        g->read[low]->is_swept = true;
        graph_leave_out(g, g->read[low]);
    }
}

/* Each vertex is pending at most once. */
static void graph_spread(struct graph *g)
{
    while (g->pending) {
        struct vertex *v = g->pending;
        g->pending = v->pending;
        graph_leave_out(g, v->later);
        if (v->earlier && v->earlier->item->number == v->item->number)
            graph_leave_out(g, v->earlier);
        if (v->is_read)
            graph_leave_out(g, v->next_commit);
        else
            leave_out_readers(g, v->item);
    }
}

/* A producer that the checkpoint lacks gets an item if one of its commits is left out. */
static void choose_survivors(const struct site_checkpoint *c, const struct checkpoint_report *all,
                             struct arena *a, struct site_checkpoint *out)
{
    struct graph g = graph_of(all, a);
    struct checkpoint_producer *list = arena_zalloc(a, c->producers_n + g.n + 1, sizeof *list);
    size_t n = 0;
    for (; n < c->producers_n; n++)
        list[n] = c->producer[n];
    for (size_t i = 0; i < g.n; i++) {
        const struct checkpoint_item *item = g.vertex[i].item;
        if (checkpoint_keeps(c, item->producer_id, item->number))
            continue;
        graph_leave_out(&g, &g.vertex[i]);
        list[n++].id = item->producer_id;
    }
    graph_spread(&g);
    n = checkpoint_merge_producers(list, n);
    for (size_t i = 0; i < g.n; i++) {
        const struct checkpoint_item *item = g.vertex[i].item;
        const struct checkpoint_producer *p = checkpoint_find_producer(list, n, item->producer_id);
        if (g.vertex[i].is_left_out && p)
            list[p - list].whole = max_i64(p->visible, min_i64(p->whole, item->number));
    }
    out->producer = list;
    out->producers_n = n;
}

/* A rewrite can bring a standby offsets without the markers of the transactions that
 * have committed them. Leaving out any commit could then make an application skip its input. */
static void keep_all_commits(const struct checkpoint_report *all, struct site_checkpoint *out)
{
    out->producer = all->producer;
    out->producers_n = all->producers_n;
}

/* ---- Commits that lack markers ---- */

static int by_place_and_producer(const void *left, const void *right)
{
    const struct checkpoint_item *a = left, *b = right;
    int order = checkpoint_compare_places(&a->at, &b->at);
    return order ? order : order_of(a->producer_id, b->producer_id);
}

/* A commit that has no marker anywhere is aborted everywhere. */
static bool ending_survives(const struct site_checkpoint *decided,
                            const struct checkpoint_report *all, const struct checkpoint_item *e)
{
    const struct checkpoint_producer *p =
        checkpoint_find_producer(decided->producer, decided->producers_n, e->producer_id);
    if (!p)
        p = checkpoint_find_producer(all->producer, all->producers_n, e->producer_id);
    return p && e->number < p->whole;
}

static void choose_endings(const struct site_checkpoint *c, const struct checkpoint_report *all,
                           bool lists_all, struct arena *a, struct site_checkpoint *out)
{
    struct checkpoint_item *open = arena_zalloc(a, all->opens_n + 1, sizeof *open);
    struct checkpoint_item *list = arena_zalloc(a, c->endings_n + all->endings_n + 1, sizeof *list);
    size_t n = 0;
    for (size_t i = 0; i < all->opens_n; i++)
        open[i] = all->open[i];
    qsort(open, all->opens_n, sizeof *open, by_place_and_producer);
    for (; n < c->endings_n; n++)
        list[n] = c->ending[n];
    for (size_t i = 0; i < all->endings_n; i++) {
        const struct checkpoint_item *e = &all->ending[i];
        bool is_open = bsearch(e, open, all->opens_n, sizeof *open, by_place_and_producer) != NULL;
        if (e->producer_id != CHECKPOINT_LOG_START && (is_open || !lists_all) &&
            ending_survives(out, all, e))
            list[n++] = *e;
    }
    for (size_t i = 0; i < all->endings_n; i++) /* last, because a long list is cut off */
        if (all->ending[i].producer_id == CHECKPOINT_LOG_START)
            list[n++] = all->ending[i];
    out->ending = list;
    out->endings_n = n;
}

static void list_affected(const struct checkpoint_report *all, struct arena *a,
                          struct site_checkpoint *out)
{
    struct checkpoint_partition *list =
        arena_zalloc(a, all->partitions_n + out->endings_n + 1, sizeof *list);
    size_t n = 0;
    for (size_t i = 0; i < all->partitions_n; i++)
        list[n++].at = all->partition[i].at;
    for (size_t i = 0; i < out->endings_n; i++)
        if (out->ending[i].producer_id != CHECKPOINT_LOG_START)
            list[n++].at = out->ending[i].at;
    qsort(list, n, sizeof *list, checkpoint_compare_places);
    out->partition = list;
    for (size_t i = 0; i < n; i++)
        if (i == 0 || checkpoint_compare_places(&list[i - 1], &list[i]) != 0)
            list[out->partitions_n++] = list[i];
}

bool survivors_need_all_reports(const struct site_checkpoint *c)
{
    for (size_t i = 0; i < c->producers_n; i++)
        if (c->producer[i].visible < c->producer[i].whole)
            return true;
    return c->state != CHECKPOINT_HOLDING || !c->is_exact;
}

struct site_checkpoint survivors_decide(const struct site_checkpoint *c,
                                        const struct checkpoint_report *all, bool lists_all,
                                        struct arena *a)
{
    struct site_checkpoint out = {.producer = c->producer, .producers_n = c->producers_n};
    if (c->state == CHECKPOINT_HOLDING && (lists_all ? all->has_unexplained_offsets : !c->is_exact))
        keep_all_commits(all, &out);
    else if (c->state == CHECKPOINT_HOLDING)
        choose_survivors(c, all, a, &out);
    choose_endings(c, all, lists_all, a, &out);
    out.is_exact = (c->is_exact || c->state == CHECKPOINT_NONE) && !all->is_inexact &&
                   (lists_all || !survivors_need_all_reports(c)) &&
                   out.producers_n <= CHECKPOINT_PRODUCERS_MAX &&
                   out.endings_n <= CHECKPOINT_ENDINGS_MAX;
    out.producers_n = min_u64(out.producers_n, CHECKPOINT_PRODUCERS_MAX);
    out.endings_n = min_u64(out.endings_n, CHECKPOINT_ENDINGS_MAX);
    list_affected(all, a, &out);
    return out;
}
