#include "schema/mask_names.h"

#include "schema/mask_internal.h"

struct name_walk {
    struct arena arena;
    int64_t steps;
};

static bool declares_last(struct name_walk *w, const struct outline *t, struct slice pointer)
{
    struct slice rest = pointer;
    if (!t || pointer.n == 0 || t->kind == OUTLINE_OPAQUE || --w->steps < 0)
        return false;
    struct slice name = mask_take_step(&rest, &w->arena);
    uint32_t key = mask_find_key(t, name);
    if (key < t->links->keys_n &&
        (rest.n == 0 || declares_last(w, t->member[t->links->key[key].member].type, rest)))
        return true;
    for (uint32_t i = 0; t->kind == OUTLINE_UNION && i < t->n; i++)
        if (t->member[i].type->kind != OUTLINE_UNION &&
            declares_last(w, t->member[i].type, pointer))
            return true;
    return declares_last(w, t->other, rest) || declares_last(w, t->item, rest);
}

bool schema_mask_declares_last(const struct schema_mask *m, struct slice pointer)
{
    struct name_walk w = {.steps = MASK_QUERY_STEPS};
    struct slice name = SLICE_NULL;
    bool is_declared = false;
    for (struct slice rest = pointer; rest.n > 0;)
        name = mask_take_step(&rest, &w.arena);
    for (uint32_t i = 0; i < m->listed_n && !is_declared; i++)
        is_declared = !m->listed[i].is_end && slice_eq(m->listed[i].name, name);
    for (size_t i = 0; i < m->versions_n && !m->is_too_complex; i++)
        for (uint32_t root = 0; root < m->version[i].outline.roots_n && !is_declared; root++)
            is_declared = declares_last(&w, m->version[i].outline.root[root], pointer);
    arena_free(&w.arena);
    return is_declared;
}
