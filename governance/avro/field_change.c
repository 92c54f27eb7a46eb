/* A reader resolves new records with the older schema. It knows no alias that the newer one adds,
 * so a renamed field or type is lost to it. */
#include "avro/field_change.h"

#include "avro/internal.h"
#include "base/field_path.h"
#include "base/map.h"

struct avro_fields {
    const struct avro_schema *older, *newer;
    struct field_conditions conditions;
    struct map open; /* pairs of types that are being compared, or were found to be kept */
    struct field_change *out;
    int64_t steps;
    uint32_t depth;
};

static bool type_is_kept(struct avro_fields *c, const struct avro_type *was,
                         const struct avro_type *now, struct slice pointer, struct slice name);

static bool may_descend(struct avro_fields *c, uint32_t work)
{
    c->steps = c->depth == FIELD_CHANGE_DEPTH_MAX ? -1 : c->steps - 1 - work / 8;
    return c->steps >= 0;
}

/* Avro's names need no escapes. */
static bool step_is(struct slice pointer, struct slice name)
{
    return pointer.n > 0 && slice_eq(slice_from(field_path_step(pointer), 1), name);
}

static struct slice after_step(struct slice pointer)
{
    return slice_from(pointer, field_path_step(pointer).n);
}

static bool selects_field(struct slice pointer, struct slice name)
{
    return pointer.n == 0 || step_is(pointer, SLICE_LIT("*")) || step_is(pointer, name);
}

/* A type that is not a union is its own only branch. */
static const struct avro_type *branch_at(const struct avro_type *t, uint32_t i)
{
    return t->kind == AVRO_UNION ? (i < t->n ? t->part[i] : NULL) : i == 0 ? t : NULL;
}

static bool type_has_path(struct avro_fields *c, const struct avro_type *t, struct slice pointer)
{
    bool has = false;
    if (pointer.n == 0 || t->kind < AVRO_RECORD || !may_descend(c, t->n))
        return pointer.n == 0;
    c->depth++;
    for (uint32_t i = 0; i < t->n && !has; i++) {
        const struct avro_type *part = t->part[i];
        if (t->kind == AVRO_UNION)
            has = type_has_path(c, part, pointer) || (step_is(pointer, avro_branch_name(part)) &&
                                                      type_has_path(c, part, after_step(pointer)));
        else if (t->kind == AVRO_ARRAY)
            has = type_has_path(c, part, field_path_in_array(pointer));
        else
            has = (t->kind == AVRO_MAP || selects_field(pointer, t->field[i].name)) &&
                  type_has_path(c, part, after_step(pointer));
    }
    c->depth--;
    return has;
}

static bool fields_are_kept(struct avro_fields *c, const struct avro_type *was,
                            const struct avro_type *now, struct slice pointer)
{
    for (uint32_t i = 0; i < was->n; i++) {
        struct slice name = was->field[i].name, rest = after_step(pointer);
        if (!selects_field(pointer, name) || !type_has_path(c, was->part[i], rest))
            continue;
        uint32_t k = resolve_field(c->older, was, i, now);
        if (k == now->n || !slice_eq(now->field[k].name, name))
            return field_change_fail_removed(c->out, name);
        if (c->conditions.omits_defaults && now->field[k].standard != JSON_NONE &&
            !(c->conditions.omitted_defaults && was->field[i].standard != JSON_NONE))
            return field_change_fail(
                c->out, name,
                "has a default, so that value.accept: resolvable lets producers omit it");
        if (!may_descend(c, k == i ? 0 : now->n) ||
            !type_is_kept(c, was->part[i], now->part[k], rest, name))
            return false;
    }
    return true;
}

static bool symbols_are_known(struct avro_fields *c, const struct avro_type *was,
                              const struct avro_type *now, struct slice name)
{
    for (uint32_t k = 0; k < now->n && may_descend(c, was->n); k++) {
        uint32_t i = 0;
        while (i < was->n && !slice_eq(was->symbol[i], now->symbol[k]))
            i++;
        if (i == was->n)
            return field_change_fail(c->out, name, "may now be %.*s", SLICE_FMT(now->symbol[k]));
    }
    return true;
}

/* Neither is a union, and both have the same kind. */
static bool branch_is_kept(struct avro_fields *c, const struct avro_type *was,
                           const struct avro_type *now, struct slice pointer, struct slice name)
{
    struct avro_schema reader = *c->older, writer = *c->newer; /* they borrow everything */
    reader.root = was;
    writer.root = now;
    switch ((enum avro_kind)was->kind) {
    case AVRO_RECORD:
        return fields_are_kept(c, was, now, pointer);
    case AVRO_ARRAY:
        return type_is_kept(c, was->part[0], now->part[0], field_path_in_array(pointer), name);
    case AVRO_MAP:
        return type_is_kept(c, was->part[0], now->part[0], after_step(pointer), name);
    case AVRO_ENUM:
        return symbols_are_known(c, was, now, name);
    default:
        return ((!was->meaning || was->meaning == now->meaning) &&
                avro_preserves(&reader, &writer, NULL)) ||
               field_change_fail(c->out, name, "gets another logical type, size or precision");
    }
}

/* The branch of `was` with which the reader reads `now`, a branch of `written`, without promotion.
 */
static const struct avro_type *origin_of(const struct avro_fields *c, const struct avro_type *was,
                                         const struct avro_type *written,
                                         const struct avro_type *now)
{
    const struct avro_type *t = resolve_type(c->older, was, written, now);
    if (!t || t->kind != now->kind)
        return NULL;
    size_t space = avro_space_of(t->name).n, other = avro_space_of(now->name).n;
    return slice_eq(slice_from(t->name, space + (space > 0)),
                    slice_from(now->name, other + (other > 0)))
               ? t
               : NULL;
}

/* What remains of the pointer in a branch; SLICE_NULL: it selects nothing there. */
static struct slice pointer_in_branch(struct avro_fields *c, const struct avro_type *of,
                                      const struct avro_type *branch, struct slice pointer)
{
    if (type_has_path(c, branch, pointer))
        return pointer;
    return of->kind == AVRO_UNION && step_is(pointer, avro_branch_name(branch)) &&
                   type_has_path(c, branch, after_step(pointer))
               ? after_step(pointer)
               : SLICE_NULL;
}

/* A further record type may lack the field if another one did, or have it as another one does. */
static bool further_branch_keeps(struct avro_fields *c, const struct avro_type *was,
                                 const struct avro_type *now, struct slice pointer,
                                 struct slice name)
{
    const struct avro_type *w;
    bool has = type_has_path(c, now, pointer);
    for (uint32_t i = 0; pointer.n > 0 && now->kind == AVRO_RECORD && (w = branch_at(was, i));
         i++) {
        if (w->kind != AVRO_RECORD || type_has_path(c, w, pointer) != has)
            continue;
        if (!has || fields_are_kept(c, w, now, pointer)) {
            field_change_forget(c->out);
            return true;
        }
    }
    if (pointer.n > 0 && now->kind == AVRO_RECORD)
        return field_change_fail(c->out, SLICE_NULL, "is in a record that may now be a %.*s",
                                 SLICE_FMT(now->name));
    return field_change_fail(c->out, name, "may now be %s%.*s",
                             now->kind == AVRO_NULL ? "" : "of the type ",
                             SLICE_FMT(avro_branch_name(now)));
}

static bool branches_are_kept(struct avro_fields *c, const struct avro_type *was,
                              const struct avro_type *now, struct slice pointer, struct slice name)
{
    const struct avro_type *w, *n;
    for (uint32_t k = 0; (n = branch_at(now, k)) && may_descend(c, was->n); k++) {
        w = origin_of(c, was, now, n);
        struct slice rest = w ? pointer_in_branch(c, was, w, pointer) : SLICE_NULL;
        bool gains = w && !rest.p && type_has_path(c, n, pointer);
        if (!w || gains ? !further_branch_keeps(c, was, n, pointer, name)
                        : rest.p && !branch_is_kept(c, w, n, rest, name))
            return false;
    }
    /* The field itself may be narrowed to fewer branches, but a type that has it must stay. */
    for (uint32_t i = 0; pointer.n > 0 && (w = branch_at(was, i)); i++) {
        bool stays = !pointer_in_branch(c, was, w, pointer).p;
        for (uint32_t k = 0; !stays && (n = branch_at(now, k)) && may_descend(c, was->n); k++)
            stays = origin_of(c, was, now, n) == w;
        if (!stays)
            return field_change_fail(c->out, SLICE_NULL, "is in %.*s, which " FIELD_CHANGE_REMOVED,
                                     SLICE_FMT(avro_branch_name(w)));
    }
    return true;
}

static bool type_is_kept(struct avro_fields *c, const struct avro_type *was,
                         const struct avro_type *now, struct slice pointer, struct slice name)
{
    const uintptr_t pair[3] = {(uintptr_t)was, (uintptr_t)now, pointer.n};
    struct slice key = slice_of(pair, sizeof pair);
    if (!may_descend(c, 0))
        return false;
    if (map_put(&c->open, key, c))
        return true;
    c->depth++;
    bool ok = branches_are_kept(c, was, now, pointer, name);
    c->depth--;
    if (!ok)
        map_remove(&c->open, key);
    return ok;
}

/* ---- Values without a frame, which the reader decodes by position ---- */

/* Returns false if this question was asked before. Any failure ends the whole search. */
static bool is_new_question(struct avro_fields *c, const struct avro_type *was,
                            const struct avro_type *now, size_t detail)
{
    const uintptr_t question[3] = {(uintptr_t)was, (uintptr_t)now, detail};
    return !map_put(&c->open, slice_of(question, sizeof question), c);
}

/* Does `was` decode every value of `now`, and end where it ends? If nothing follows (`is_last`),
 * the value may have further fields at its end. */
static bool layout_is_readable(struct avro_fields *c, const struct avro_type *was,
                               const struct avro_type *now, bool is_last)
{
    if (!may_descend(c, now->n))
        return false;
    if (was->kind != now->kind)
        return (was->kind == AVRO_LONG && now->kind == AVRO_INT) ||
               (was->kind == AVRO_BYTES && now->kind == AVRO_STRING);
    bool is_choice = was->kind == AVRO_ENUM || was->kind == AVRO_UNION;
    bool may_grow = was->kind == AVRO_RECORD && is_last, ok = true;
    if (now->n < was->n ? !is_choice : now->n > was->n && !may_grow)
        return false;
    if (was->kind < AVRO_RECORD || !is_new_question(c, was, now, is_last))
        return true;
    c->depth++;
    for (uint32_t i = 0; i < was->n && i < now->n && ok; i++)
        ok = layout_is_readable(c, was->part[i], now->part[i],
                                is_choice ? is_last : may_grow && i + 1 == was->n);
    c->depth--;
    return ok;
}

/* The layout is readable. Do the selected fields, branches and symbols keep their positions? */
static bool positions_are_kept(struct avro_fields *c, const struct avro_type *was,
                               const struct avro_type *now, struct slice pointer)
{
    bool ok = may_descend(c, now->n);
    if (!ok || was->kind < AVRO_ENUM || !is_new_question(c, was, now, pointer.n))
        return ok;
    c->depth++;
    for (uint32_t i = 0; i < was->n && i < now->n && ok; i++) {
        struct slice rest =
            was->kind == AVRO_ARRAY ? field_path_in_array(pointer) : after_step(pointer);
        if (was->kind == AVRO_ENUM) {
            ok = slice_eq(was->symbol[i], now->symbol[i]);
        } else if (was->kind == AVRO_UNION) {
            const struct avro_type *origin = origin_of(c, was, now, now->part[i]);
            rest = pointer_in_branch(c, was, was->part[i], pointer);
            if (origin == was->part[i])
                ok = !rest.p || positions_are_kept(c, origin, now->part[i], rest);
            else
                ok = !rest.p && !(origin && pointer_in_branch(c, was, origin, pointer).p);
        } else if (was->kind != AVRO_RECORD) {
            ok = positions_are_kept(c, was->part[i], now->part[i], rest);
        } else if (selects_field(pointer, was->field[i].name) &&
                   type_has_path(c, was->part[i], rest)) {
            ok = slice_eq(was->field[i].name, now->field[i].name) &&
                 positions_are_kept(c, was->part[i], now->part[i], rest);
        }
    }
    c->depth--;
    return ok;
}

static void check_layout(struct avro_fields *c, bool is_readable)
{
    map_free(&c->open);
    map_init(&c->open, 0);
    if (!is_readable)
        field_change_fail(c->out, SLICE_NULL,
                          "is in values without framing whose binary layout changes");
    else if (!positions_are_kept(c, c->older->root, c->newer->root, c->out->pointer))
        field_change_fail(c->out, SLICE_NULL,
                          "changes its position or numbering in values without framing");
}

void avro_compare_fields(const struct avro_schema *older, const struct avro_schema *newer,
                         struct field_conditions conditions, struct field_change *field, size_t n)
{
    struct avro_fields c = {
        .older = older, .newer = newer, .conditions = conditions, .steps = AVRO_RESOLVE_STEPS};
    bool is_by_position = conditions.is_unframed && older != newer;
    map_init(&c.open, 0);
    bool is_readable = !is_by_position || layout_is_readable(&c, older->root, newer->root, true);
    map_free(&c.open);
    for (c.out = field; c.out < field + n; c.out++) {
        map_init(&c.open, 0);
        c.out->exists = type_has_path(&c, older->root, c.out->pointer) || c.steps < 0;
        if (c.out->exists &&
            (older != newer || conditions.omits_defaults > conditions.omitted_defaults)) {
            (void)type_is_kept(&c, older->root, newer->root, c.out->pointer, SLICE_NULL);
            if (is_by_position)
                check_layout(&c, is_readable);
            if (c.steps < 0) {
                field_change_forget(c.out);
                field_change_fail(c.out, SLICE_NULL, FIELD_CHANGE_TOO_COMPLEX);
            }
        }
        map_free(&c.open);
    }
}
