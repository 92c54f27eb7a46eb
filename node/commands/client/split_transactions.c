#include "commands/client/split_transactions.h"

#include "base/mem.h"

struct split_marker {
    struct wire_site_response_marker at;
    const struct split_marker *next;
};

struct split_producer {
    int64_t id, number;                 /* of its last transaction that has a marker */
    const struct split_marker *markers; /* of that transaction */
    struct slice transactional_id;
    int64_t undecided;                        /* the first number whose decision has not arrived */
    struct wire_txn_state_value_place *place; /* owned; of the last record that has any */
    size_t places_n;
};

void splits_init(struct splits *s)
{
    arena_init(&s->arena, 0);
    arena_init(&s->scratch, 0);
    map_init(&s->producers, 0);
}

void splits_free(struct splits *s)
{
    for (struct map_iter it = {0}; map_next(&s->producers, &it);)
        mem_free(((struct split_producer *)it.value)->place);
    map_free(&s->producers);
    arena_free(&s->arena);
    arena_free(&s->scratch);
}

static struct split_producer *split_producer_of(const struct splits *s, int64_t id)
{
    return map_get(&s->producers, slice_of(&id, sizeof id));
}

void splits_add_marker(struct splits *s, const struct wire_site_response_marker *marker)
{
    struct split_producer *p = split_producer_of(s, marker->producer_id);
    if (!p) {
        p = arena_zalloc(&s->arena, 1, sizeof *p);
        p->id = marker->producer_id;
        map_put(&s->producers, slice_of(&p->id, sizeof p->id), p);
    }
    if (marker->number < p->number)
        return;
    struct split_marker *m = arena_alloc(&s->arena, sizeof *m);
    *m = (struct split_marker){*marker, marker->number == p->number ? p->markers : NULL};
    p->markers = m;
    p->number = marker->number;
}

void splits_add_state(struct splits *s, struct slice transactional_id, int64_t producer_id,
                      struct slice state)
{
    struct split_producer *p = split_producer_of(s, producer_id);
    void *decoded = NULL;
    arena_reset(&s->scratch);
    if (!p ||
        wire_decode_data(WIRE_DATA_txn_state_value, 0, state, &s->scratch, &decoded, NULL) != 0)
        return;
    const struct wire_txn_state_value *v = decoded;
    if (!p->transactional_id.p)
        p->transactional_id = arena_copy(&s->arena, transactional_id);
    p->undecided = v->number;
    if (v->places_n <= 0) /* the producer is idle */
        return;
    mem_free(p->place);
    p->places_n = (size_t)v->places_n;
    p->place = mem_zalloc(p->places_n, sizeof *p->place);
    memcpy(p->place, v->places, p->places_n * sizeof *p->place);
}

static bool has_marker_in(const struct split_producer *p,
                          const struct wire_txn_state_value_place *place)
{
    for (const struct split_marker *m = p->markers; m; m = m->next)
        if (m->at.partition == place->partition &&
            memcmp(m->at.topic_id, place->topic_id, sizeof place->topic_id) == 0)
            return true;
    return false;
}

void splits_each(struct splits *s, split_visit *visit, void *arg)
{
    for (struct map_iter it = {0}; map_next(&s->producers, &it);) {
        const struct split_producer *p = it.value;
        for (size_t i = 0; p->undecided <= p->number && i < p->places_n; i++)
            if (!has_marker_in(p, &p->place[i]))
                visit(arg, p->transactional_id, p->id, &p->place[i]);
    }
}
