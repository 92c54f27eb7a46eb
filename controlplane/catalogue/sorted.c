#include "catalogue/sorted.h"

#include "base/check.h"
#include "base/mem.h"

#include <stdlib.h>
#include <string.h>

/* --- building --- */

static void drop_chunk(struct sorted_chunk *c, const struct sorted_kind *kind)
{
    uint32_t before = atomic_fetch_sub_explicit(&c->refs, 1, memory_order_acq_rel);
    ASSERT(before > 0);
    if (before > 1)
        return;
    for (uint32_t i = 0; kind->drop && i < c->n; i++)
        kind->drop(c->item[i]);
    mem_free(c);
}

/* A list under construction. `loose` holds the items that are not in a chunk yet, each with its
 * reference. */
struct making {
    struct sorted list;
    size_t cap;
    const void **loose;
    size_t loose_n, loose_cap;
};

static void put_part(struct making *m, struct sorted_chunk *c)
{
    MEM_ROOM(m->list.part, m->list.parts_n, m->cap, 4);
    m->list.part[m->list.parts_n++] = (struct sorted_part){c, m->list.n};
    m->list.n += c->n;
}

static void put_loose(struct making *m, const void *item)
{
    MEM_ROOM(m->loose, m->loose_n, m->loose_cap, (size_t)2 * SORTED_CHUNK);
    m->loose[m->loose_n++] = item;
}

/* Loose items become chunks of nearly the same size. */
static void settle_loose(struct making *m)
{
    size_t chunks = (m->loose_n + SORTED_CHUNK - 1) / SORTED_CHUNK, at = 0;
    for (size_t i = 0; i < chunks; i++) {
        size_t n = (m->loose_n - at) / (chunks - i);
        struct sorted_chunk *c = mem_alloc(sizeof *c + n * sizeof c->item[0]);
        atomic_init(&c->refs, 1);
        c->n = (uint32_t)n;
        memcpy(c->item, m->loose + at, n * sizeof c->item[0]);
        put_part(m, c);
        at += n;
    }
    m->loose_n = 0;
}

static void loosen(struct making *m, const struct sorted_chunk *c, uint32_t from, uint32_t to,
                   const struct sorted_kind *kind)
{
    for (uint32_t i = from; i < to; i++) {
        if (kind->take)
            kind->take(c->item[i]);
        put_loose(m, c->item[i]);
    }
}

static const void *key_of(const struct sorted_change *c)
{
    return c->old ? c->old : c->now;
}

/* Merges the chunk with the leading changes that fall into it. Returns how many changes it used. */
static size_t merge_chunk(struct making *m, const struct sorted_chunk *c, const void *next,
                          const struct sorted_change *change, size_t n,
                          const struct sorted_kind *kind)
{
    uint32_t at = 0;
    size_t i = 0;
    for (; i < n && (!next || kind->compare(key_of(&change[i]), next) < 0); i++) {
        uint32_t to = at;
        int order = 1;
        while (to < c->n && (order = kind->compare(c->item[to], key_of(&change[i]))) < 0)
            to++;
        loosen(m, c, at, to, kind);
        at = to;
        ASSERT((order == 0 && to < c->n) == (change[i].old != NULL));
        at += change[i].old != NULL;
        if (change[i].now)
            put_loose(m, change[i].now);
    }
    loosen(m, c, at, c->n, kind);
    return i;
}

static int compare_change(const void *a, const void *b, void *arg)
{
    const struct sorted_change *x = a, *y = b;
    const struct sorted_kind *kind = arg;
    int cmp = kind->compare(key_of(x), key_of(y));
    return cmp ? cmp : (x->old == NULL) - (y->old == NULL); /* insertions sort last */
}

/* Merges a small preceding chunk into the one being rebuilt, so that small chunks do not
 * accumulate. */
static void join_small(struct making *m, const struct sorted_chunk *next,
                       const struct sorted_kind *kind)
{
    struct sorted_part *last = m->list.parts_n ? &m->list.part[m->list.parts_n - 1] : NULL;
    if (!last || m->loose_n || last->chunk->n + next->n > SORTED_CHUNK / 2)
        return;
    struct sorted_chunk *c = last->chunk;
    m->list.parts_n--;
    m->list.n -= c->n;
    loosen(m, c, 0, c->n, kind);
    drop_chunk(c, kind);
}

struct sorted sorted_change(const struct sorted *from, struct sorted_change *change, size_t n,
                            const struct sorted_kind *kind)
{
    struct making m = {.cap = from->parts_n + 2};
    size_t at = 0;
    m.list.part = mem_alloc(m.cap * sizeof *m.list.part);
    size_t sorted = 1;
    while (sorted < n &&
           compare_change(&change[sorted - 1], &change[sorted], (void *)(uintptr_t)kind) <= 0)
        sorted++;
    if (sorted < n)
        qsort_r(change, n, sizeof *change, compare_change, (void *)(uintptr_t)kind);
    for (size_t i = 0; i < from->parts_n; i++) {
        struct sorted_chunk *c = from->part[i].chunk;
        const void *next = i + 1 < from->parts_n ? from->part[i + 1].chunk->item[0] : NULL;
        if (at < n && (!next || kind->compare(key_of(&change[at]), next) < 0)) {
            join_small(&m, c, kind);
            at += merge_chunk(&m, c, next, change + at, n - at, kind);
            settle_loose(&m);
            continue;
        }
        atomic_fetch_add_explicit(&c->refs, 1, memory_order_relaxed);
        put_part(&m, c);
    }
    for (; at < n; at++) { /* into an empty list */
        ASSERT(!change[at].old);
        put_loose(&m, change[at].now);
    }
    settle_loose(&m);
    mem_free(m.loose);
    return m.list;
}

void sorted_free(struct sorted *s, const struct sorted_kind *kind)
{
    for (size_t i = 0; i < s->parts_n; i++)
        drop_chunk(s->part[i].chunk, kind);
    mem_free(s->part);
    *s = (struct sorted){0};
}

/* --- reading --- */

const void *sorted_at(const struct sorted *s, size_t i)
{
    size_t lo = 0, hi = s->parts_n;
    ASSERT(i < s->n);
    while (hi - lo > 1) {
        size_t mid = lo + (hi - lo) / 2;
        if (s->part[mid].from <= i)
            lo = mid;
        else
            hi = mid;
    }
    return s->part[lo].chunk->item[i - s->part[lo].from];
}

/* Finds the first item that does not sort before the key. It is in the last chunk that begins
 * before the key, or is the first item of the next chunk. */
static const void *locate(const struct sorted *s, int (*compare)(const void *, const void *),
                          const void *key, size_t *index)
{
    size_t lo = 0, hi = s->parts_n;
    while (lo < hi) {
        size_t mid = lo + (hi - lo) / 2;
        if (compare(s->part[mid].chunk->item[0], key) < 0)
            lo = mid + 1;
        else
            hi = mid;
    }
    const struct sorted_part *p = lo ? &s->part[lo - 1] : NULL;
    uint32_t from = 0, to = p ? p->chunk->n : 0;
    while (from < to) {
        uint32_t mid = from + (to - from) / 2;
        if (compare(p->chunk->item[mid], key) < 0)
            from = mid + 1;
        else
            to = mid;
    }
    *index = p ? p->from + from : 0;
    if (p && from < p->chunk->n)
        return p->chunk->item[from];
    return lo < s->parts_n ? s->part[lo].chunk->item[0] : NULL;
}

size_t sorted_find(const struct sorted *s, int (*compare)(const void *item, const void *key),
                   const void *key)
{
    size_t index;
    locate(s, compare, key, &index);
    return index;
}

const void *sorted_get(const struct sorted *s, int (*compare)(const void *item, const void *key),
                       const void *key)
{
    size_t index;
    const void *item = locate(s, compare, key, &index);
    return item && compare(item, key) == 0 ? item : NULL;
}

/* --- differences --- */

static const void *item_at(const struct sorted *s, size_t part, size_t at)
{
    return part < s->parts_n ? s->part[part].chunk->item[at] : NULL;
}

static void advance(const struct sorted *s, size_t *part, size_t *at)
{
    if (++*at == s->part[*part].chunk->n) {
        ++*part;
        *at = 0;
    }
}

bool sorted_diff_next(struct sorted_diff *d, int (*compare)(const void *a, const void *b),
                      const void **old, const void **now)
{
    for (;;) {
        while (d->old_at == 0 && d->now_at == 0 && d->old_part < d->old->parts_n &&
               d->now_part < d->now->parts_n &&
               d->old->part[d->old_part].chunk == d->now->part[d->now_part].chunk) {
            d->old_part++;
            d->now_part++;
        }
        *old = item_at(d->old, d->old_part, d->old_at);
        *now = item_at(d->now, d->now_part, d->now_at);
        if (!*old && !*now)
            return false;
        int order = !*old ? 1 : !*now ? -1 : *old == *now ? 0 : compare(*old, *now);
        if (order <= 0)
            advance(d->old, &d->old_part, &d->old_at);
        if (order >= 0)
            advance(d->now, &d->now_part, &d->now_at);
        if (order < 0)
            *now = NULL;
        else if (order > 0)
            *old = NULL;
        else if (*old == *now)
            continue;
        return true;
    }
}
