/* Computes the target assignment of a KIP-848 group.
 *
 * uniform: partition counts are as even as the subscriptions allow, and as few partitions as
 * possible move.
 * range: each topic is split into one contiguous range per subscriber, so that members with the
 * same topics get the same partitions of each. */
#include "group/modern.h"

#include <stddef.h>
#include <stdlib.h>

enum {
    ROUNDS_MAX = 10, /* balancing rounds; one suffices if all subscribe alike */
    LATE_MS = 1000,  /* a member whose heartbeat is this late may be dead */
};

/* A subscription that includes the topic. */
struct wanting {
    struct subscription *subscription;
    struct wanting *next;
};

struct piece {
    struct part part;
    struct piece *next;
};

/* A member's state while the assignor runs. The deadline heaps are reused, keyed by load. */
struct share {
    struct member *member;
    int64_t load;
    int64_t wait_ms;       /* until its next heartbeat; on equal load, the sooner gets more */
    struct deadline light; /* in its subscription's heap */
    struct deadline heavy; /* in the heap of possible donors */
    struct piece *pieces;  /* partitions it may give up, cheapest first */
};

#define SHARE(node, field) ((struct share *)(void *)((char *)(node)-offsetof(struct share, field)))

struct run {
    struct group *group;
    struct arena arena;
    struct share *share;
    size_t n;
    struct modern_topic **topic; /* by name */
    size_t topics_n;
    struct deadlines heaviest;
    uint64_t work;
};

enum assignor assignor_of(const struct group *g)
{
    const size_t *votes = g->modern->votes;
    return votes[ASSIGNOR_RANGE] > votes[ASSIGNOR_UNIFORM] ? ASSIGNOR_RANGE : ASSIGNOR_UNIFORM;
}

const char *assignor_name(enum assignor assignor)
{
    return assignor == ASSIGNOR_RANGE ? "range" : "uniform";
}

/* ---- setup and results ---- */

static int64_t wait_ms(const struct member *m)
{
    int64_t ms = m->modern->due_ms - m->group->shard->now_ms;
    if (m->modern->away || ms < -LATE_MS || ms > INT32_MAX)
        return INT32_MAX;
    return ms > 0 ? ms : 0;
}

static int by_topic(const void *a, const void *b)
{
    const struct modern_topic *const *x = a, *const *y = b;
    int order = slice_cmp((*x)->name, (*y)->name);
    return order ? order : memcmp((*x)->id, (*y)->id, sizeof(*x)->id);
}

static void run_begin(struct run *r)
{
    struct modern *mg = r->group->modern;
    r->share = arena_zalloc(&r->arena, r->group->members_n + 1, sizeof *r->share);
    for (struct member *m = r->group->first; m; m = m->next) {
        m->modern->share = &r->share[r->n];
        r->share[r->n++] = (struct share){.member = m, .wait_ms = wait_ms(m)};
    }
    r->topic = arena_zalloc(&r->arena, mg->by_id.n + 1, sizeof(struct modern_topic *));
    for (struct modern_topic *t = mg->first; t; t = t->next) {
        t->wanting = NULL;
        r->topic[r->topics_n++] = t;
        r->work += (uint64_t)t->slots_n;
    }
    qsort(r->topic, r->topics_n, sizeof(struct modern_topic *), by_topic);
    for (struct map_iter it = {0}; map_next(&mg->subscriptions, &it);) {
        struct subscription *sub = it.value;
        sub->wants = NULL;
        for (size_t i = 0; i < sub->topics_n; i++) {
            struct wanting *w = arena_alloc(&r->arena, sizeof *w);
            *w = (struct wanting){sub, sub->topic[i]->wanting};
            sub->topic[i]->wanting = w;
        }
        r->work += sub->topics_n;
    }
    r->work += r->n;
}

/* Prepares member_wants for this topic. Returns how many members subscribe to it. */
static size_t look_at(const struct modern_topic *t)
{
    size_t n = 0;
    for (const struct wanting *w = t->wanting; w; w = w->next) {
        w->subscription->wants = t;
        n += w->subscription->members_n;
    }
    return n;
}

static bool member_wants(const struct member *m, const struct modern_topic *t)
{
    return m->modern->subscription->wants == t;
}

static void run_end(struct run *r)
{
    for (size_t i = 0; i < r->n; i++)
        r->share[i].member->modern->target.n = 0;
    for (size_t i = 0; i < r->topics_n; i++) {
        struct modern_topic *t = r->topic[i];
        for (int32_t p = 0; p < t->slots_n; p++)
            if (t->slot[p].target)
                parts_add(&t->slot[p].target->modern->target, (struct part){t, p});
    }
    for (size_t i = 0; i < r->n; i++) {
        struct member *m = r->share[i].member;
        parts_trim(&m->modern->target);
        m->modern->fits = ownership_fits(m);
    }
}

/* ---- range ---- */

/* Static members sort first, by instance ID, so that they get the same partitions after a
 * restart. */
static int by_member(const void *a, const void *b)
{
    const struct member *x = ((const struct share *)a)->member;
    const struct member *y = ((const struct share *)b)->member;
    if (x->instance_id.p && y->instance_id.p)
        return slice_cmp(x->instance_id, y->instance_id);
    if (x->instance_id.p || y->instance_id.p)
        return x->instance_id.p ? -1 : 1;
    return slice_cmp(x->id, y->id);
}

static void range_topic(struct run *r, struct modern_topic *t)
{
    size_t left = look_at(t);
    int32_t p = 0;
    for (size_t i = 0; i < r->n && left > 0 && p < t->partitions_n; i++, r->work++) {
        struct member *m = r->share[i].member;
        if (!member_wants(m, t))
            continue;
        for (size_t n = ((size_t)(t->partitions_n - p) + left - 1) / left; n > 0; n--)
            t->slot[p++].target = m;
        left--;
    }
    while (p < t->slots_n)
        t->slot[p++].target = NULL;
}

static void range(struct run *r)
{
    qsort(r->share, r->n, sizeof *r->share, by_member);
    for (size_t i = 0; i < r->topics_n; i++)
        range_topic(r, r->topic[i]);
    for (size_t i = 0; i < r->n; i++)
        r->share[i].member->modern->heir = false;
}

/* ---- uniform ---- */

static int64_t lightness(const struct share *s)
{
    return s->load << 32 | s->wait_ms;
}

static void weigh(struct share *s, int64_t by)
{
    struct deadlines *heap = &s->member->modern->subscription->lightest;
    s->load += by;
    deadlines_remove(heap, &s->light);
    deadlines_add(heap, &s->light, lightness(s));
}

static struct share *lightest(struct run *r, const struct modern_topic *t)
{
    struct deadline *best = NULL;
    for (const struct wanting *w = t->wanting; w; w = w->next, r->work++) {
        struct deadline *top = w->subscription->lightest.heap[0];
        if (best == NULL || top->at_ms < best->at_ms)
            best = top;
    }
    ASSERT(best != NULL);
    return SHARE(best, light);
}

/* A member keeps its target partitions if it still subscribes to their topic. */
static void keep_targets(struct run *r)
{
    for (size_t i = 0; i < r->topics_n; i++) {
        struct modern_topic *t = r->topic[i];
        look_at(t);
        for (int32_t p = 0; p < t->slots_n; p++) {
            struct member *m = t->slot[p].target;
            if (m && p < t->partitions_n && member_wants(m, t))
                m->modern->share->load++;
            else
                t->slot[p].target = NULL;
        }
    }
    for (size_t i = 0; i < r->n; i++)
        weigh(&r->share[i], 0);
}

static void deal_the_rest(struct run *r)
{
    for (size_t i = 0; i < r->topics_n; i++) {
        struct modern_topic *t = r->topic[i];
        for (int32_t p = 0; p < t->partitions_n && t->wanting; p++) {
            if (t->slot[p].target)
                continue;
            struct share *s = lightest(r, t);
            t->slot[p].target = s->member;
            weigh(s, 1);
        }
    }
}

/* Partitions that a member does not hold yet cost nothing to move, so they are listed first. */
static void list_pieces(struct run *r, struct piece *piece)
{
    for (size_t i = 0; i < r->n; i++)
        r->share[i].pieces = NULL;
    for (int held = 1; held >= 0; held--)
        for (size_t i = 0; i < r->topics_n; i++)
            for (int32_t p = 0; p < r->topic[i]->slots_n; p++) {
                const struct slot *slot = &r->topic[i]->slot[p];
                if (!slot->target || (slot->owner == slot->target && !slot->revoking) != held)
                    continue;
                struct share *s = slot->target->modern->share;
                *piece = (struct piece){{r->topic[i], p}, s->pieces};
                s->pieces = piece++;
            }
}

/* Moves one of the member's partitions to a member with at least two fewer. Returns false if
 * there is none. */
static bool give_one(struct run *r, struct share *from)
{
    const struct modern_topic *exhausted = NULL;
    while (from->pieces) {
        struct part p = from->pieces->part;
        from->pieces = from->pieces->next;
        r->work++;
        if (p.topic == exhausted)
            continue;
        struct share *to = lightest(r, p.topic);
        if (to->load + 1 >= from->load) {
            exhausted = p.topic;
            continue;
        }
        slot_of(p)->target = to->member;
        weigh(from, -1);
        weigh(to, 1);
        return true;
    }
    return false;
}

static void offer(struct run *r, struct share *s)
{
    deadlines_add(&r->heaviest, &s->heavy, s->wait_ms - (s->load << 32));
}

/* The most loaded member always gives first, so no member gives up a partition that it would
 * have to get back. */
static void balance(struct run *r)
{
    size_t all = 1;
    for (size_t i = 0; i < r->n; i++)
        all += (size_t)r->share[i].load;
    struct piece *pieces = mem_zalloc(all, sizeof *pieces);
    bool moved = true;
    for (int round = 0; round < ROUNDS_MAX && moved; round++) {
        moved = false;
        list_pieces(r, pieces);
        for (size_t i = 0; i < r->n; i++)
            offer(r, &r->share[i]);
        for (struct deadline *d; (d = deadlines_pop(&r->heaviest, INT64_MAX)) != NULL;) {
            if (!give_one(r, SHARE(d, heavy)))
                continue;
            offer(r, SHARE(d, heavy));
            moved = r->group->modern->subscriptions.n > 1;
        }
    }
    mem_free(pieces);
    deadlines_free(&r->heaviest);
}

/* The members with the fewest partitions will inherit those of the next member that leaves. They
 * are asked to heartbeat often, so that those partitions do not go unread for a whole interval. */
static void name_heirs(struct run *r, struct subscription *sub)
{
    size_t left = sub->members_n / GROUP_HEIR_ONE_IN;
    left = left < GROUP_HEIRS_MAX ? left : GROUP_HEIRS_MAX;
    while (left > 0 && sub->lightest.n > 0) {
        struct member *m = SHARE(deadlines_pop(&sub->lightest, INT64_MAX), light)->member;
        m->modern->heir = !member_is_classic(m) && !m->modern->away;
        left -= m->modern->heir;
        r->work++;
    }
}

static void uniform(struct run *r)
{
    keep_targets(r);
    deal_the_rest(r);
    balance(r);
    for (size_t i = 0; i < r->n; i++)
        r->share[i].member->modern->heir = false;
    for (struct map_iter it = {0}; map_next(&r->group->modern->subscriptions, &it);) {
        struct subscription *sub = it.value;
        name_heirs(r, sub);
        deadlines_free(&sub->lightest);
        sub->lightest = (struct deadlines){0};
    }
}

uint64_t assignor_run(struct group *g)
{
    struct run r = {.group = g};
    arena_init(&r.arena, 0);
    run_begin(&r);
    if (assignor_of(g) == ASSIGNOR_RANGE)
        range(&r);
    else
        uniform(&r);
    run_end(&r);
    arena_free(&r.arena);
    return r.work;
}
