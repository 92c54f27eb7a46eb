/* Walks the plans of two masks together. Plans are what masking does, so this finds whatever a
 * change shows, regardless of the marks, lists and schemas by which it does so. */
#include "base/map.h"
#include "base/mem.h"
#include "schema/mask_internal.h"

/* One part of a value under both masks. A type is NULL where the schema has no such part. */
struct part_pair {
    struct walk_position was, now;
    struct slice pointer;
};

struct pair_walk {
    bool seeks_new; /* parts that only the new schema declares; else those that were hidden */
    bool in_closed; /* the old mask shows only listed parts of the pair that is being expanded */
    struct arena arena;
    struct map seen;
    struct part_pair *item;
    size_t n, cap;
    int64_t steps;
};

static const struct mask_place *place_at(struct walk_position at)
{
    return !at.edge ? NULL : at.edge->is_closed ? at.edge->parts : at.edge->into;
}

static bool hides_anything(const struct mask_edge *e)
{
    return e && (e->is_hidden || e->into || e->hides_scalar || e->hides_container || e->is_closed);
}

static void add_pair(struct pair_walk *w, struct part_pair pair, struct slice step)
{
    static const struct mask_edge unlisted = {.is_hidden = true};
    const struct mask_edge *now = pair.now.edge;
    if (w->in_closed && !pair.was.type) /* no pointer has reached a part that did not exist */
        pair.was.edge = &unlisted;
    const void *key[] = {pair.was.type, pair.was.edge, pair.now.type, now};
    w->steps--;
    if (!pair.now.type || (now && now->is_hidden && !now->kind.p) ||
        (!w->seeks_new && !hides_anything(pair.was.edge)) ||
        map_put(&w->seen, slice_of(key, sizeof key), w))
        return;
    if (step.p) {
        struct bytes pointer = {0};
        bytes_add_slice(&pointer, pair.pointer);
        mask_add_step(&pointer, step);
        pair.pointer = arena_copy(&w->arena, bytes_slice(&pointer));
        bytes_free(&pointer);
    }
    MEM_ROOM(w->item, w->n, w->cap, 16);
    w->item[w->n++] = pair;
}

/* ---- members ---- */

static struct walk_position member_position(struct walk_position at, uint32_t i)
{
    return (struct walk_position){at.type->member[i].type,
                                  place_at(at) ? &place_at(at)->member[i] : NULL};
}

/* The member that has this name, alias or number, or `n`. */
static uint32_t member_called(const struct outline *t, struct slice name)
{
    const struct outline_relations *l = t->links;
    uint32_t first = mask_find_key(t, name);
    for (uint32_t i = first; i < l->keys_n && slice_eq(l->key[i].name, name); i++)
        if (slice_eq(t->member[l->key[i].member].name[0], name))
            return l->key[i].member;
    return first < l->keys_n ? l->key[first].member : t->n;
}

static struct walk_position named_position(struct walk_position at, struct slice name)
{
    uint32_t i = at.type ? member_called(at.type, name) : 0;
    if (at.type && i < at.type->n)
        return member_position(at, i);
    if (!at.type || !at.type->other)
        return (struct walk_position){0};
    return (struct walk_position){at.type->other,
                                  place_at(at) ? mask_edge_named(place_at(at), name) : NULL};
}

static bool is_also_called(const struct outline_member *m, struct slice name)
{
    for (uint32_t i = 0; i < m->names_n; i++)
        if (slice_eq(m->name[i], name))
            return true;
    return false;
}

/* A member also continues those whose name or number it has newly taken. */
static void pair_member(struct pair_walk *w, struct part_pair of, uint32_t i)
{
    const struct outline *t = of.was.type;
    const struct outline_member *m = &of.now.type->member[i];
    struct part_pair pair = {named_position(of.was, m->name[0]), member_position(of.now, i),
                             of.pointer};
    uint32_t same = t ? member_called(t, m->name[0]) : 0;
    bool is_known = t && same < t->n;
    for (uint32_t k = 1; t && k < m->names_n; k++) {
        uint32_t other = member_called(t, m->name[k]);
        if (other == t->n || (same < t->n && is_also_called(&t->member[same], m->name[k])))
            continue;
        add_pair(w, (struct part_pair){member_position(of.was, other), pair.now, of.pointer},
                 m->name[0]);
        is_known = true;
    }
    if (w->seeks_new && !is_known)
        pair.was = (struct walk_position){0};
    if (pair.was.type || !is_known)
        add_pair(w, pair, m->name[0]);
}

/* The names that one of the two plans treats specially, and the new schema does not declare. */
static void pair_undeclared(struct pair_walk *w, struct part_pair of,
                            const struct mask_place *place)
{
    for (uint32_t i = 0; place && i < place->n; i++) {
        struct slice name = place->member[i].name;
        if (member_called(of.now.type, name) == of.now.type->n)
            add_pair(w,
                     (struct part_pair){named_position(of.was, name), named_position(of.now, name),
                                        of.pointer},
                     name);
    }
}

static void pair_parts(struct pair_walk *w, struct part_pair of)
{
    const struct outline *was = of.was.type, *now = of.now.type;
    const struct mask_place *in_was = place_at(of.was), *in_now = place_at(of.now);
    struct part_pair other = {{was ? was->other : NULL, in_was ? &in_was->other : NULL},
                              {now->other, in_now ? &in_now->other : NULL},
                              of.pointer};
    struct part_pair item = {{was ? was->item : NULL, in_was ? &in_was->item : NULL},
                             {now->item, in_now ? &in_now->item : NULL},
                             of.pointer};
    for (uint32_t i = 0; i < now->n; i++)
        pair_member(w, of, i);
    if (!w->seeks_new) {
        pair_undeclared(w, of, in_was);
        pair_undeclared(w, of, in_now);
    }
    if (!w->seeks_new || (now->other && !now->other->is_open))
        add_pair(w, other, SLICE_LIT("*"));
    if (!w->seeks_new || (now->item && !now->item->is_open))
        add_pair(w, item, SLICE_LIT("*"));
}

/* ---- unions ---- */

static bool is_union_at(struct walk_position at)
{
    return at.type && at.type->kind == OUTLINE_UNION;
}

/* A branch continues the one with its name, or else any of its kind. */
static void pair_branch(struct pair_walk *w, struct part_pair of, struct slice name)
{
    const struct outline *t = of.was.type;
    if (slice_eq_str(name, "null"))
        return;
    if (!is_union_at(of.was)) {
        add_pair(w, of, SLICE_NULL);
        return;
    }
    uint32_t same = member_called(t, name), found = 0;
    for (uint32_t i = 0; i < t->n; i++) {
        if (same < t->n ? i != same
                        : t->member[i].type->kind != of.now.type->kind ||
                              slice_eq_str(t->member[i].name[0], "null"))
            continue;
        add_pair(w, (struct part_pair){member_position(of.was, i), of.now, of.pointer}, SLICE_NULL);
        found++;
    }
    if (found == 0)
        add_pair(w, (struct part_pair){{0}, of.now, of.pointer}, SLICE_NULL);
}

static void pair_branches(struct pair_walk *w, struct part_pair of)
{
    const struct outline *t = of.now.type;
    if (!is_union_at(of.now))
        pair_branch(w, of, t->name);
    for (uint32_t i = 0; is_union_at(of.now) && i < t->n; i++)
        pair_branch(w, (struct part_pair){of.was, member_position(of.now, i), of.pointer},
                    t->member[i].name[0]);
}

/* ---- one part ---- */

static bool shows_more_itself(struct part_pair p)
{
    static const struct mask_edge copied;
    const struct mask_edge *was = p.was.edge, *now = p.now.edge ? p.now.edge : &copied;
    const struct outline *t = p.now.type;
    bool has_scalar = !t || t->kind == OUTLINE_SCALAR || t->admits_scalar ||
                      (t->kind == OUTLINE_UNION && was->kind.p);
    if (now->kind.p && mask_hides_shape(was, false) && !slice_eq(was->kind, now->kind))
        return true;
    if (now->is_hidden)
        return false;
    return was->is_hidden || (was->hides_scalar && has_scalar && !now->hides_scalar) ||
           (was->hides_container && t && t->kind != OUTLINE_SCALAR && !now->hides_container);
}

/* Protobuf's timestamps and wrappers have members, but are listed like scalars. */
static bool stays_one_value(struct part_pair p)
{
    return p.now.type->is_one_value && p.was.type &&
           (p.was.type->kind == OUTLINE_SCALAR || (p.was.type->is_one_value && !place_at(p.was)));
}

static bool is_new_and_visible(struct part_pair p)
{
    const struct outline *t = p.now.type;
    return !p.was.type && !(p.now.edge && mask_hides_shape(p.now.edge, false)) &&
           (t->kind == OUTLINE_SCALAR || t->kind == OUTLINE_OPAQUE || t->may_be_scalar ||
            (t->kind == OUTLINE_RECORD && t->n == 0 && t->other && t->other->is_open));
}

static struct slice walk_pairs(struct pair_walk *w, const struct mask_edge *was,
                               const struct mask_edge *now)
{
    struct part_pair root = {{was->type, was}, {now->type, now}, SLICE_LIT("")};
    if (!now->type) /* bytes */
        return !w->seeks_new && shows_more_itself(root) ? root.pointer : SLICE_NULL;
    w->n = 0;
    w->in_closed = false;
    add_pair(w, root, SLICE_NULL);
    for (size_t i = 0; i < w->n && w->steps >= 0; i++) {
        struct part_pair p = w->item[i];
        if (w->seeks_new ? is_new_and_visible(p) : shows_more_itself(p))
            return p.pointer;
        if (p.now.edge && (p.now.edge->is_hidden || p.now.edge->hides_container))
            continue;
        w->in_closed = !w->seeks_new && p.was.edge->is_closed && !stays_one_value(p);
        if (is_union_at(p.was) || is_union_at(p.now))
            pair_branches(w, p);
        else
            pair_parts(w, p);
    }
    return SLICE_NULL;
}

static bool hides_new_parts(const struct schema_mask *m)
{
    return m->is_closed || m->needs_declaration;
}

static bool has_root_named(const struct outliner *o, struct slice name)
{
    for (uint32_t i = 0; i < o->roots_n; i++)
        if (o->root[i] && slice_eq(o->root[i]->name, name))
            return true;
    return false;
}

/* Returns false if it is too complex to tell. Keeps a pointer that has been found before. */
static bool compare_versions(struct pair_walk *w, const struct schema_mask *was, size_t i,
                             const struct schema_mask *now, size_t k, struct slice *pointer)
{
    const struct outliner *a = &was->version[i].outline, *b = &now->version[k].outline;
    if (was->is_too_complex || now->is_too_complex)
        return false;
    w->steps = MASK_PLAN_STEPS;
    for (uint32_t x = 0; x < a->roots_n && !pointer->p; x++) {
        for (uint32_t y = 0; y < b->roots_n && !pointer->p; y++) {
            /* A new Protobuf message that a frame can select is compared with the default one. */
            bool is_new =
                x == 0 && y > 0 && hides_new_parts(was) && !has_root_named(a, b->root[y]->name);
            if (x + y > 0 && !is_new &&
                !(a->root[x] && b->root[y] && slice_eq(a->root[x]->name, b->root[y]->name)))
                continue;
            const struct mask_plan *before = mask_plan_of(was, &was->version[i], x);
            const struct mask_plan *after = mask_plan_of(now, &now->version[k], y);
            if (before->is_too_complex || after->is_too_complex)
                return false;
            *pointer = walk_pairs(w, &before->root, &after->root);
        }
    }
    return w->steps >= 0;
}

static bool finish_walk(struct pair_walk *w, bool is_complete, struct arena *a,
                        struct slice *pointer)
{
    if (pointer->p)
        *pointer = slice_str(arena_strdup(a, *pointer));
    arena_free(&w->arena);
    map_free(&w->seen);
    mem_free(w->item);
    return is_complete;
}

bool schema_mask_find_exposed(const struct schema_mask *was, const struct schema_mask *now,
                              struct arena *a, struct slice *pointer)
{
    struct pair_walk w = {0};
    size_t last = was->versions_n - 1, newest = now->versions_n - 1;
    bool is_complete = true;
    *pointer = SLICE_NULL;
    for (size_t i = 0; i <= last && i < newest && is_complete; i++)
        is_complete = compare_versions(&w, was, i, now, i, pointer);
    /* Marks alone match so generously that schema_mask_find_shown must compare them. */
    if (is_complete &&
        (hides_new_parts(was) || hides_new_parts(now) || was->listed_n + now->listed_n > 0))
        is_complete = compare_versions(&w, was, last, now, newest, pointer);
    return finish_walk(&w, is_complete, a, pointer);
}

bool schema_mask_find_added(const struct schema_mask *was, const struct schema_mask *now,
                            struct arena *a, struct slice *pointer)
{
    struct pair_walk w = {.seeks_new = true};
    *pointer = SLICE_NULL;
    return finish_walk(
        &w, compare_versions(&w, was, was->versions_n - 1, now, now->versions_n - 1, pointer), a,
        pointer);
}
