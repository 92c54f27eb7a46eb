#include "schema/field_names.h"

#include "base/mem.h"
#include "schema/mask_internal.h"

#include <stdlib.h>

struct names_walk {
    struct mask_stepper stepper;
    struct slice pointer;
    struct field_names found; /* on the heap, with duplicates */
    size_t cap;
};

static void walk_names(struct names_walk *w, const struct mask_state *s, struct slice rest,
                       int depth);

static bool may_hold_fields(const struct outline *t)
{
    for (uint32_t i = 0; t->kind == OUTLINE_UNION && i < t->n; i++)
        if (t->member[i].type->kind != OUTLINE_SCALAR)
            return true;
    return t->kind != OUTLINE_UNION && t->kind != OUTLINE_SCALAR && !t->is_one_value;
}

/* Returns whether the record has the step's field. If several of its members were that field in
 * some version, none can stand in for it. */
static bool note_members(struct names_walk *w, const struct outline *t, const bool *is_same,
                         struct slice name, size_t step)
{
    uint32_t same_n = 0;
    for (uint32_t i = 0; i < t->n; i++)
        same_n += is_same[i];
    for (uint32_t i = 0; i < t->n; i++) {
        struct slice shown = t->member[i].name[t->has_numbers ? 1 : 0];
        unsigned roles = FIELD_IS_BESIDE;
        if (t->has_numbers ? field_names_alike(shown, name) : slice_eq(shown, name))
            roles = FIELD_IS_NAMED;
        else if (is_same[i])
            roles = FIELD_IS_RENAMED | (same_n > 1 ? FIELD_IS_BESIDE : 0);
        else if (same_n == 0)
            roles = FIELD_IS_INSTEAD | (may_hold_fields(t->member[i].type) ? FIELD_MAY_HOLD : 0);
        MEM_ROOM(w->found.item, w->found.n, w->cap, 16);
        w->found.item[w->found.n++] = (struct field_name){step, shown, roles};
        w->stepper.steps -= MASK_EDGE_STEPS;
    }
    return same_n > 0;
}

static void walk_member_names(struct names_walk *w, const struct mask_state *s, struct slice rest,
                              int depth)
{
    struct mask_stepper *k = &w->stepper;
    const struct outline *t = s->own;
    struct field_step step = field_path_read(rest, FIELD_PATH_AS_SUBJECTS);
    struct slice name = field_step_name(&step, &k->temporary);
    const bool *is_same = mask_members_named(k, s, name);
    bool is_declared =
        !step.is_wildcard && note_members(w, t, is_same, name, w->pointer.n - rest.n);
    for (uint32_t i = 0; i < t->n && step.rest.n > 0 && k->steps >= 0; i++) {
        if (!step.is_wildcard && !is_same[i])
            continue;
        struct mask_state member = mask_state_of_member(k, s, &t->member[i], SLICE_NULL);
        walk_names(w, &member, step.rest, depth + 1);
    }
    if (t->other && !is_declared && step.rest.n > 0) {
        struct mask_state entry = mask_state_of_member(k, s, NULL, SLICE_NULL);
        walk_names(w, &entry, step.rest, depth + 1);
    }
}

static void walk_names(struct names_walk *w, const struct mask_state *s, struct slice rest,
                       int depth)
{
    struct mask_stepper *k = &w->stepper;
    const struct outline *t = s->own;
    if (rest.n == 0 || !t || t->is_open || depth > MASK_PATH_DEPTH_MAX ||
        (k->steps -= MASK_EDGE_STEPS) < 0)
        return;
    struct slice step = field_path_step(rest);
    for (uint32_t i = 0; t->kind == OUTLINE_UNION && i < t->n; i++) {
        struct mask_state branch = mask_state_of_branch(k, s, &t->member[i]);
        bool is_named = slice_eq(slice_from(step, 1), t->member[i].name[0]);
        walk_names(w, &branch, is_named ? slice_from(rest, step.n) : rest, depth + 1);
    }
    if (t->item && t->item != t) {
        struct mask_state item = mask_state_of_item(k, s);
        walk_names(w, &item, field_path_in_array(rest), depth + 1);
    }
    if (t->kind == OUTLINE_RECORD || t->kind == OUTLINE_MAP)
        walk_member_names(w, s, rest, depth);
}

static int compare_step_names(const void *a, const void *b)
{
    const struct field_name *x = a, *y = b;
    return x->step == y->step ? slice_cmp(x->name, y->name) : x->step < y->step ? -1 : 1;
}

static void merge_step_names(struct field_names *names)
{
    size_t kept = 0;
    if (names->n > 1)
        qsort(names->item, names->n, sizeof *names->item, compare_step_names);
    for (size_t i = 0; i < names->n; i++) {
        if (kept > 0 && compare_step_names(&names->item[kept - 1], &names->item[i]) == 0)
            names->item[kept - 1].roles |= names->item[i].roles;
        else
            names->item[kept++] = names->item[i];
    }
    names->n = kept;
}

struct field_names field_names_of(const struct schema_mask *m, struct slice pointer,
                                  struct arena *a)
{
    struct names_walk w = {.stepper = {.mask = m, .steps = MASK_PLAN_STEPS}, .pointer = pointer};
    for (size_t i = 0; i < m->versions_n && !m->is_too_complex; i++) {
        const struct mask_version *v = &m->version[i];
        for (uint32_t root = 0; root < v->outline.main_roots_n && w.stepper.steps >= 0; root++) {
            struct mask_state s = mask_state_of_root(&w.stepper, v, root);
            walk_names(&w, &s, pointer, 0);
            arena_reset(&w.stepper.temporary);
        }
    }
    if (w.stepper.steps < 0)
        w.found.n = 0;
    merge_step_names(&w.found);
    struct field_names names = field_names_copy(w.found, a);
    arena_free(&w.stepper.temporary);
    mem_free(w.found.item);
    return names;
}

struct field_names field_names_copy(struct field_names names, struct arena *a)
{
    struct field_names copy = {arena_zalloc(a, names.n + 1, sizeof *copy.item), names.n};
    for (size_t i = 0; i < names.n; i++) {
        copy.item[i] = names.item[i];
        copy.item[i].name = arena_copy(a, names.item[i].name);
    }
    return copy;
}

unsigned field_names_roles(struct field_names names, size_t step, struct slice name)
{
    const struct field_name wanted = {.step = step, .name = name};
    const struct field_name *found =
        names.n ? bsearch(&wanted, names.item, names.n, sizeof wanted, compare_step_names) : NULL;
    return found ? found->roles : 0;
}
