/* Follows the pointers of `show` and `pseudonyms`. Unlike marks, they match only the exact names of
 * one version, because a generous match would disclose data. */
#include "base/field_path.h"
#include "schema/mask_internal.h"

/* ---- names ---- */

struct listed_step mask_take_listed(struct slice *pointer, struct arena *a)
{
    struct slice name = mask_take_step(pointer, a);
    return (struct listed_step){.name = name,
                                .is_wildcard = slice_eq_str(name, "*"),
                                .is_subtree = pointer->n == 0 && slice_eq_str(name, "**")};
}

/* Where a JSON Schema allows both an array and an object, `*` must not show the object's keys
 * unless the schema is about them. */
static bool wildcard_selects_members(const struct outline *t)
{
    return !t->item || (t->item->is_open && !t->is_open && (t->n > 0 || !t->other->is_open));
}

/* Protobuf's usual JSON name counts too, as in orderId for order_id. */
static bool names_member(const struct outline *t, const struct outline_member *member,
                         const struct listed_step *step)
{
    if (step->is_wildcard)
        return !t->other || wildcard_selects_members(t);
    return slice_eq(step->name, member->name[0]) ||
           (t->has_numbers && slice_eq(step->name, member->name[1]) &&
            field_names_alike(step->name, member->name[0]));
}

static bool names_key(const struct outline *t, struct slice key, const struct listed_step *step)
{
    return step->is_wildcard ? wildcard_selects_members(t) : key.p && slice_eq(key, step->name);
}

static bool names_branch(const struct outline_member *branch, const struct listed_step *step)
{
    return branch->type->kind == OUTLINE_RECORD && slice_eq(step->name, branch->name[0]);
}

/* ---- states ---- */

static const struct listed_step *listed_at(const struct mask_stepper *k, const struct mask_state *s,
                                           size_t i)
{
    return &k->mask->listed[s->listed[i]];
}

/* `s` gets at most `most` cursors, in ascending order. */
static void begin_listed(struct mask_stepper *k, struct mask_state *s, size_t most)
{
    s->listed = most ? arena_alloc(&k->temporary, most * sizeof *s->listed) : NULL;
    k->steps -= (int64_t)most;
}

/* Of several reasons to show everything in a part, one without a limit takes precedence. */
static void show_all(struct mask_state *s, enum mask_extent extent)
{
    if (!s->shows_all || extent == EXTENT_ALL)
        s->extent = extent;
    s->shows_all = true;
}

static void inherit_extent(const struct mask_state *from, struct mask_state *s)
{
    if (from->shows_all)
        show_all(s, from->extent);
}

static void add_listed(struct mask_stepper *k, struct mask_state *s, uint32_t cursor)
{
    if (k->mask->listed[cursor].is_subtree)
        show_all(s, mask_extent_at(k->mask, s));
    else if (s->listed_n == 0 || s->listed[s->listed_n - 1] != cursor)
        s->listed[s->listed_n++] = cursor;
}

static void hide_unlisted(struct mask_state *s)
{
    s->is_unlisted = !s->is_hidden;
    s->is_hidden = true;
}

/* May a value be an ID, and another one an object, an array or a map? */
static bool has_both_shapes(const struct outline *t)
{
    uint32_t scalars = 0;
    if (t->kind != OUTLINE_UNION)
        return t->admits_scalar;
    for (uint32_t i = 0; i < t->n; i++)
        scalars += t->member[i].type->kind == OUTLINE_SCALAR;
    return scalars > 0 && scalars < t->n;
}

/* Decides from its cursors what the part shows. A pseudonym takes precedence over marks. */
static void settle_listed(struct mask_stepper *k, struct mask_state *s)
{
    const struct outline *t = s->own;
    bool shows_scalar = false, goes_on = false;
    for (size_t i = 0; i < s->listed_n; i++) {
        const struct listed_step *step = listed_at(k, s, i);
        if (step->is_end && step->kind.p && !s->kind.p)
            s->kind = step->kind;
        shows_scalar |= step->is_end;
        goes_on |= !step->is_end;
    }
    s->is_closed = !s->shows_all || s->extent != EXTENT_ALL;
    if (s->kind.p && goes_on && !s->shows_all && !s->is_marked && has_both_shapes(t)) {
        s->is_hidden = false; /* a scalar gets the pseudonym, and a container is entered */
        s->hides_scalar = true;
        return;
    }
    s->is_hidden |= s->kind.p != NULL;
    if (shows_scalar && t->is_one_value)
        show_all(s, EXTENT_ALL);
    if (t->kind == OUTLINE_OPAQUE && s->is_closed) /* none of its parts is declared */
        hide_unlisted(s);
    if (s->is_hidden || s->shows_all || s->is_null_branch)
        return;
    if (t->kind == OUTLINE_UNION    ? s->listed_n == 0
        : t->kind == OUTLINE_SCALAR ? !shows_scalar
                                    : !(goes_on || (shows_scalar && t->admits_scalar))) {
        hide_unlisted(s);
    } else if (t->admits_scalar) {
        s->hides_scalar = !shows_scalar;
        s->hides_container = !goes_on;
    }
}

void mask_list_root(struct mask_stepper *k, struct mask_state *s)
{
    const struct schema_mask *m = k->mask;
    begin_listed(k, s, m->listed_n);
    if (!m->is_closed)
        show_all(s, m->needs_declaration ? EXTENT_DECLARED : EXTENT_ALL);
    for (uint32_t i = 0; i < m->listed_n; i++)
        if (i == 0 || m->listed[i - 1].is_end)
            add_listed(k, s, i);
    settle_listed(k, s);
}

static bool have_same_rest(const struct listed_step *a, const struct listed_step *b)
{
    while (!a->is_end && !b->is_end && slice_eq(a->name, b->name))
        a++, b++;
    return a->is_end && b->is_end && slice_eq(a->kind, b->kind);
}

/* Is all that the pointers list of `member` also listed of `other`, a member of `t`? */
static bool is_listed_alike(struct mask_stepper *k, const struct mask_state *from,
                            const struct outline_member *member, const struct outline *t,
                            const struct outline_member *other)
{
    bool is_alike = member->type->kind == other->type->kind;
    for (size_t i = 0; i < from->listed_n && is_alike; i++) {
        const struct listed_step *step = listed_at(k, from, i);
        if (step->is_end || !names_member(from->own, member, step) || names_member(t, other, step))
            continue;
        is_alike = false;
        for (size_t j = 0; j < from->listed_n && !is_alike; j++, k->steps--) {
            const struct listed_step *twin = listed_at(k, from, j);
            is_alike =
                !twin->is_end && names_member(t, other, twin) && have_same_rest(step + 1, twin + 1);
        }
    }
    return is_alike;
}

/* Protobuf stores only numbers, so a value without a frame may have been written by an older
 * version in which this number was another field. */
static uint32_t find_listed_since(struct mask_stepper *k, const struct mask_state *from,
                                  const struct outline_member *member)
{
    uint32_t since = 0;
    for (size_t i = 0; i < from->types_n; i++) {
        const struct outline *t = from->type[i];
        const struct outline_relations *l = t->links;
        uint32_t key = mask_find_key(t, member->name[member->names_n - 1]);
        if (l->version >= since && l->version < from->own->links->version && key < l->keys_n &&
            !is_listed_alike(k, from, member, t, &t->member[l->key[key].member]))
            since = l->version + 1;
    }
    return since;
}

/* Keys are data. Only a pointer of `show` that ends with `*` at the map lists them. */
bool mask_hides_keys(const struct mask_stepper *k, const struct mask_state *s)
{
    for (size_t i = 0; i < s->listed_n; i++) {
        const struct listed_step *step = listed_at(k, s, i);
        if (step->is_wildcard && step[1].is_end && !step[1].kind.p)
            return false;
    }
    return !s->shows_all || !mask_declares_entries(k->mask, s);
}

static bool lists_key(const struct mask_stepper *k, const struct mask_state *s, struct slice key)
{
    for (size_t i = 0; key.p && i < s->listed_n; i++) {
        const struct listed_step *step = listed_at(k, s, i);
        if (!step->is_end && !step->is_wildcard && slice_eq(key, step->name))
            return true;
    }
    return !mask_hides_keys(k, s);
}

void mask_list_member(struct mask_stepper *k, const struct mask_state *from,
                      const struct outline_member *member, struct slice key, bool is_declared,
                      struct mask_state *s)
{
    bool is_inherited = from->shows_all && is_declared;
    bool has_visible_name = member || is_inherited || lists_key(k, from, key);
    bool takes_wildcard = is_declared || mask_wildcard_takes_others(from->own);
    begin_listed(k, s, from->listed_n);
    if (is_inherited)
        inherit_extent(from, s);
    for (size_t i = 0; i < from->listed_n && has_visible_name; i++) {
        const struct listed_step *step = listed_at(k, from, i);
        if (step->is_end || (step->is_wildcard && !takes_wildcard))
            continue;
        if (member ? names_member(from->own, member, step) : names_key(from->own, key, step))
            add_listed(k, s, from->listed[i] + 1);
    }
    settle_listed(k, s);
    if (!has_visible_name && !key.p) { /* the entry is removed, as a replacement keeps its key */
        s->given = SLICE_NULL;
        s->is_unlisted |= from->own->needs_others;
    }
    s->is_undeclared = s->is_unlisted && !s->is_marked && from->shows_all && !is_declared;
    if (member && from->own->has_numbers && !from->shows_all && (!s->is_hidden || s->kind.p))
        s->listed_since = find_listed_since(k, from, member);
}

void mask_list_item(struct mask_stepper *k, const struct mask_state *from, struct mask_state *s)
{
    begin_listed(k, s, from->listed_n);
    inherit_extent(from, s);
    for (size_t i = 0; i < from->listed_n; i++)
        if (listed_at(k, from, i)->is_wildcard)
            add_listed(k, s, from->listed[i] + 1);
    settle_listed(k, s);
}

static bool has_listed_part(const struct mask_stepper *k, const struct mask_state *s)
{
    const struct outline *t = s->own;
    for (size_t i = 0; i < s->listed_n; i++) {
        const struct listed_step *step = listed_at(k, s, i);
        if (!step->is_end &&
            (step->is_wildcard || t->other || mask_find_key(t, step->name) < t->links->keys_n))
            return true;
    }
    return false;
}

/* Which of several branches a value has is hidden too, unless something in it is listed. */
void mask_list_branch(struct mask_stepper *k, const struct mask_state *from,
                      const struct outline_member *branch, struct mask_state *s)
{
    const struct outline *u = from->own;
    begin_listed(k, s, from->listed_n);
    inherit_extent(from, s);
    for (size_t i = 0; i < from->listed_n; i++) {
        const struct listed_step *step = listed_at(k, from, i);
        if (!step->kind.p) /* the union has taken the pseudonym */
            add_listed(k, s, from->listed[i] + (!step->is_end && names_branch(branch, step)));
    }
    settle_listed(k, s);
    uint32_t nulls = mask_find_key(u, SLICE_LIT("null")) < u->links->keys_n;
    if (!s->is_hidden && !s->shows_all && s->own->kind != OUTLINE_SCALAR && u->n - nulls > 1 &&
        !has_listed_part(k, s))
        hide_unlisted(s);
}

/* ---- what one pointer finds ---- */

struct listed_walk {
    struct arena arena;
    struct slice kind; /* of the pseudonym; p is NULL for a pointer of `show` */
    bool is_newest, meets_opaque;
    int64_t steps;
};

/* A JSON Schema that says nothing about an object's members or an array's items may mean neither.
 */
static bool may_mean_scalar(const struct outline *t)
{
    return t->kind == OUTLINE_SCALAR || t->is_one_value || t->may_be_scalar ||
           (t->admits_scalar && t->kind == OUTLINE_RECORD && t->n == 0 && t->item &&
            t->item->is_open);
}

/* If the schema accepts a plain ID or number, it must accept its pseudonym. Other forms are not
 * demanded, because most strings that could hold a UUID or an address never do. */
static unsigned judge_pseudonym(const struct listed_walk *w, const struct mask_edge *e)
{
    if (!e || !e->kind.p)
        return LISTED_OVERRIDDEN;
    unsigned needed = slice_eq_str(e->kind, "email") ? MASK_ID_ADDRESS
                                                     : e->fit.ids & (MASK_ID_TEXT | MASK_ID_NUMBER);
    bool fits = e->fit.pseudonyms != 0 && (e->fit.pseudonyms & needed) == needed;
    return fits ? LISTED_SHOWN : w->is_newest ? LISTED_TOO_NARROW : LISTED_OVERRIDDEN;
}

static unsigned judge_end(const struct listed_walk *w, struct walk_position at)
{
    const struct outline *t = at.type;
    bool has_scalar = !t || may_mean_scalar(t);
    if (w->kind.p)
        return judge_pseudonym(w, at.edge);
    for (uint32_t i = 0; t && t->kind == OUTLINE_UNION && i < t->n; i++)
        has_scalar |=
            may_mean_scalar(t->member[i].type) && !slice_eq_str(t->member[i].name[0], "null");
    return !has_scalar                     ? LISTED_CONTAINER
           : at.edge && at.edge->is_hidden ? LISTED_OVERRIDDEN
                                           : LISTED_SHOWN;
}

/* Within a hidden part, all edges are that part's. */
static struct walk_position position_inside(struct walk_position at, const struct outline *type,
                                            const struct mask_edge *edge)
{
    static const struct mask_edge hidden = {.is_hidden = true};
    return (struct walk_position){type, at.edge && at.edge->is_hidden ? &hidden : edge};
}

static unsigned follow_subtree(const struct listed_walk *w, struct walk_position at)
{
    if (at.edge && at.edge->is_hidden)
        return LISTED_OVERRIDDEN;
    if (w->is_newest && at.type && mask_type_is_free_form(at.type))
        return LISTED_SHOWN | LISTED_UNDECLARED;
    return LISTED_SHOWN;
}

static unsigned follow_listed(struct listed_walk *w, struct walk_position at, struct slice pointer)
{
    const struct outline *t = at.type;
    const struct mask_place *place = at.edge ? at.edge->into : NULL;
    if (pointer.n == 0)
        return judge_end(w, at);
    struct slice rest = pointer;
    struct listed_step step = mask_take_listed(&rest, &w->arena);
    if (step.is_subtree)
        return follow_subtree(w, at);
    w->meets_opaque |= t && t->kind == OUTLINE_OPAQUE && t->has_numbers;
    if (!t || t->kind == OUTLINE_OPAQUE || (w->steps -= 1 + t->n) < 0)
        return 0;
    unsigned found = 0, members = 0;
    bool is_declared = false;
    for (uint32_t i = 0; i < t->n; i++) {
        const struct outline_member *m = &t->member[i];
        struct walk_position part = position_inside(at, m->type, place ? &place->member[i] : NULL);
        if (t->kind == OUTLINE_UNION)
            found |= follow_listed(w, part, names_branch(m, &step) ? rest : pointer);
        else if (names_member(t, m, &step))
            members |= follow_listed(w, part, rest);
        is_declared |= !step.is_wildcard && names_member(t, m, &step);
    }
    /* An object that lists members does not describe others merely by allowing them. */
    if (t->other && !is_declared && names_key(t, step.name, &step) &&
        !(t->n > 0 && t->other->is_open)) {
        const struct mask_edge *e = !place             ? NULL
                                    : step.is_wildcard ? &place->other
                                                       : mask_edge_named(place, step.name);
        unsigned inside = follow_listed(w, position_inside(at, t->other, e), rest);
        bool needs_keys = inside && step.is_wildcard && w->is_newest && place && place->hides_keys;
        /* A last `*` lists the keys of entries that other pointers lead into. */
        if (inside == LISTED_CONTAINER && step.is_wildcard && rest.n == 0 && e && e->parts)
            inside = LISTED_SHOWN;
        if (inside & LISTED_SHOWN && step.is_wildcard && w->is_newest && !mask_type_is_map(t))
            inside |= LISTED_UNDECLARED;
        found |= needs_keys ? LISTED_IN_MAP : inside;
    }
    if (t->item && step.is_wildcard)
        found |= follow_listed(w, position_inside(at, t->item, place ? &place->item : NULL), rest);
    return found | members;
}

unsigned schema_mask_follow_listed(const struct schema_mask *m, struct slice pointer,
                                   struct slice kind)
{
    unsigned found = 0;
    bool meets_opaque = false;
    for (size_t i = 0; i < m->versions_n && !m->is_too_complex; i++) {
        const struct mask_version *v = &m->version[i];
        for (uint32_t root = 0; root < v->outline.roots_n; root++) {
            const struct mask_plan *plan = mask_plan_of(m, v, root);
            struct listed_walk w = {
                .kind = kind, .is_newest = i + 1 == m->versions_n, .steps = MASK_QUERY_STEPS};
            if (!plan->is_too_complex)
                found |= follow_listed(
                    &w, (struct walk_position){v->outline.root[root], &plan->root}, pointer);
            meets_opaque |= w.meets_opaque;
            arena_free(&w.arena);
        }
    }
    return found == 0 && meets_opaque ? LISTED_IN_OPAQUE : found;
}
