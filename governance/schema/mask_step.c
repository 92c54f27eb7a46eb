/* Steps from one place of a value to a part of it, in all versions and all pointers at once, and
 * decides whether that part is hidden. In doubt, it is. */
#include "base/compare.h"
#include "schema/mask_internal.h"

#include <stdlib.h>

/* What one version says about the part. */
struct counterpart {
    const struct outline *parent;        /* NULL: the part is the whole value */
    const struct outline_member *member; /* NULL: it is not a listed member */
    const struct outline *type;
};

struct counterparts {
    struct counterpart *item;
    size_t n, cap;
};

/* Makes room for one more element in a temporary list. */
static void *grow_list(struct mask_stepper *k, void *list, size_t n, size_t *cap, size_t size)
{
    k->steps -= 4;
    if (n < *cap)
        return list;
    *cap = 2 * *cap + 4;
    void *grown = arena_alloc(&k->temporary, *cap * size);
    return n ? memcpy(grown, list, n * size) : grown;
}

static void add_state_type(struct mask_stepper *k, struct mask_state *s, const struct outline *t)
{
    s->type = grow_list(k, s->type, s->types_n, &s->types_cap, sizeof(struct outline *));
    s->type[s->types_n++] = t;
}

static void add_cursor(struct mask_stepper *k, struct mask_state *s, uint32_t cursor)
{
    s->cursor = grow_list(k, s->cursor, s->cursors_n, &s->cursors_cap, sizeof *s->cursor);
    s->cursor[s->cursors_n++] = cursor;
}

static void add_counterpart(struct mask_stepper *k, struct counterparts *list, struct counterpart c)
{
    if (!c.type)
        return;
    list->item = grow_list(k, list->item, list->n, &list->cap, sizeof *list->item);
    list->item[list->n++] = c;
}

/* ---- tags ---- */

/* A tag on the record that is the whole value says that it contains such data, not that it is. */
static bool counterpart_is_tagged(const struct counterpart *c)
{
    return (c->member && c->member->is_tagged) ||
           (c->type->is_tagged && (c->parent || c->type->kind != OUTLINE_RECORD));
}

/* Is `now` the same declaration as `was`, in another version? */
static bool is_same_declaration(const struct counterpart *was, const struct counterpart *now)
{
    if (now->type->is_open || !was->parent != !now->parent || !was->member != !now->member ||
        (was->parent && !slice_eq(was->parent->name, now->parent->name)))
        return false;
    const struct outline_member *a = was->member, *b = now->member;
    return !a || (slice_eq(a->name[0], b->name[0]) &&
                  (!was->parent->has_numbers ||
                   slice_eq(a->name[a->names_n - 1], b->name[b->names_n - 1])));
}

/* A tag of an older version applies unless the newest declares the same part without it. */
static bool has_tag_in_force(struct mask_stepper *k, const struct counterparts *list)
{
    size_t newest = k->mask->versions_n - 1;
    for (size_t i = 0; i < list->n; i++) {
        const struct counterpart *c = &list->item[i];
        if (!counterpart_is_tagged(c))
            continue;
        bool is_lifted = false;
        k->steps -= (int64_t)list->n;
        for (size_t j = 0; j < list->n && c->type->links->version != newest; j++)
            is_lifted |= list->item[j].type->links->version == newest &&
                         is_same_declaration(c, &list->item[j]);
        if (!is_lifted)
            return true;
    }
    return false;
}

/* ---- completing a state ---- */

static int compare_type_ids(const void *a, const void *b)
{
    uint32_t x = (*(const struct outline *const *)a)->links->id;
    uint32_t y = (*(const struct outline *const *)b)->links->id;
    return (x > y) - (x < y);
}

/* Returns the new number of elements. */
static size_t sort_unique(void *list, size_t n, size_t size,
                          int (*compare)(const void *, const void *))
{
    uint8_t *p = list;
    size_t kept = n > 0;
    if (n > 1)
        qsort(list, n, size, compare);
    for (size_t i = 1; i < n; i++)
        if (compare(p + (kept - 1) * size, p + i * size) != 0)
            memmove(p + kept++ * size, p + i * size, size);
    return kept;
}

/* A pointer may name a union's branch or leave it out. Unless the value itself names a branch, any
 * branch of another version's union may be meant. */
static void enter_unions(struct mask_stepper *k, struct mask_state *s, size_t first)
{
    for (size_t i = first, n = s->types_n; i < n; i++) {
        const struct outline *t = s->type[i];
        if (t->kind != OUTLINE_UNION)
            continue;
        for (size_t c = 0, cursors_n = s->cursors_n; c < cursors_n; c++) {
            const struct mask_step *step = &k->mask->step[s->cursor[c]];
            if (!step->is_end && mask_find_key(t, step->name) < t->links->keys_n)
                add_cursor(k, s, s->cursor[c] + 1);
        }
        s->cursors_n = sort_unique(s->cursor, s->cursors_n, sizeof *s->cursor, compare_as_u32);
        for (uint32_t b = 0; b < t->n && s->own->kind != OUTLINE_UNION; b++)
            add_state_type(k, s, t->member[b].type);
    }
}

/* Where another version has an array and this one has a single value, that is one of its items. */
static void enter_foreign_arrays(struct mask_stepper *k, struct mask_state *s)
{
    size_t n = s->types_n;
    if (s->own->item || s->own->kind == OUTLINE_UNION)
        return;
    for (size_t i = 0; i < n; i++) {
        if (s->type[i]->kind != OUTLINE_ARRAY || !s->type[i]->item)
            continue;
        add_state_type(k, s, s->type[i]->item);
        s->is_tagged |= s->type[i]->item->is_tagged;
    }
    for (size_t c = 0, cursors_n = s->cursors_n; c < cursors_n && s->types_n > n; c++)
        if (k->mask->step[s->cursor[c]].selects_items)
            add_cursor(k, s, s->cursor[c] + 1);
    enter_unions(k, s, n);
}

/* Where a value is either an array or a single one, a step for the items also stands for that one.
 * A last `*` is excepted if the single one is an object, whose members it selects. */
static void enter_single_item(struct mask_stepper *k, struct mask_state *s)
{
    bool is_object =
        (s->own->kind == OUTLINE_RECORD || s->own->kind == OUTLINE_MAP) && !s->own->may_be_scalar;
    for (size_t c = 0, cursors_n = s->cursors_n; c < cursors_n; c++) {
        const struct mask_step *step = &k->mask->step[s->cursor[c]];
        if (step->selects_items && !(is_object && step->is_wildcard && step[1].is_end))
            add_cursor(k, s, s->cursor[c] + 1);
    }
}

/* The other versions of a named type may stand in other places, or may have gained a tag. */
static void join_namesakes(struct mask_stepper *k, struct mask_state *s, bool is_root)
{
    const struct type_group *g = s->own->links->group;
    for (const struct outline *t = g ? g->first : NULL; t; t = t->links->next_in_group) {
        add_state_type(k, s, t);
        s->is_tagged |= !is_root && t == g->first && t->is_tagged;
    }
}

static bool has_marking_cursor(const struct schema_mask *m, const struct mask_state *s)
{
    for (size_t c = 0; c < s->cursors_n; c++)
        if (!m->step[s->cursor[c]].replacement.p)
            return true;
    return false;
}

bool mask_state_is_live(const struct schema_mask *m, const struct mask_state *s)
{
    for (size_t i = 0; i < s->types_n; i++)
        if (s->type[i]->links->leads_to_tag)
            return true;
    return !s->shows_all || s->extent != EXTENT_ALL || has_marking_cursor(m, s);
}

/* Protobuf's bytes, messages and maps are encoded alike, and a version may change one into another.
 * What cannot be followed into the own type is hidden with all of it. */
static bool has_unreachable_marks(const struct schema_mask *m, const struct mask_state *s)
{
    const struct outline *own = s->own;
    bool has_cursor = has_marking_cursor(m, s);
    if (own->kind == OUTLINE_OPAQUE && has_cursor)
        return true;
    for (size_t i = 0; i < s->types_n && own->has_numbers && own->kind != OUTLINE_ARRAY; i++) {
        const struct outline *t = s->type[i];
        if (t->has_numbers && t->kind != own->kind && t->kind != OUTLINE_ARRAY &&
            t->kind != OUTLINE_SCALAR && (has_cursor || t->links->leads_to_tag))
            return true;
    }
    return false;
}

/* A scalar, such as an address in one string, may hold what another version has in marked parts.
 * Only the tags of later versions count, because those of earlier ones could never be lifted. */
static bool stands_for_marked_parts(const struct schema_mask *m, const struct mask_state *s)
{
    uint32_t version = s->own->links->version;
    if (s->own->kind != OUTLINE_SCALAR || s->is_null_branch)
        return false;
    for (size_t i = 0; i < s->types_n; i++) {
        const struct outline *t = s->type[i];
        if ((t->kind == OUTLINE_RECORD || t->kind == OUTLINE_MAP) && !t->is_open &&
            t->links->version != version &&
            (has_marking_cursor(m, s) || (t->links->leads_to_tag && t->links->version > version)))
            return true;
    }
    return false;
}

/* `s` has its own type and the cursors. */
static struct mask_state complete_state(struct mask_stepper *k, struct mask_state s,
                                        const struct counterparts *list, bool is_root)
{
    size_t kept = 0;
    s.is_tagged = has_tag_in_force(k, list);
    for (size_t i = 0; i < list->n; i++)
        add_state_type(k, &s, list->item[i].type);
    join_namesakes(k, &s, is_root);
    enter_unions(k, &s, 0);
    enter_foreign_arrays(k, &s);
    if (s.own->may_be_one_item) {
        enter_single_item(k, &s);
        s.is_tagged |= s.own->item->is_tagged;
    }
    s.types_n = sort_unique(s.type, s.types_n, sizeof(struct outline *), compare_type_ids);
    s.cursors_n = sort_unique(s.cursor, s.cursors_n, sizeof *s.cursor, compare_as_u32);
    for (size_t c = 0; c < s.cursors_n; c++) {
        const struct mask_step *step = &k->mask->step[s.cursor[c]];
        if (!step->is_end)
            s.cursor[kept++] = s.cursor[c];
        else if (step->is_pseudonym)
            s.is_hidden = true;
        else if (!step->replacement.p)
            s.is_marked = true;
        else if (!s.given.p)
            s.given = step->replacement;
    }
    s.cursors_n = kept;
    s.is_marked |=
        s.is_tagged || has_unreachable_marks(k->mask, &s) || stands_for_marked_parts(k->mask, &s);
    s.is_hidden |= s.is_marked;
    return s;
}

/* ---- steps ---- */

/* Is the root one of several types, which the newest version has under the same name? */
static bool is_listed_type(const struct schema_mask *m, const struct outline *own)
{
    const struct type_group *g = m->lists_types ? own->links->group : NULL;
    const struct outline *newest = m->version[m->versions_n - 1].outline.root[0];
    for (const struct outline *t = g ? g->first : NULL; t; t = t->links->next_in_group)
        if (t->links->version == m->versions_n - 1)
            return newest->kind == OUTLINE_UNION || own->has_numbers;
    return false;
}

/* Such a tag hides the whole union, and so it hides the values of each listed type. */
static bool has_tagged_branch(const struct outline *t)
{
    for (uint32_t i = 0; t->kind == OUTLINE_UNION && i < t->n; i++)
        if (t->member[i].is_tagged || t->member[i].type->is_tagged)
            return true;
    return false;
}

/* Another message than the default is related only to its namesakes. If it is also the type of a
 * field, its tag hides it here as it does there. */
struct mask_state mask_state_of_root(struct mask_stepper *k, const struct mask_version *v,
                                     uint32_t root)
{
    const struct schema_mask *m = k->mask;
    struct mask_state s = {.own = v->outline.root[root]};
    struct counterparts list = {0};
    bool is_listed = is_listed_type(m, s.own); /* the others are not versions of it */
    for (size_t i = 0; i < m->versions_n && root == 0 && !is_listed; i++)
        if (m->version[i].format)
            add_counterpart(k, &list, (struct counterpart){.type = m->version[i].outline.root[0]});
    for (uint32_t i = 0; i < m->steps_n; i++)
        if (i == 0 || m->step[i - 1].is_end)
            add_cursor(k, &s, i);
    s = complete_state(k, s, &list, root < v->outline.main_roots_n);
    if (is_listed && has_tagged_branch(m->version[m->versions_n - 1].outline.root[0]))
        s.is_hidden = s.is_marked = s.is_tagged = true;
    mask_list_root(k, &s);
    return s;
}

/* The names of a member in all versions. */
struct name_set {
    struct slice *item;
    size_t n, cap;
};

static void add_names(struct mask_stepper *k, struct name_set *set, const struct slice *name,
                      size_t n)
{
    for (size_t i = 0; i < n; i++) {
        size_t at = 0;
        while (at < set->n && !slice_eq(set->item[at], name[i]))
            at++;
        k->steps -= (int64_t)at;
        if (at < set->n)
            continue;
        set->item = grow_list(k, set->item, set->n, &set->cap, sizeof *set->item);
        set->item[set->n++] = name[i];
    }
}

/* Readers of unframed Avro values take a field that only has another name for the same field. */
static void add_renamed(struct mask_stepper *k, const struct mask_state *from,
                        const struct outline_member *member, struct name_set *names)
{
    const struct outline *own = from->own;
    for (size_t i = 0; i < from->types_n && own->has_positions && !k->mask->is_framed; i++) {
        const struct outline *t = from->type[i];
        size_t position = (size_t)(member - own->member);
        if (!t->has_positions || position >= t->n || t->links->version == own->links->version)
            continue;
        const struct outline_member *other = &t->member[position];
        if (mask_find_key(t, member->name[0]) == t->links->keys_n &&
            mask_find_key(own, other->name[0]) == own->links->keys_n)
            add_names(k, names, other->name, other->names_n);
    }
}

/* Members that share a name, an alias or a number are the same, and so are those that they share
 * one with. A type without such a member contributes what it says about other members. */
static struct counterparts find_members(struct mask_stepper *k, const struct mask_state *from,
                                        struct name_set *names)
{
    struct counterparts list = {0};
    bool *is_listed = arena_zalloc(&k->temporary, from->types_n, sizeof *is_listed);
    for (size_t n = 0; n < names->n && k->steps >= 0; n++) {
        for (size_t i = 0; i < from->types_n; i++, k->steps--) {
            const struct outline *t = from->type[i];
            const struct outline_relations *l = t->links;
            uint32_t at = t->kind == OUTLINE_RECORD ? mask_find_key(t, names->item[n]) : l->keys_n;
            for (; at < l->keys_n && slice_eq(l->key[at].name, names->item[n]); at++) {
                const struct outline_member *m = &t->member[l->key[at].member];
                if (!list.n || list.item[list.n - 1].member != m)
                    add_counterpart(k, &list, (struct counterpart){t, m, m->type});
                add_names(k, names, m->name, m->names_n);
                is_listed[i] = true;
            }
        }
    }
    for (size_t i = 0; i < from->types_n; i++)
        if (!is_listed[i])
            add_counterpart(k, &list,
                            (struct counterpart){from->type[i], NULL, from->type[i]->other});
    return list;
}

const bool *mask_members_named(struct mask_stepper *k, const struct mask_state *from,
                               struct slice name)
{
    bool *is_named = arena_zalloc(&k->temporary, from->own->n + 1, sizeof *is_named);
    struct name_set names = {0};
    add_names(k, &names, &name, 1);
    for (size_t i = 0; i < from->types_n; i++) { /* Protobuf's names have several spellings */
        const struct outline *t = from->type[i];
        for (uint32_t m = 0; t->has_numbers && m < t->n; m++, k->steps--)
            if (mask_step_names(t, &t->member[m], name, false))
                add_names(k, &names, t->member[m].name, 1);
    }
    struct counterparts list = find_members(k, from, &names);
    for (size_t i = 0; i < list.n; i++)
        if (list.item[i].parent == from->own && list.item[i].member)
            is_named[list.item[i].member - from->own->member] = true;
    return is_named;
}

static struct member_declarations find_declarations(const struct schema_mask *m,
                                                    const struct counterparts *list)
{
    struct member_declarations found = {0};
    for (size_t i = 0; i < list->n; i++) {
        const struct counterpart *c = &list->item[i];
        bool declares = c->member || mask_type_is_map(c->parent);
        found.in_any |= declares;
        found.in_newest |= declares && c->parent->links->version == m->versions_n - 1;
    }
    return found;
}

struct mask_state mask_state_of_member(struct mask_stepper *k, const struct mask_state *from,
                                       const struct outline_member *member, struct slice key)
{
    struct mask_state s = {.own = member ? member->type : from->own->other};
    struct name_set names = {0};
    if (member) {
        add_names(k, &names, member->name, member->names_n);
        add_renamed(k, from, member, &names);
    } else if (key.p) {
        add_names(k, &names, &key, 1);
    }
    struct counterparts list = find_members(k, from, &names);
    for (size_t c = 0; c < from->cursors_n; c++) {
        const struct mask_step *step = &k->mask->step[from->cursor[c]];
        bool matches = step->is_wildcard || (key.p && slice_eq(key, step->name));
        for (size_t i = 0; i < list.n && !matches; i++, k->steps--)
            matches = list.item[i].member &&
                      mask_step_names(list.item[i].parent, list.item[i].member, step->name, false);
        if (matches)
            add_cursor(k, &s, from->cursor[c] + 1);
    }
    s = complete_state(k, s, &list, false);
    bool is_declared = mask_is_declared(k->mask, from, find_declarations(k->mask, &list));
    mask_list_member(k, from, member, key, is_declared, &s);
    return s;
}

/* A pointer passes through an array, with or without a step for its items. A version that has no
 * array there describes each of the items. So does an object that allows one only by omitting
 * `type`. */
struct mask_state mask_state_of_item(struct mask_stepper *k, const struct mask_state *from)
{
    struct mask_state s = {.own = from->own->item};
    struct counterparts list = {0};
    for (size_t i = 0; i < from->types_n; i++) {
        const struct outline *t = from->type[i];
        add_counterpart(k, &list, (struct counterpart){t, NULL, t->item});
        if (t->item ? t->item->is_open && t->kind == OUTLINE_RECORD && !t->is_open
                    : t->kind != OUTLINE_UNION)
            add_state_type(k, &s, t);
    }
    for (size_t c = 0; c < from->cursors_n; c++)
        add_cursor(k, &s, from->cursor[c] + k->mask->step[from->cursor[c]].selects_items);
    s = complete_state(k, s, &list, false);
    mask_list_item(k, from, &s);
    return s;
}

static bool has_branch(const struct outline *t, struct slice name)
{
    return mask_find_key(t, name) < t->links->keys_n;
}

/* In each version, it is the branch with the same name, or else any that the own union lacks. Tags
 * on the branches have been applied to the union. */
struct mask_state mask_state_of_branch(struct mask_stepper *k, const struct mask_state *from,
                                       const struct outline_member *branch)
{
    struct slice name = branch->name[0];
    struct mask_state s = {.own = branch->type, .is_null_branch = slice_eq_str(name, "null")};
    for (size_t i = 0; i < from->types_n; i++) {
        const struct outline *t = from->type[i];
        if (t->kind != OUTLINE_UNION &&
            (slice_eq(t->name, name) || !has_branch(from->own, t->name)))
            add_state_type(k, &s, t);
        for (uint32_t b = 0; t->kind == OUTLINE_UNION && b < t->n; b++, k->steps--) {
            struct slice other = t->member[b].name[0];
            if (slice_eq(other, name) || (!has_branch(t, name) && !has_branch(from->own, other)))
                add_state_type(k, &s, t->member[b].type);
        }
    }
    for (size_t c = 0; c < from->cursors_n; c++)
        add_cursor(k, &s, from->cursor[c]);
    if (!s.is_null_branch && !s.own->item && has_branch(from->own, SLICE_LIT("array")))
        enter_single_item(k, &s);
    s = complete_state(k, s, &(struct counterparts){0}, false);
    mask_list_branch(k, from, branch, &s);
    return s;
}
