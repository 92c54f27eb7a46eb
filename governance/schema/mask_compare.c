/* Compares two masks: finds what one of them hid and the other would show. */
#include "base/map.h"
#include "base/mem.h"
#include "schema/mask_internal.h"

bool schema_mask_also_hides(const struct schema_mask *m, const struct schema_mask *other,
                            struct slice pointer)
{
    return schema_mask_covers(other, pointer) ? schema_mask_covers(m, pointer)
                                              : schema_mask_hides(m, pointer);
}

/* ---- fields that a new version declares ---- */

/* One part of a value, under a version of each of two masks. */
struct compared_part {
    const struct mask_edge *was;
    struct walk_position now;
    struct slice pointer;
};

struct part_queue {
    struct arena arena; /* owns the pointers */
    struct map seen;    /* pairs of places */
    struct compared_part *item;
    size_t n, cap;
    bool by_encoding; /* members correspond by position or number, and not by name */
};

/* Only a declared part in which something was hidden can show more. */
static void queue_part(struct part_queue *q, struct compared_part part, struct slice step)
{
    const struct mask_edge *now = part.now.edge;
    if ((!part.was->is_hidden && !part.was->into) || !part.now.type || part.now.type->is_open ||
        (now && now->is_hidden))
        return;
    const void *pair[] = {part.was->into, part.now.type, now ? now->into : NULL};
    if (part.was->into && map_put(&q->seen, slice_of(pair, sizeof pair), q))
        return;
    if (step.p) {
        struct bytes pointer = {0};
        bytes_add_slice(&pointer, part.pointer);
        mask_add_step(&pointer, step);
        part.pointer = arena_copy(&q->arena, bytes_slice(&pointer));
        bytes_free(&pointer);
    }
    MEM_ROOM(q->item, q->n, q->cap, 16);
    q->item[q->n++] = part;
}

static const struct mask_edge *edge_with_encoding(const struct mask_place *was,
                                                  const struct outline *now, uint32_t i)
{
    const struct outline *t = was->type;
    if (now->has_numbers) {
        uint32_t key = mask_find_key(t, now->member[i].name[now->member[i].names_n - 1]);
        i = key < t->links->keys_n ? t->links->key[key].member : t->n;
    }
    return i < t->n ? &was->member[i] : NULL;
}

static void queue_parts_of(struct part_queue *q, struct compared_part of)
{
    const struct outline *t = of.now.type;
    const struct mask_place *was = of.was->into, *now = of.now.edge ? of.now.edge->into : NULL;
    bool is_union = t->kind == OUTLINE_UNION;
    for (uint32_t i = 0; (q->by_encoding || t->kind == OUTLINE_RECORD) && i < t->n; i++) {
        struct slice name = t->member[i].name[0];
        struct walk_position member = {t->member[i].type, now ? &now->member[i] : NULL};
        const struct mask_edge *same =
            q->by_encoding ? edge_with_encoding(was, t, i) : mask_edge_named(was, name);
        if (same)
            queue_part(q, (struct compared_part){same, member, of.pointer},
                       is_union && !mask_names_branches(t) ? SLICE_NULL : name);
    }
    struct walk_position other = {t->other, now ? &now->other : NULL};
    struct walk_position item = {t->item, now ? &now->item : NULL};
    queue_part(q, (struct compared_part){&was->other, other, of.pointer}, SLICE_LIT("*"));
    queue_part(q, (struct compared_part){&was->item, item, of.pointer}, SLICE_LIT("*"));
}

static const struct mask_edge *newest_root(const struct schema_mask *m)
{
    return &mask_plan_of(m, &m->version[m->versions_n - 1], 0)->root;
}

static bool find_shown_part(const struct schema_mask *was, size_t version,
                            const struct schema_mask *now, bool by_encoding, struct arena *a,
                            struct slice *pointer)
{
    struct part_queue q = {.by_encoding = by_encoding};
    const struct mask_edge *root = newest_root(now);
    const struct mask_edge *was_root = &mask_plan_of(was, &was->version[version], 0)->root;
    int64_t steps = MASK_QUERY_STEPS;
    *pointer = SLICE_NULL;
    queue_part(&q, (struct compared_part){was_root, {root->type, root}, SLICE_LIT("")}, SLICE_NULL);
    for (size_t i = 0; i < q.n && !pointer->p && steps >= 0; i++) {
        struct compared_part part = q.item[i];
        const struct mask_place *into = part.was->into;
        steps -= 1 + (int64_t)part.now.type->n;
        if (into && (!by_encoding || into->type->kind == part.now.type->kind))
            queue_parts_of(&q, part);
        else if (by_encoding
                     ? !schema_mask_covers(now, part.pointer)
                     : part.pointer.n > 0 && !schema_mask_also_hides(now, was, part.pointer))
            *pointer = arena_copy(a, part.pointer);
    }
    arena_free(&q.arena);
    map_free(&q.seen);
    mem_free(q.item);
    return steps >= 0;
}

bool schema_mask_find_shown(const struct schema_mask *was, const struct schema_mask *now,
                            struct arena *a, struct slice *pointer)
{
    return find_shown_part(was, was->versions_n - 1, now, false, a, pointer);
}

bool schema_mask_find_moved(const struct schema_mask *was, const struct schema_mask *now,
                            struct arena *a, struct slice *pointer)
{
    *pointer = SLICE_NULL;
    for (size_t i = 0; i < was->versions_n && !pointer->p; i++)
        if (!find_shown_part(was, i, now, true, a, pointer))
            return false;
    return true;
}

/* ---- keys of maps ---- */

struct key_comparison {
    struct map removed; /* pointers to entries that are removed with their keys */
    struct arena *arena;
    struct slice shown;
};

static void note_removed_keys(void *arg, const struct schema_mask_field *f)
{
    struct key_comparison *c = arg;
    if (f->is_entry && f->replacement != MASK_GIVEN)
        map_put(&c->removed, f->pointer, c);
}

static void note_shown_keys(void *arg, const struct schema_mask_field *f)
{
    struct key_comparison *c = arg;
    if (!c->shown.p && f->is_entry && f->replacement == MASK_GIVEN &&
        map_get(&c->removed, f->pointer))
        c->shown = arena_copy(c->arena, f->pointer);
}

bool schema_mask_find_shown_keys(const struct schema_mask *was, const struct schema_mask *now,
                                 struct arena *a, struct slice *pointer)
{
    struct key_comparison c = {.arena = a};
    bool is_complete = schema_mask_fields(was, note_removed_keys, &c) &&
                       schema_mask_fields(now, note_shown_keys, &c);
    map_free(&c.removed);
    *pointer = c.shown;
    return is_complete;
}
