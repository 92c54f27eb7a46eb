/* Answers questions about a mask from its plans, so that the answers are what masking does. */
#include "base/field_path.h"
#include "base/json.h"
#include "base/map.h"
#include "schema/mask_internal.h"

/* ---- following a pointer ---- */

enum question { DOES_IT_MATCH, IS_ANY_HIDDEN, IS_ALL_HIDDEN };
enum finding { FINDS_VISIBLE = 1, FINDS_HIDDEN = 2, FINDS_HIDDEN_PART = 4, FINDS_NO_ANSWER = 8 };

struct pointer_walk {
    enum question question;
    struct arena arena;
    int64_t steps;
    int depth;
};

static unsigned follow_pointer(struct pointer_walk *w, struct walk_position at,
                               struct slice pointer);

/* A JSON Schema without a type allows arrays, but seldom means them. */
static bool has_described_items(const struct outline *t)
{
    return t->item && (t->kind == OUTLINE_ARRAY || !t->item->is_open);
}

static unsigned follow_branches(struct pointer_walk *w, const struct outline *t,
                                const struct mask_place *place, struct slice pointer)
{
    struct slice rest = pointer, name = mask_take_step(&rest, &w->arena);
    unsigned named = 0, found = 0;
    for (uint32_t i = 0; i < t->n; i++) {
        struct walk_position branch = {t->member[i].type, place ? &place->member[i] : NULL};
        if (slice_eq(t->member[i].name[0], name))
            named = follow_pointer(w, branch, rest);
        found |= follow_pointer(w, branch, pointer);
    }
    return named | found;
}

static unsigned follow_members(struct pointer_walk *w, const struct outline *t,
                               const struct mask_place *place, struct slice pointer)
{
    struct slice rest = pointer, name = mask_take_step(&rest, &w->arena);
    bool is_wildcard = field_path_read(pointer, FIELD_PATH_AS_MASK).is_wildcard, is_listed = false;
    bool takes_all = is_wildcard && (w->question != IS_ALL_HIDDEN || !t->other);
    unsigned found = 0;
    w->steps -= place ? place->n : t->n;
    for (uint32_t i = 0; i < t->n; i++) {
        struct walk_position member = {t->member[i].type, place ? &place->member[i] : NULL};
        if (takes_all || mask_step_names(t, &t->member[i], name, w->question == IS_ANY_HIDDEN))
            found |= follow_pointer(w, member, rest);
        else if (t->n == 1 && t->has_positions && w->question == IS_ANY_HIDDEN)
            found |= follow_pointer(w, member, pointer); /* `index` takes it for a union */
        is_listed |= mask_step_names(t, &t->member[i], name, false);
    }
    for (uint32_t i = t->n; place && takes_all && i < place->n; i++)
        found |= follow_pointer(w, (struct walk_position){t->other, &place->member[i]}, rest);
    /* An object that lists members does not describe others merely by allowing them. */
    if (is_listed || !t->other || (w->question == DOES_IT_MATCH && t->n && t->other->is_open))
        return found;
    const struct mask_edge *other = place ? mask_edge_named(place, name) : NULL;
    return found | follow_pointer(w, (struct walk_position){t->other, other}, rest);
}

static unsigned follow_pointer(struct pointer_walk *w, struct walk_position at,
                               struct slice pointer)
{
    const struct outline *t = at.type;
    const struct mask_place *place = at.edge ? at.edge->into : NULL;
    if (at.edge && at.edge->is_hidden)
        return FINDS_HIDDEN;
    bool hides_container = at.edge && at.edge->hides_container;
    bool hides_declared_part = place && !place->hides_only_undeclared;
    if (!pointer.n)
        return FINDS_VISIBLE | (hides_declared_part || hides_container ? FINDS_HIDDEN_PART : 0);
    if (hides_container)
        return FINDS_HIDDEN;
    if (!t || t->kind == OUTLINE_SCALAR)
        return 0;
    if (t->kind == OUTLINE_OPAQUE || (t->is_open && !place))
        return FINDS_VISIBLE;
    if (--w->steps < 0)
        return FINDS_NO_ANSWER;
    if (w->depth == MASK_PATH_DEPTH_MAX)
        return 0; /* no valid value nests so deeply */
    w->depth++;
    unsigned found = t->kind == OUTLINE_UNION ? follow_branches(w, t, place, pointer)
                                              : follow_members(w, t, place, pointer);
    struct slice in_item = field_path_in_array(pointer);
    struct walk_position item = {t->item, place ? &place->item : NULL};
    bool is_selected = in_item.n < pointer.n;
    bool repeats = t->item == t && !is_selected && (!place || place->item.into == place);
    if (!repeats &&
        (has_described_items(t) || (t->item && is_selected && w->question == IS_ANY_HIDDEN)))
        found |= follow_pointer(w, item, in_item);
    else if (place && place->item.is_unlisted && w->question == IS_ANY_HIDDEN)
        found |= FINDS_HIDDEN; /* `index` passes through an array that the schema merely allows */
    w->depth--;
    return found;
}

static unsigned ask_versions(const struct schema_mask *m, enum question question,
                             struct slice pointer)
{
    unsigned found = m->is_too_complex ? FINDS_NO_ANSWER : 0;
    for (size_t i = 0; i < m->versions_n && !(found & FINDS_NO_ANSWER); i++) {
        const struct mask_version *v = &m->version[i];
        uint32_t roots_n = question == IS_ALL_HIDDEN ? v->outline.main_roots_n : v->outline.roots_n;
        for (uint32_t root = 0; root < roots_n; root++) {
            struct pointer_walk w = {.question = question, .steps = MASK_QUERY_STEPS};
            const struct mask_plan *plan =
                question == DOES_IT_MATCH ? NULL : mask_plan_of(m, v, root);
            struct walk_position at = {v->outline.root[root], plan ? &plan->root : NULL};
            /* A message that is hidden whole says nothing about the fields of the others. */
            if (plan && plan->root.is_hidden && root >= v->outline.main_roots_n)
                found |= follow_pointer(&w, (struct walk_position){at.type, NULL}, pointer)
                             ? FINDS_HIDDEN
                             : 0;
            else
                found |= plan && plan->is_too_complex ? FINDS_NO_ANSWER
                                                      : follow_pointer(&w, at, pointer);
            arena_free(&w.arena);
        }
    }
    return found;
}

bool schema_mask_has_marks(const struct schema_mask *m)
{
    return m->has_marks;
}

size_t schema_mask_newest(const struct schema_mask *m)
{
    return m->versions_n - 1;
}

bool schema_mask_matches(const struct schema_mask *m, struct slice pointer)
{
    return ask_versions(m, DOES_IT_MATCH, pointer) != 0;
}

bool schema_mask_hides(const struct schema_mask *m, struct slice pointer)
{
    return m->has_marks && (ask_versions(m, IS_ANY_HIDDEN, pointer) & ~(unsigned)FINDS_VISIBLE);
}

bool schema_mask_covers(const struct schema_mask *m, struct slice pointer)
{
    return m->has_marks && ask_versions(m, IS_ALL_HIDDEN, pointer) == FINDS_HIDDEN;
}

bool schema_mask_ignores_root_tag(const struct schema_mask *m)
{
    const struct outliner *o = &m->version[m->versions_n - 1].outline;
    for (uint32_t i = 0; i < o->main_roots_n && !m->is_too_complex; i++)
        if (o->root[i] && o->root[i]->is_tagged && o->root[i]->kind == OUTLINE_RECORD)
            return true;
    return false;
}

/* ---- listing ---- */

struct field_lister {
    schema_mask_field_seen seen;
    void *arg;
    size_t version;
    bool only_impossible;
    struct map listed; /* pointers */
    struct bytes pointer;
    size_t scalar_pointer_n; /* see schema_mask_field */
    const struct mask_place *path[MASK_PATH_DEPTH_MAX];
    int depth;
    int64_t steps;
};

void mask_add_step(struct bytes *pointer, struct slice name)
{
    bytes_add_u8(pointer, '/');
    json_pointer_escape(name, pointer);
}

bool mask_names_branches(const struct outline *t)
{
    uint32_t containers = 0;
    for (uint32_t i = 0; i < t->n; i++)
        containers += t->member[i].type->kind != OUTLINE_SCALAR;
    return containers > 1;
}

static void list_edge(struct field_lister *l, const struct mask_edge *e, struct slice step);

static bool is_also_scalar(const struct outline *t)
{
    for (uint32_t i = 0; t->kind == OUTLINE_UNION && i < t->n; i++)
        if (t->member[i].type->kind == OUTLINE_SCALAR &&
            !slice_eq_str(t->member[i].name[0], "null"))
            return true;
    return t->may_be_scalar;
}

static void list_place(struct field_lister *l, const struct mask_place *place)
{
    const struct outline *t = place->type;
    size_t outer_scalar_n = l->scalar_pointer_n;
    bool has_steps = t->kind != OUTLINE_UNION || mask_names_branches(t);
    for (int i = 0; i < l->depth; i++)
        if (l->path[i] == place)
            return;
    if (l->depth == MASK_PATH_DEPTH_MAX)
        return;
    l->path[l->depth++] = place;
    if (outer_scalar_n == 0 && is_also_scalar(t))
        l->scalar_pointer_n = l->pointer.n;
    for (uint32_t i = 0; i < place->n; i++)
        list_edge(l, &place->member[i], has_steps ? place->member[i].name : SLICE_NULL);
    list_edge(l, &place->other, SLICE_LIT("*"));
    if (has_described_items(t))
        list_edge(l, &place->item, SLICE_LIT("*"));
    l->scalar_pointer_n = outer_scalar_n;
    l->depth--;
}

static bool is_compared_on_path(const struct field_lister *l, const struct mask_edge *e)
{
    if (e->is_partial)
        return true;
    for (int i = 0; i < l->depth; i++)
        if (l->path[i]->type->compares_parts ||
            (l->path[i]->type->compares_items && i + 1 < l->depth))
            return true;
    return false;
}

/* A NULL step adds nothing to the pointer. */
static void list_edge(struct field_lister *l, const struct mask_edge *e, struct slice step)
{
    size_t before = l->pointer.n;
    if (--l->steps < 0 || l->listed.n == MASK_LISTED_MAX || (!e->is_hidden && !e->into))
        return;
    if (!l->only_impossible && (e->is_undeclared || (e->into && e->into->hides_only_undeclared)))
        return;
    if (step.p)
        mask_add_step(&l->pointer, step);
    struct slice pointer = l->pointer.n ? bytes_slice(&l->pointer) : SLICE_LIT("");
    if (e->into)
        list_place(l, e->into);
    else if ((!l->only_impossible || e->replacement == MASK_IMPOSSIBLE) &&
             !map_put(&l->listed, pointer, l))
        l->seen(l->arg,
                &(struct schema_mask_field){pointer, l->version, e->is_tagged, e->rejects_given,
                                            e->replacement, is_compared_on_path(l, e),
                                            l->depth > 0 && e == &l->path[l->depth - 1]->other,
                                            l->depth > 0 ? l->path[l->depth - 1] : NULL, e,
                                            slice_of(pointer.p, l->scalar_pointer_n)});
    l->pointer.n = before;
}

static bool list_fields(const struct schema_mask *m, bool only_impossible,
                        schema_mask_field_seen seen, void *arg)
{
    struct field_lister l = {.seen = seen, .arg = arg, .only_impossible = only_impossible};
    bool is_complete = !m->is_too_complex;
    for (l.version = m->versions_n; l.version-- > 0 && !m->is_too_complex;) {
        const struct mask_version *v = &m->version[l.version];
        l.steps = MASK_QUERY_STEPS;
        for (uint32_t root = 0; root < v->outline.main_roots_n; root++) {
            const struct mask_plan *plan = mask_plan_of(m, v, root);
            is_complete &= !plan->is_too_complex;
            list_edge(&l, &plan->root, SLICE_NULL);
        }
    }
    map_free(&l.listed);
    bytes_free(&l.pointer);
    return is_complete;
}

bool schema_mask_fields(const struct schema_mask *m, schema_mask_field_seen seen, void *arg)
{
    return list_fields(m, false, seen, arg);
}

void schema_mask_impossible_fields(const struct schema_mask *m, schema_mask_field_seen seen,
                                   void *arg)
{
    (void)list_fields(m, true, seen, arg);
}

/* ---- recursive types ---- */

/* A reference in a JSON Schema is a type of its own, so records are compared by their members. */
static bool shows_field_again(struct walk_position at, struct slice field, struct slice link)
{
    const struct outline *t = at.type;
    const struct mask_place *place = at.edge ? at.edge->into : NULL;
    return t && t->kind == OUTLINE_RECORD && !(at.edge && at.edge->is_hidden) &&
           mask_find_key(t, field) < t->links->keys_n &&
           mask_find_key(t, link) < t->links->keys_n &&
           !(place && mask_edge_named(place, field)->is_hidden);
}

/* The record may be the member itself, a branch of it, an item or a map's value. */
static bool holds_record_again(const struct mask_edge *e, struct slice field)
{
    const struct outline *t = e->type;
    const struct mask_place *in = e->into;
    if (!t || e->is_hidden)
        return false;
    struct walk_position item = {t->item, in ? &in->item : NULL};
    struct walk_position value = {t->other, in ? &in->other : NULL};
    bool holds = shows_field_again((struct walk_position){t, e}, field, e->name) ||
                 shows_field_again(item, field, e->name) ||
                 shows_field_again(value, field, e->name);
    for (uint32_t i = 0; t->kind == OUTLINE_UNION && i < t->n && !holds; i++) {
        struct walk_position branch = {t->member[i].type, in ? &in->member[i] : NULL};
        holds = shows_field_again(branch, field, e->name);
    }
    return holds;
}

struct slice schema_mask_recursion(const struct schema_mask_field *f)
{
    const struct mask_place *place = f->parent;
    for (uint32_t i = 0; place && !f->is_tagged && f->edge->name.p && i < place->type->n; i++)
        if (holds_record_again(&place->member[i], f->edge->name))
            return place->member[i].name;
    return SLICE_NULL;
}
