/* Relates the outlines of a mask's versions: names for lookup, types with the same name, and which
 * types lead to a tag. */
#include "base/field_path.h"
#include "base/map.h"
#include "schema/mask_internal.h"

#include <stdlib.h>

struct slice mask_take_step(struct slice *pointer, struct arena *a)
{
    struct field_step step = field_path_read(*pointer, FIELD_PATH_AS_MASK);
    *pointer = step.rest;
    return field_step_name(&step, a);
}

bool mask_step_names(const struct outline *parent, const struct outline_member *member,
                     struct slice step, bool ignores_spelling)
{
    for (uint32_t i = 0; i < member->names_n; i++)
        if ((ignores_spelling || parent->has_numbers ? field_names_alike
                                                     : slice_eq)(member->name[i], step))
            return true;
    return false;
}

uint32_t mask_find_key(const struct outline *t, struct slice name)
{
    const struct outline_relations *l = t->links;
    uint32_t low = 0;
    for (uint32_t high = l->keys_n; low < high;) {
        uint32_t middle = (low + high) / 2;
        if (mask_name_compare(l->key[middle].name, name) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low < l->keys_n && slice_eq(l->key[low].name, name) ? low : l->keys_n;
}

static int compare_keys(const void *a, const void *b)
{
    return mask_name_compare(((const struct member_key *)a)->name,
                             ((const struct member_key *)b)->name);
}

static void index_members(const struct outline *t, struct arena *a)
{
    struct outline_relations *l = t->links;
    size_t n = 0;
    for (uint32_t i = 0; i < t->n; i++)
        n += t->member[i].names_n;
    if (n == 0)
        return;
    l->key = arena_zalloc(a, n, sizeof *l->key);
    for (uint32_t i = 0; i < t->n; i++)
        for (uint32_t k = 0; k < t->member[i].names_n; k++)
            l->key[l->keys_n++] = (struct member_key){t->member[i].name[k], i};
    qsort(l->key, n, sizeof *l->key, compare_keys);
}

static void join_group(struct outline *t, struct map *groups, struct arena *a)
{
    struct type_group *g = map_get(groups, t->name);
    if (!g) {
        g = arena_zalloc(a, 1, sizeof *g);
        map_put(groups, t->name, g);
    }
    t->links->group = g;
    t->links->next_in_group = g->first;
    g->first = t;
}

static bool has_or_leads_to_tag(const struct outline *t)
{
    return t && (t->is_tagged || t->links->leads_to_tag);
}

/* Returns whether it has just been found to lead to a tag. */
static bool update_lead(const struct outline *t, bool is_assumed)
{
    struct outline_relations *l = t->links;
    if (l->leads_to_tag)
        return false;
    l->leads_to_tag = is_assumed || has_or_leads_to_tag(t->other) || has_or_leads_to_tag(t->item) ||
                      (l->group && l->group->leads_to_tag);
    for (uint32_t i = 0; i < t->n; i++)
        l->leads_to_tag |= t->member[i].is_tagged || has_or_leads_to_tag(t->member[i].type);
    if (l->group) /* a tag on one version of a named type applies to the others */
        l->group->leads_to_tag |= l->leads_to_tag || t->is_tagged;
    return l->leads_to_tag;
}

bool mask_link_versions(struct schema_mask *m)
{
    struct map groups = {0};
    uint32_t id = 0;
    bool has_tags = false, has_changed = true;
    for (uint32_t v = 0; v < m->versions_n; v++) {
        for (struct outline *t = m->version[v].outline.first; t; t = t->newer) {
            t->links = arena_alloc(&m->arena, sizeof *t->links);
            *t->links = (struct outline_relations){.id = id++, .version = v};
            index_members(t, &m->arena);
            if (t->name.n)
                join_group(t, &groups, &m->arena);
            has_tags |= t->is_tagged;
        }
    }
    map_free(&groups);
    /* Assuming that a type leads to a tag only costs work. */
    for (int pass = 0; has_changed; pass++) {
        has_changed = pass == 0;
        for (size_t v = m->versions_n; v-- > 0;) {
            for (const struct outline *t = m->version[v].outline.last; t; t = t->older) {
                has_changed |= update_lead(t, pass == MASK_PASSES_MAX);
                has_tags |= t->links->leads_to_tag;
            }
        }
    }
    return has_tags;
}
