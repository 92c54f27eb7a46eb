/* Makes the plan of one version: a place for each different state that its values can reach. Equal
 * states share a place, which ends the recursion of recursive schemas. */
#include "base/json_scan.h"
#include "base/map.h"
#include "base/mem.h"
#include "schema/mask_internal.h"

#include <stdatomic.h>
#include <stdlib.h>

/* What is hidden in a part, as bits. */
enum { HIDES_UNDECLARED = 1, HIDES_DECLARED = 2 };

struct planned_place {
    struct mask_place place; /* must be first */
    struct mask_state state;
    unsigned hides;
    struct planned_place *older, *newer;
};

struct planner {
    struct mask_stepper k; /* its arena is reset for each edge */
    const struct mask_version *version;
    struct arena *arena; /* the plan's */
    struct arena states;
    struct map places; /* by their states */
    struct planned_place *first, *last;
    struct bytes text;
    bool needs_validation;
};

static void *copy_list(struct arena *a, const void *list, size_t bytes)
{
    return bytes ? memcpy(arena_alloc(a, bytes), list, bytes) : NULL;
}

/* The edges of a new place are planned later. */
static const struct mask_place *place_of_state(struct planner *p, const struct mask_state *s)
{
    size_t types_bytes = s->types_n * sizeof(struct outline *);
    size_t cursors_bytes = s->cursors_n * sizeof *s->cursor;
    size_t listed_bytes = s->listed_n * sizeof *s->listed;
    bytes_clear(&p->text);
    bytes_add_be32(&p->text, s->own->links->id);
    bytes_add_be32(&p->text, (uint32_t)s->types_n);
    bytes_add_be32(&p->text, (uint32_t)s->listed_n << 1 | s->shows_all);
    bytes_add_u8(&p->text, (uint8_t)s->extent);
    bytes_add(&p->text, s->listed, listed_bytes);
    bytes_add(&p->text, s->type, types_bytes);
    bytes_add(&p->text, s->cursor, cursors_bytes);
    struct planned_place *at = map_get(&p->places, bytes_slice(&p->text));
    if (at)
        return &at->place;
    at = arena_alloc(p->arena, sizeof *at);
    *at = (struct planned_place){.place.type = s->own, .state = *s, .older = p->last};
    at->state.type = copy_list(&p->states, s->type, types_bytes);
    at->state.cursor = copy_list(&p->states, s->cursor, cursors_bytes);
    at->state.listed = copy_list(&p->states, s->listed, listed_bytes);
    *(p->last ? &p->last->newer : &p->first) = at;
    p->last = at;
    map_put(&p->places, bytes_slice(&p->text), at);
    return &at->place;
}

static bool may_be_absent(const struct mask_target *t)
{
    if (!t->parent)
        return false;
    return !(t->member    ? t->member->is_required
             : t->is_item ? t->parent->needs_items
                          : t->parent->needs_others);
}

/* Whether an unlisted part was present must not show. So it is removed even if some values need it,
 * and those are completed afterwards. */
static bool removes_needed_part(struct planner *p, const struct mask_edge *e,
                                const struct mask_target *t)
{
    bool removes = (e->is_unlisted || e->hides_scalar || e->hides_container) && t->parent &&
                   p->version->format->complete && (!t->member || t->member->is_conditional);
    p->needs_validation |= removes;
    return removes;
}

static enum mask_replacement encode_replacement(struct planner *p, const struct mask_target *t,
                                                struct slice given)
{
    struct mask_target with = *t;
    with.given = given;
    bytes_clear(&p->text);
    return p->version->format->replace(p->version->outline.context, &with, &p->text);
}

static enum mask_replacement neutral_replacement(struct planner *p, const struct mask_edge *e,
                                                 const struct mask_target *t)
{
    /* An object that is null stays so, and no other scalar may be told from that. */
    if (e->hides_scalar && encode_replacement(p, t, SLICE_LIT("null")) == MASK_GIVEN)
        return MASK_NULL;
    bytes_clear(&p->text);
    if (may_be_absent(t) || removes_needed_part(p, e, t))
        return MASK_ABSENT;
    /* Replacing the value of an unknown key would leave that key, which may be the data. */
    bool keeps_key = t->parent && !t->member && !t->is_item && !e->name.p;
    return keeps_key ? MASK_IMPOSSIBLE : encode_replacement(p, t, SLICE_NULL);
}

/* A given replacement that an older version rejects does not keep its values from being masked. */
static void choose_replacement(struct planner *p, struct mask_edge *e, struct mask_target t)
{
    struct mask_findings findings = {0};
    t.findings = &findings;
    e->replacement = t.given.p ? encode_replacement(p, &t, t.given) : MASK_ABSENT;
    e->rejects_given = e->replacement == MASK_IMPOSSIBLE;
    if (e->replacement != MASK_GIVEN)
        e->replacement = neutral_replacement(p, e, &t);
    if (e->replacement != MASK_IMPOSSIBLE && p->text.n)
        e->bytes = arena_copy(p->arena, bytes_slice(&p->text));
    e->is_partial = findings.is_partial;
    e->is_searched = findings.is_searched;
    e->uses_inner = t.inner_n > 0 && __builtin_popcountll(findings.inner_used) == (int)t.inner_n;
    p->k.steps -= MASK_EDGE_STEPS + (int64_t)p->text.n;
}

/* The replacements whose pointers lead on into a hidden part. */
static void find_inner_values(struct planner *p, const struct mask_state *s, struct mask_target *t)
{
    struct mask_given *inner = NULL;
    for (size_t c = 0; c < s->cursors_n && t->inner_n < MASK_INNER_MAX; c++) {
        const struct mask_step *step = &p->k.mask->step[s->cursor[c]];
        if (!step->replacement.p)
            continue;
        bytes_clear(&p->text);
        for (; !step->is_end; step++)
            mask_add_step(&p->text, step->name);
        if (!inner)
            t->inner = inner = arena_zalloc(&p->k.temporary, MASK_INNER_MAX, sizeof *inner);
        inner[t->inner_n++] = (struct mask_given){
            arena_copy(&p->k.temporary, bytes_slice(&p->text)), step->replacement};
    }
}

static void set_pseudonym(struct mask_edge *e, struct slice kind, struct mask_id_fit fit)
{
    e->is_hidden = !e->hides_scalar;
    e->kind = kind;
    e->kind_digest = (uint32_t)hash_bytes(kind, 0) | 1;
    e->fit = fit;
}

/* Consumes the state. */
static void plan_edge(struct planner *p, struct mask_edge *e, struct mask_state s,
                      struct mask_target t)
{
    const struct mask_version *v = p->version;
    e->type = t.type = s.own;
    e->is_hidden = s.is_hidden;
    e->is_tagged = s.is_tagged;
    e->is_unlisted = s.is_unlisted;
    e->is_undeclared = s.is_undeclared;
    e->hides_scalar = s.hides_scalar;
    e->hides_container = s.hides_container;
    e->is_closed = s.is_closed;
    e->listed_since = s.listed_since;
    e->ordinal = t.ordinal;
    t.given = s.given;
    if (s.kind.p)
        set_pseudonym(e, s.kind, v->format->fit_ids(v->outline.context, &t));
    if (s.is_unlisted && t.parent && t.parent->kind == OUTLINE_UNION)
        t = (struct mask_target){.type = t.parent}; /* the index of the branch is replaced too */
    if (s.is_hidden)
        find_inner_values(p, &s, &t);
    if (s.is_hidden || s.hides_scalar || s.hides_container || s.listed_since > 0)
        choose_replacement(p, e, t);
    if (!s.is_hidden && !s.hides_container && s.own->kind != OUTLINE_SCALAR &&
        s.own->kind != OUTLINE_OPAQUE && mask_state_is_live(p->k.mask, &s))
        e->into = e->parts = place_of_state(p, &s);
    p->k.steps -= MASK_EDGE_STEPS;
    arena_reset(&p->k.temporary);
}

/* Keys that the own type does not list, but a pointer or another version does. */
struct key_list {
    struct map seen;
    struct slice *item;
    size_t n, cap;
};

static void note_key(struct key_list *keys, const struct outline *own, struct slice name)
{
    if (mask_find_key(own, name) < own->links->keys_n || map_put(&keys->seen, name, keys))
        return;
    MEM_ROOM(keys->item, keys->n, keys->cap, 8);
    keys->item[keys->n++] = name;
}

static void find_keys(struct planner *p, const struct mask_state *s, struct key_list *keys)
{
    for (size_t c = 0; c < s->cursors_n; c++)
        if (!p->k.mask->step[s->cursor[c]].is_wildcard)
            note_key(keys, s->own, p->k.mask->step[s->cursor[c]].name);
    for (size_t c = 0; c < s->listed_n; c++) {
        const struct listed_step *step = &p->k.mask->listed[s->listed[c]];
        if (!step->is_end && !step->is_wildcard)
            note_key(keys, s->own, step->name);
    }
    for (size_t i = 0; i < s->types_n; i++) {
        const struct outline *t = s->type[i];
        for (uint32_t m = 0; t->kind == OUTLINE_RECORD && m < t->n; m++, p->k.steps--)
            note_key(keys, s->own, t->member[m].name[0]);
    }
}

static void plan_members(struct planner *p, struct mask_place *place, const struct mask_state *s)
{
    const struct outline *t = place->type;
    struct key_list keys = {0};
    uint32_t given = 0;
    if (t->other)
        find_keys(p, s, &keys);
    place->n = t->n + (uint32_t)keys.n;
    place->member = arena_zalloc(p->arena, place->n + 1, sizeof *place->member);
    for (uint32_t i = 0; i < place->n && p->k.steps >= 0; i++) {
        const struct outline_member *m = i < t->n ? &t->member[i] : NULL;
        struct mask_edge *e = &place->member[i];
        e->name = m ? m->name[0] : keys.item[i - t->n];
        struct mask_state next = m && t->kind == OUTLINE_UNION
                                     ? mask_state_of_branch(&p->k, s, m)
                                     : mask_state_of_member(&p->k, s, m, m ? SLICE_NULL : e->name);
        plan_edge(p, e, next, (struct mask_target){.parent = t, .member = m, .ordinal = given});
        given += e->replacement == MASK_GIVEN;
    }
    map_free(&keys.seen);
    mem_free(keys.item);
}

static void plan_place(struct planner *p, struct planned_place *at)
{
    const struct outline *t = at->place.type;
    at->place.hides_keys = mask_hides_keys(&p->k, &at->state);
    plan_members(p, &at->place, &at->state);
    if (t->other)
        plan_edge(p, &at->place.other, mask_state_of_member(&p->k, &at->state, NULL, SLICE_NULL),
                  (struct mask_target){.parent = t});
    if (t->item)
        plan_edge(p, &at->place.item, mask_state_of_item(&p->k, &at->state),
                  (struct mask_target){.parent = t, .is_item = true});
}

/* ---- removing the places in which nothing is hidden after all ---- */

static unsigned hidden_by_edge(const struct mask_edge *e)
{
    if (e->is_undeclared)
        return HIDES_UNDECLARED;
    if (e->is_hidden || e->hides_scalar || e->hides_container || e->listed_since > 0)
        return HIDES_DECLARED;
    return e->into ? ((const struct planned_place *)e->into)->hides : 0;
}

static bool edge_hides(const struct mask_edge *e)
{
    return hidden_by_edge(e) != 0;
}

static void find_hiding_places(struct planner *p)
{
    bool has_changed = true;
    for (int pass = 0; has_changed; pass++) {
        has_changed = false;
        for (struct planned_place *at = p->last; at; at = at->older) {
            unsigned hides =
                at->hides | hidden_by_edge(&at->place.other) | hidden_by_edge(&at->place.item);
            if (pass == MASK_PASSES_MAX)
                hides = HIDES_UNDECLARED | HIDES_DECLARED;
            for (uint32_t i = 0; i < at->place.n; i++)
                hides |= hidden_by_edge(&at->place.member[i]);
            has_changed |= hides != at->hides;
            at->hides = hides;
            at->place.hides_only_undeclared = hides == HIDES_UNDECLARED;
        }
    }
}

static void prune_edge(struct mask_edge *e)
{
    if (!edge_hides(e))
        e->into = NULL;
}

static int compare_edges(const void *a, const void *b)
{
    return mask_name_compare((*(const struct mask_edge *const *)a)->name,
                             (*(const struct mask_edge *const *)b)->name);
}

/* Serializers may write `FirstName` for `first_name`, which an open schema takes for another. */
static void plan_variants(struct mask_place *place, struct mask_edge **sorted)
{
    const struct outline *t = place->type;
    place->variant =
        (struct mask_edge){.type = t->other,
                           .is_hidden = true,
                           .replacement = t->needs_others ? MASK_IMPOSSIBLE : MASK_ABSENT};
    for (uint32_t first = 0, end = 0; first < place->n; first = end) {
        bool hides = false;
        while (end < place->n && mask_variant_compare(sorted[first]->name, sorted[end]->name) == 0)
            hides |= (hidden_by_edge(sorted[end++]) & HIDES_DECLARED) != 0;
        for (uint32_t i = first; i < end; i++)
            sorted[i]->hides_variants = hides;
    }
}

/* Spares most members of a closed mask the search for their names. */
static bool is_like_other(const struct mask_place *place, const struct mask_edge *e)
{
    return e->is_unlisted && e->replacement == MASK_ABSENT && place->other.is_unlisted &&
           place->other.replacement == MASK_ABSENT;
}

/* An edge that finds no free slot is left to the search, which also decides between equal names. */
static void hash_names(struct planner *p, struct mask_place *place)
{
    if (place->sorted_n == 0)
        return;
    while (place->hash_mask / 3 < place->sorted_n)
        place->hash_mask = 2 * place->hash_mask + 1;
    place->by_hash =
        arena_zalloc(p->arena, (size_t)place->hash_mask + 2, sizeof(struct mask_edge *));
    for (uint32_t i = 0; i < place->sorted_n; i++) {
        struct slice name = place->sorted[i]->name;
        const struct mask_edge **slot = place->by_hash + mask_name_slot(place, name);
        slot += *slot != NULL;
        if (!*slot && mask_edge_searched(place, name) == place->sorted[i])
            *slot = place->sorted[i];
    }
}

static void expect_names(struct planner *p, struct mask_place *place)
{
    struct mask_expected *expected = arena_zalloc(p->arena, place->n + 1, sizeof *expected);
    for (uint32_t i = 0; i < place->n; i++) {
        struct slice name = place->member[i].name;
        if (name.n > 0 && json_scan_plain(name.p, name.p, slice_end(name)) == slice_end(name))
            expected[i] = (struct mask_expected){name, mask_edge_named(place, name)};
    }
    place->expected = expected;
}

static void finish_place(struct planner *p, struct mask_place *place)
{
    struct mask_edge **sorted = arena_zalloc(p->arena, place->n + 1, sizeof(struct mask_edge *));
    prune_edge(&place->other);
    prune_edge(&place->item);
    for (uint32_t i = 0; i < place->n; i++) {
        sorted[i] = &place->member[i];
        prune_edge(sorted[i]);
        place->hides_alternative |= (sorted[i]->is_hidden || sorted[i]->listed_since > 0) &&
                                    i < place->type->n && place->type->member[i].is_alternative;
    }
    qsort(sorted, place->n, sizeof(struct mask_edge *), compare_edges);
    if (place->type->other && !place->other.is_hidden)
        plan_variants(place, sorted);
    for (uint32_t i = 0; i < place->n; i++)
        if ((edge_hides(sorted[i]) || sorted[i]->hides_variants || edge_hides(&place->other)) &&
            !is_like_other(place, sorted[i]))
            sorted[place->sorted_n++] = sorted[i];
    for (uint32_t i = 0; i < place->sorted_n; i++)
        place->initials |= mask_initial_bit(sorted[i]->name);
    place->sorted = (const struct mask_edge **)sorted;
    hash_names(p, place);
    expect_names(p, place);
}

/* ---- plans ---- */

/* An Avro union is replaced whole, so it is hidden if one of its branches is marked. */
static void lift_hidden_branches(struct planner *p, struct mask_edge *e, struct mask_target t)
{
    const struct mask_place *u = e->into;
    for (uint32_t i = 0; u && u->type->kind == OUTLINE_UNION && i < u->n; i++) {
        e->is_hidden |= u->member[i].is_hidden && !u->member[i].is_unlisted;
        e->is_tagged |= u->member[i].is_tagged;
    }
    if (!u || !e->is_hidden)
        return;
    e->into = e->parts = NULL;
    t.type = e->type;
    choose_replacement(p, e, t);
}

static void lift_in_place(struct planner *p, struct mask_place *place)
{
    const struct outline *t = place->type;
    for (uint32_t i = 0; i < place->n; i++)
        lift_hidden_branches(
            p, &place->member[i],
            (struct mask_target){.parent = t, .member = i < t->n ? &t->member[i] : NULL});
    lift_hidden_branches(p, &place->other, (struct mask_target){.parent = t});
    lift_hidden_branches(p, &place->item, (struct mask_target){.parent = t, .is_item = true});
}

static void plan_version(const struct schema_mask *m, const struct mask_version *v, uint32_t root,
                         struct mask_plan *plan)
{
    struct planner p = {
        .k = {.mask = m, .steps = MASK_PLAN_STEPS}, .version = v, .arena = &plan->arena};
    plan_edge(&p, &plan->root, mask_state_of_root(&p.k, v, root), (struct mask_target){0});
    for (struct planned_place *at = p.first; at && p.k.steps >= 0; at = at->newer)
        plan_place(&p, at);
    lift_hidden_branches(&p, &plan->root, (struct mask_target){0});
    for (struct planned_place *at = p.first; at && p.k.steps >= 0; at = at->newer)
        lift_in_place(&p, &at->place);
    plan->is_too_complex = p.k.steps < 0;
    plan->needs_validation = p.needs_validation || v->outline.needs_validation;
    if (plan->is_too_complex) {
        plan->root = (struct mask_edge){0};
        arena_free(&plan->arena);
    } else {
        find_hiding_places(&p);
        prune_edge(&plan->root);
        for (struct planned_place *at = p.first; at; at = at->newer)
            finish_place(&p, &at->place);
    }
    arena_free(&p.k.temporary);
    arena_free(&p.states);
    map_free(&p.places);
    bytes_free(&p.text);
}

/* Bytes have no parts. Their replacement is empty, or the text of a given JSON string. */
static void plan_bytes(const struct schema_mask *m, struct mask_plan *plan)
{
    struct mask_edge *e = &plan->root;
    e->replacement = MASK_ZERO;
    for (uint32_t i = 0; i < m->steps_n; i++) {
        const struct mask_step *step = &m->step[i];
        if (!step->is_end || (i > 0 && !step[-1].is_end))
            continue;
        struct json_doc doc = {0};
        if (!step->replacement.p) {
            e->is_hidden = true;
        } else if (json_parse(&doc, step->replacement, NULL, NULL) == 0 &&
                   json_type(&doc, 0) == JSON_STRING) {
            e->bytes = json_string(&doc, 0, &plan->arena);
            e->replacement = MASK_GIVEN;
        } else {
            e->rejects_given = true;
        }
        json_free(&doc);
    }
    bool is_listed = !m->is_closed;
    for (uint32_t i = 0; i < m->listed_n; i++) {
        const struct listed_step *step = &m->listed[i];
        if (i > 0 && !step[-1].is_end)
            continue;
        is_listed |= step->is_subtree;
        if (step->kind.p)
            set_pseudonym(e, step->kind, (struct mask_id_fit){MASK_ID_STRINGS, MASK_ID_STRINGS});
    }
    e->is_unlisted = !is_listed && !e->is_hidden;
    e->is_hidden |= !is_listed;
}

void mask_plan_free(struct mask_plan *p)
{
    if (p)
        arena_free(&p->arena);
    mem_free(p);
}

const struct mask_plan *mask_plan_of(const struct schema_mask *m, const struct mask_version *v,
                                     uint32_t root)
{
    static const struct mask_plan impossible = {.is_too_complex = true};
    if (m->is_too_complex)
        return &impossible;
    struct mask_plan *plan = atomic_load_explicit(&v->plan[root], memory_order_acquire);
    struct mask_plan *other = NULL;
    if (plan)
        return plan;
    plan = MEM_NEW(struct mask_plan);
    if (v->format)
        plan_version(m, v, root, plan);
    else
        plan_bytes(m, plan);
    if (atomic_compare_exchange_strong(&v->plan[root], &other, plan))
        return plan;
    mask_plan_free(plan); /* another thread was faster */
    return other;
}
