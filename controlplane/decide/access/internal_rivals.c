/* Two entries overlap if they are equal, or if one is a prefix that covers the other. In a sorted
 * list, the entries under a prefix are adjacent. The prefixes above an entry end at its hyphens. */
#include "decide/access/internal_rivals.h"

#include "catalogue/access/team_names.h"

#include <stdlib.h>

/* The entries of the request's Producers, sorted by their patterns. */
struct stated_entries {
    struct leaf_principal *item;
    size_t n;
};

struct rival_search {
    struct plan *p;
    const struct producer *producer;
    struct slice pattern;
};

static int compare_entries(const void *a, const void *b)
{
    const struct leaf_principal *x = a, *y = b;
    const int order = slice_cmp(x->principal, y->principal);
    return order != 0 ? order : slice_cmp(x->producer->name, y->producer->name);
}

static int compare_with_pattern(const void *entry, const void *pattern)
{
    return slice_cmp(((const struct leaf_principal *)entry)->principal,
                     *(const struct slice *)pattern);
}

static const struct stated_entries *stated_entries(struct plan *p)
{
    if (p->stated_entries)
        return p->stated_entries;
    const struct request_document *first = p->apply->documents;
    size_t n = 0;
    for (size_t i = 0; i < p->apply->documents_n; i++)
        if (first[i].document->kind == DOCUMENT_PRODUCER)
            n += first[i].document->producer.internal.n;
    struct stated_entries *all = arena_zalloc(&p->arena, 1, sizeof *all);
    p->stated_entries = all;
    if (!work_spend(p->work, n * WORK_CHECK))
        return all;
    all->item = arena_zalloc(&p->arena, n + 1, sizeof *all->item);
    for (size_t i = 0; i < p->apply->documents_n; i++) {
        const struct document *d = first[i].document;
        for (size_t k = 0; d->kind == DOCUMENT_PRODUCER && k < d->producer.internal.n; k++)
            all->item[all->n++] =
                (struct leaf_principal){d->producer.internal.item[k], &d->producer};
    }
    qsort(all->item, all->n, sizeof *all->item, compare_entries);
    return all;
}

static size_t first_stated(const struct stated_entries *all, struct slice key)
{
    size_t from = 0, to = all->n;
    while (from < to) {
        const size_t middle = from + (to - from) / 2;
        if (compare_with_pattern(&all->item[middle], &key) < 0)
            from = middle + 1;
        else
            to = middle;
    }
    return from;
}

/* `other` overlaps the entry. Within a team the longest entry decides, as for the applications
 * shop.a and shop.a-v2, so only equal entries conflict there. */
static bool conflicts(const struct rival_search *s, const struct leaf_principal *other)
{
    if (slice_eq(other->producer->name, s->producer->name))
        return false;
    return !slice_eq(other->producer->team, s->producer->team) ||
           slice_eq(other->principal, s->pattern);
}

static bool is_in_range(const struct rival_search *s, const struct leaf_principal *entry,
                        struct slice key, bool is_stem)
{
    return (is_stem ? slice_starts(entry->principal, key) : slice_eq(entry->principal, key)) &&
           work_spend(s->p->work, WORK_LOOKUP);
}

/* Searches the entries that equal the key or, if it is a stem, that begin with it. */
static const struct producer *search_range(const struct rival_search *s, struct slice key,
                                           bool is_stem)
{
    struct plan *p = s->p;
    const struct sorted *stored = &full_of(p->v)->parts.documents->by_internal;
    (void)work_spend(p->work, WORK_CHECK);
    for (size_t i = sorted_find(stored, compare_with_pattern, &key); i < stored->n; i++) {
        const struct leaf_principal *entry = sorted_at(stored, i);
        if (!is_in_range(s, entry, key, is_stem))
            break;
        const struct slice name = entry->producer->name;
        if (conflicts(s, entry) && !plan_goes(p, DOCUMENT_PRODUCER, name) &&
            !plan_document(p, DOCUMENT_PRODUCER, name))
            return entry->producer;
    }
    const struct stated_entries *stated = stated_entries(p);
    for (size_t i = first_stated(stated, key); i < stated->n; i++) {
        if (!is_in_range(s, &stated->item[i], key, is_stem))
            break;
        if (conflicts(s, &stated->item[i]))
            return stated->item[i].producer;
    }
    return NULL;
}

const struct producer *internal_find_rival(struct plan *p, const struct producer *producer,
                                           struct slice pattern)
{
    const struct rival_search s = {p, producer, pattern};
    const struct slice stem = pattern_stem(pattern);
    uint8_t *above = arena_alloc(&p->arena, stem.n + 1);
    const struct producer *rival = search_range(&s, stem, pattern_is_prefix(pattern));
    memcpy(above, stem.p, stem.n);
    for (size_t n = stem.n; !rival && n > 0; n--) {
        above[n] = '*';
        if (stem.p[n - 1] == '-')
            rival = search_range(&s, slice_of(above, n + 1), false);
    }
    return rival;
}
