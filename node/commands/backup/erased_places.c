#include "commands/backup/erased_places.h"

#include "base/mem.h"

void erased_places_free(struct erased_places *p)
{
    for (size_t i = 0; i < p->made; i++) {
        record_ids_free(p->set[i].ids);
        record_subjects_free(&p->set[i].found);
    }
    mem_free(p->set);
    *p = (struct erased_places){0};
}

static bool are_same_items(const struct subject_items *a, const struct subject_items *b)
{
    for (size_t i = 0; i < a->n && a->n == b->n; i++)
        if (!slice_eq(a->item[i], b->item[i]) || !slice_eq(a->kind[i], b->kind[i]))
            return false;
    return a->n == b->n;
}

size_t erased_places_add(struct erased_places *p, const struct view *v, const struct view_topic *t,
                         const struct subject_items *items)
{
    for (size_t i = 0; i < p->n; i++)
        if (are_same_items(&p->set[i].items, items))
            return i;
    if (p->n == p->made) {
        MEM_ROOM(p->set, p->made, p->cap, 2);
        p->set[p->made++] = (struct place_set){.ids = record_ids_new()};
    }
    p->set[p->n].items = *items;
    record_ids_select_items(p->set[p->n].ids, v, t, items);
    return p->n++;
}

const struct record_subjects *erased_places_read(struct erased_places *p, size_t set,
                                                 int32_t partition, const struct wire_batch *b,
                                                 const struct wire_record *r)
{
    struct place_set *s = &p->set[set];
    record_subjects_read(s->ids, &s->items, partition, b, r, &s->found);
    return &s->found;
}
