/* Follows a pointer through two programs with the facts of the comparison (compare.h). The older
 * one is its reader, and the newer one its writer. */
#include "json/field_change.h"

#include "base/field_path.h"
#include "base/mem.h"
#include "json/cases.h"
#include "json/extensible.h"
#include "json/limits.h"

enum { JSON_FIELD_STEPS = 4 * JSON_COMPARE_STEPS }; /* for all fields together */

struct json_fields {
    struct compare v;
    struct arena arena;
    struct map open; /* pairs of values that are being compared whole, or were found to be kept */
    struct field_change *out;
    uint32_t depth;
};

/* A step from a value to its parts. */
struct json_move {
    enum { MOVE_MEMBER, MOVE_OTHERS, MOVE_ITEMS } kind;
    struct slice name; /* of the member */
    uint32_t index;    /* of the item; past a tuple's positions it stands for all others */
    struct slice rest; /* the pointer from there */
};

enum json_mention { NOT_MENTIONED, MENTIONED_AS_OTHER, MENTIONED_BY_NAME };

static bool value_is_kept(struct json_fields *c, const struct facts *was, const struct facts *now,
                          struct slice pointer, struct slice name);
static bool value_has_path(struct json_fields *c, const struct facts *f, struct slice pointer);

static uint8_t move_type(const struct json_move *m)
{
    return m->kind == MOVE_ITEMS ? TYPE_ARRAY : TYPE_OBJECT;
}

static bool says_something(const struct compare *v, const struct facts *f)
{
    for (uint32_t i = 0; i < f->is_n; i++)
        if (rule_at(v, f->is[i])->leaf || rule_at(v, f->is[i])->frames)
            return true;
    return f->types != TYPE_ANY;
}

/* Computes the facts about the part, and returns how the schema describes it. */
static enum json_mention make_move(struct compare *v, const struct facts *f,
                                   const struct json_move *m, struct facts *out)
{
    if (m->kind == MOVE_MEMBER)
        (void)facts_member(v, f, m->name, out);
    else if (m->kind == MOVE_OTHERS)
        facts_others(v, f, out);
    else
        facts_item(v, f, m->index, out);
    for (uint32_t i = 0; m->kind == MOVE_OTHERS && i < f->is_n; i++) {
        const struct rule_object *o = rule_at(v, f->is[i])->object;
        if (!o || m->index == 0 || m->index > o->patterns_n)
            continue;
        *out = (struct facts){.types = TYPE_ANY};
        facts_add(v, out, (struct part){f->is[i].side, o->patterns[m->index - 1].rule});
        break;
    }
    if (!(f->types & move_type(m)) || out->types == 0)
        return NOT_MENTIONED;
    for (uint32_t i = 0; m->kind == MOVE_MEMBER && i < f->is_n; i++)
        if (find_property(rule_at(v, f->is[i]), m->name))
            return MENTIONED_BY_NAME;
    return says_something(v, out) ? MENTIONED_AS_OTHER : NOT_MENTIONED;
}

static bool move_is_required(const struct compare *v, const struct facts *f,
                             const struct json_move *m)
{
    return m->kind != MOVE_MEMBER || facts_require(v, f, m->name);
}

/* ---- The moves that a step stands for ---- */

struct json_moves {
    struct json_move *item; /* owned */
    uint32_t n, cap;
};

static void add_move(struct json_moves *moves, struct json_move m)
{
    MEM_ROOM(moves->item, moves->n, moves->cap, 4);
    moves->item[moves->n++] = m;
}

/* An empty pointer stands for all parts. Among the others, an index from 1 selects an entry of
 * patternProperties. */
static struct json_moves moves_of(struct json_fields *c, const struct value_cases *cases,
                                  struct slice pointer)
{
    struct field_step step = field_path_read(pointer, FIELD_PATH_AS_MASK);
    struct slice rest = pointer.n > 0 ? step.rest : pointer;
    bool takes_all = pointer.n == 0 || step.is_wildcard, has_array = false;
    struct json_moves moves = {0};
    struct map names;
    uint32_t positions = 0, patterns = 0;
    map_init(&names, 0);
    for (uint32_t i = 0; i < cases->n; i++) {
        const struct facts *f = &cases->item[i].facts;
        for (uint32_t k = 0; k < f->is_n; k++) {
            const struct rule *r = rule_at(&c->v, f->is[k]);
            const struct rule_object *o = takes_all ? r->object : NULL;
            has_array |= r->array != NULL;
            positions = r->array && r->array->prefix_n > positions ? r->array->prefix_n : positions;
            patterns = o && o->patterns_n > patterns ? o->patterns_n : patterns;
            for (uint32_t p = 0; o && p < o->properties_n && compare_charge(&c->v, 1); p++)
                if (!map_put(&names, o->properties[p].name, c))
                    add_move(&moves,
                             (struct json_move){MOVE_MEMBER, o->properties[p].name, 0, rest});
        }
    }
    map_free(&names);
    if (!takes_all)
        add_move(&moves,
                 (struct json_move){MOVE_MEMBER, field_step_name(&step, &c->arena), 0, rest});
    for (uint32_t i = 0; takes_all && i <= patterns; i++)
        add_move(&moves, (struct json_move){MOVE_OTHERS, SLICE_NULL, i, rest});
    for (uint32_t i = 0; has_array && i <= positions; i++)
        add_move(&moves,
                 (struct json_move){MOVE_ITEMS, SLICE_NULL, i, field_path_in_array(pointer)});
    return moves;
}

static struct value_cases cases_for(struct json_fields *c, const struct facts *f,
                                    struct slice pointer)
{
    struct field_step step = field_path_read(pointer, FIELD_PATH_AS_MASK);
    bool is_named = pointer.n > 0 && !step.is_wildcard;
    return value_cases_of(&c->v, f, is_named ? field_step_name(&step, &c->arena) : SLICE_NULL);
}

/* ---- Existence ---- */

static bool case_has_path(struct json_fields *c, const struct facts *f, const struct json_move *m)
{
    struct facts *part = facts_new(&c->v, NULL);
    bool has = make_move(&c->v, f, m, part) != NOT_MENTIONED && value_has_path(c, part, m->rest);
    facts_done(&c->v, part);
    return has;
}

static uint64_t facts_hash(const struct compare *v, const struct facts *f)
{
    uint64_t h = f->types;
    for (uint32_t i = 0; i < f->is_n; i++)
        h += json_hash_mix(class_of(v, f->is[i]), 1);
    return h;
}

/* An array of itself takes no step off the pointer, so each question is open only once. */
static bool value_has_path(struct json_fields *c, const struct facts *f, struct slice pointer)
{
    const uint64_t question[3] = {facts_hash(&c->v, f), pointer.n, 0};
    struct slice key = slice_of(question, sizeof question);
    c->v.over |= c->depth == FIELD_CHANGE_DEPTH_MAX;
    if (pointer.n == 0 || c->v.over || map_put(&c->open, key, c))
        return pointer.n == 0;
    struct value_cases cases = cases_for(c, f, pointer);
    struct json_moves moves = moves_of(c, &cases, pointer);
    bool has = false;
    c->depth++;
    for (uint32_t k = 0; k < moves.n && !has; k++)
        for (uint32_t i = 0; i < cases.n && !has && compare_charge(&c->v, 1); i++)
            has = case_has_path(c, &cases.item[i].facts, &moves.item[k]);
    c->depth--;
    map_remove(&c->open, key);
    mem_free(moves.item);
    value_cases_free(&cases);
    return has;
}

/* ---- Keywords that no move follows ---- */

/* Does `now` keep the dependentRequired of `old`? With a name, only where that member is needed. */
static bool dependents_stay(struct compare *v, const struct facts *now, struct part old,
                            struct slice member)
{
    const struct rule_object *o = rule_at(v, old)->object;
    for (uint32_t i = 0; o && i < o->dependents_n; i++) {
        const struct dependent_required *d = &o->dependents[i];
        for (uint32_t k = 0; k < d->n && compare_charge(v, 1); k++)
            if ((!member.p || slice_eq(d->required[k], member)) &&
                !dependent_meets(v, now, d, d->required[k]))
                return false;
    }
    return true;
}

/* An operation that is neither among the facts nor split into cases, such as `not`, must stay as
 * it is. With a name, only those count that mention this member. */
static bool other_ops_stay(struct compare *v, const struct facts *now, struct part old,
                           struct slice member)
{
    const struct rule *r = rule_at(v, old);
    for (uint32_t k = 0; k < r->ops_n; k++) {
        const struct rule_op *op = &r->ops[k];
        bool stays =
            op->kind == OP_MUST || op->kind == OP_ANY || op->kind == OP_ONE || op->kind == OP_IF ||
            op->kind == OP_DEPENDENT ||
            (member.p && !find_property(rule_at(v, (struct part){old.side, op->rule}), member));
        for (uint32_t i = 0; !stays && i < now->is_n && compare_charge(v, 1); i++)
            stays = has_same_op(v, now->is[i], op_class(v->side[old.side].classes, op));
        if (!stays)
            return false;
    }
    return true;
}

static uint32_t unevaluated_of(const struct rule *r, uint8_t type)
{
    if (type == TYPE_ARRAY)
        return r->array ? r->array->unevaluated : RULE_NONE;
    return r->object ? r->object->unevaluated : RULE_NONE;
}

/* `now` is an array or an object. A closed object may be opened, because it may gain members. */
static bool unevaluated_stays(const struct compare *v, const struct facts *now, struct part old)
{
    struct part was = {old.side, unevaluated_of(rule_at(v, old), now->types)};
    bool stays = was.rule == RULE_NONE || (now->types == TYPE_OBJECT && rule_at(v, was)->never);
    for (uint32_t i = 0; !stays && i < now->is_n; i++) {
        struct part is = {now->is[i].side, unevaluated_of(rule_at(v, now->is[i]), now->types)};
        stays =
            is.rule != RULE_NONE && (rule_at(v, is)->never || class_of(v, is) == class_of(v, was));
    }
    return stays;
}

static bool assertions_stay(struct compare *v, const struct facts *now, struct part old)
{
    const struct rule *r = rule_at(v, old);
    if (now->types == TYPE_ARRAY && r->array && !contains_meets(v, now, old))
        return false;
    if (now->types == TYPE_OBJECT && r->object &&
        !(names_meet(v, now, old) && dependents_stay(v, now, old, SLICE_NULL)))
        return false;
    return unevaluated_stays(v, now, old) && other_ops_stay(v, now, old, SLICE_NULL);
}

/* Checks what an object's own keywords say about one of its members. */
static bool member_conditions_stay(struct json_fields *c, const struct facts *was,
                                   const struct facts *now, struct slice member)
{
    for (uint32_t i = 0; i < was->is_n; i++) {
        if (!dependents_stay(&c->v, now, was->is[i], member))
            return field_change_fail(c->out, member, FIELD_CHANGE_OPTIONAL);
        if (!other_ops_stay(&c->v, now, was->is[i], member))
            return field_change_fail(c->out, member, "has weaker or other constraints");
    }
    return true;
}

/* ---- One move ---- */

/* `may_lack`: some values lacked the part before, and `now` is not the new version of `was`. */
static bool part_is_kept(struct json_fields *c, const struct facts *was, const struct facts *now,
                         const struct json_move *m, bool may_lack)
{
    struct compare *v = &c->v;
    struct facts *before = facts_new(v, NULL), *after = facts_new(v, NULL);
    bool ok = make_move(v, now, m, after) >= make_move(v, was, m, before);
    if (!ok && m->kind == MOVE_MEMBER)
        field_change_fail_removed(c->out, m->name);
    else if (!ok)
        field_change_fail(c->out, SLICE_NULL, "is no longer described by the schema");
    else if (!may_lack && move_is_required(v, was, m) && !move_is_required(v, now, m))
        ok = field_change_fail(c->out, m->name, FIELD_CHANGE_OPTIONAL);
    else
        ok = (may_lack || m->kind != MOVE_MEMBER || member_conditions_stay(c, was, now, m->name)) &&
             value_is_kept(c, before, after, m->rest, m->name);
    facts_done(v, after);
    facts_done(v, before);
    return ok;
}

/* The i-th old case has the path, so its new version must keep it. */
static bool successor_keeps(struct json_fields *c, const struct value_cases *was, uint32_t i,
                            struct value_cases *now, const struct json_move *m)
{
    int64_t *score = mem_zalloc(now->n + 1, sizeof *score), best = INT64_MIN;
    bool ok = false, is_unchanged = false;
    for (uint32_t k = 0; k < now->n; k++)
        is_unchanged |= now->item[k].branches == was->item[i].branches;
    for (uint32_t k = 0; k < now->n; k++) {
        if (!(now->item[k].facts.types & move_type(m)))
            score[k] = INT64_MIN;
        else if (is_unchanged)
            score[k] = now->item[k].branches == was->item[i].branches;
        else
            score[k] = value_case_likeness(&c->v, was, i, &now->item[k]);
        best = score[k] > best ? score[k] : best;
    }
    for (uint32_t k = 0; k < now->n && best > INT64_MIN; k++)
        if (score[k] == best && part_is_kept(c, &was->item[i].facts, &now->item[k].facts, m, false))
            ok = now->item[k].is_paired = true;
    mem_free(score);
    if (!ok)
        return field_change_fail_removed(c->out, m->name);
    field_change_forget(c->out);
    return true;
}

/* A further case may lack the part if some values did before, or have it as an old case did. */
static bool further_case_keeps(struct json_fields *c, const struct value_cases *was,
                               const struct facts *now, const struct json_move *m, bool may_lack)
{
    if (!case_has_path(c, now, m) && may_lack)
        return true;
    if (!case_has_path(c, now, m))
        return field_change_fail(c->out, m->name, FIELD_CHANGE_OPTIONAL);
    for (uint32_t i = 0; i < was->n && !c->v.over; i++) {
        if (was->item[i].is_paired && part_is_kept(c, &was->item[i].facts, now, m, may_lack)) {
            field_change_forget(c->out);
            return true;
        }
    }
    return false;
}

static bool move_is_kept(struct json_fields *c, struct value_cases *was, struct value_cases *now,
                         const struct json_move *m)
{
    bool has = false, may_lack = false;
    for (uint32_t k = 0; k < now->n; k++)
        now->item[k].is_paired = false;
    for (uint32_t i = 0; i < was->n && compare_charge(&c->v, 1); i++) {
        struct value_case *w = &was->item[i];
        w->is_paired = case_has_path(c, &w->facts, m);
        if (w->is_paired && !successor_keeps(c, was, i, now, m))
            return false;
        has |= w->is_paired;
        may_lack |= w->facts.types & move_type(m) &&
                    (!w->is_paired || !move_is_required(&c->v, &w->facts, m));
    }
    for (uint32_t k = 0; has && k < now->n; k++)
        if (!now->item[k].is_paired && now->item[k].facts.types & move_type(m) &&
            !further_case_keeps(c, was, &now->item[k].facts, m, may_lack))
            return false;
    return true;
}

/* ---- The value itself ---- */

static bool types_are_kept(struct json_fields *c, uint8_t was, uint8_t now, struct slice name)
{
    static const char *const nouns[] = {"null",     "a boolean", "an integer", "a fraction",
                                        "a string", "an array",  "an object"};
    uint8_t more = now & (uint8_t)~was;
    if (now == TYPE_ANY && more)
        return field_change_fail(c->out, name, "may now have any type");
    for (unsigned i = 0; i < sizeof nouns / sizeof *nouns; i++)
        if (more >> i & 1)
            return field_change_fail(c->out, name, "may now be %s", nouns[i]);
    return true;
}

static bool text_is_known(struct compare *v, const struct value_cases *was)
{
    for (uint32_t i = 0; i < was->n && !v->over; i++) {
        const struct facts *f = &was->item[i].facts;
        uint32_t k = 0;
        while (k < f->is_n && text_is_valid(v, f->is[k], NULL))
            k++;
        if (k == f->is_n)
            return true;
    }
    return false;
}

/* Checks the keywords of an array or object that do not describe its parts. */
static bool sizes_fit(struct compare *v, const struct facts *f, struct part old)
{
    const struct rule *r = rule_at(v, old);
    const struct rule_array *a = f->types == TYPE_ARRAY ? r->array : NULL;
    const struct rule_object *o = f->types == TYPE_OBJECT ? r->object : NULL;
    bool least = a ? a->min == 0 : !o || o->min == 0, unique = !a || !a->unique;
    bool most = a ? a->max == UINT32_MAX : !o || o->max == UINT32_MAX;
    for (uint32_t i = 0; i < f->is_n; i++) {
        const struct rule *now = rule_at(v, f->is[i]);
        least |= (a && now->array && now->array->min >= a->min) ||
                 (o && now->object && now->object->min >= o->min);
        most |= (a && now->array && now->array->max <= a->max) ||
                (o && now->object && now->object->max <= o->max);
        unique |= now->array && now->array->unique;
    }
    return least && most && unique && !r->values && !r->constant && assertions_stay(v, f, old);
}

/* `now` has one type. */
static bool constraints_fit(struct compare *v, const struct facts *now, const struct facts *was)
{
    bool has_parts = now->types & (TYPE_ARRAY | TYPE_OBJECT);
    for (uint32_t i = 0; i < was->is_n && was->types & now->types; i++)
        if (!(has_parts ? sizes_fit(v, now, was->is[i]) : fits(v, now, was->is[i])))
            return false;
    return was->types & now->types;
}

static bool case_values_are_known(struct json_fields *c, const struct value_cases *was,
                                  const struct facts *now, struct slice name)
{
    enum { QUOTED_MAX_BYTES = 48 };
    struct compare *v = &c->v;
    struct few few;
    bool is_few = facts_few(v, now, &few), ok = true;
    for (uint32_t i = 0; is_few && i < few.n && !v->over; i++)
        if (few_value(v, now, &few, i) && !text_is_known(v, was))
            return v->text.n > QUOTED_MAX_BYTES
                       ? field_change_fail(c->out, name, "may now have further values")
                       : field_change_fail(c->out, name, "may now be %s", bytes_cstr(&v->text));
    struct facts *one = facts_new(v, now);
    for (uint32_t bit = 1; !is_few && ok && bit < TYPE_ANY; bit *= 2) {
        one->types = now->types & (uint8_t)bit;
        ok = one->types == 0;
        for (uint32_t i = 0; i < was->n && !ok; i++)
            ok = constraints_fit(v, one, &was->item[i].facts);
    }
    facts_done(v, one);
    return ok || field_change_fail(c->out, name, "has weaker or other constraints");
}

static bool cases_are_kept(struct json_fields *c, struct value_cases *was, struct value_cases *now,
                           struct slice pointer, struct slice name)
{
    if (now->n == 0)
        return field_change_fail_removed(c->out, name);
    bool ok = types_are_kept(c, value_cases_types(was), value_cases_types(now), name);
    for (uint32_t k = 0; pointer.n == 0 && ok && k < now->n; k++)
        ok = case_values_are_known(c, was, &now->item[k].facts, name);
    struct json_moves moves = moves_of(c, was, pointer);
    for (uint32_t k = 0; ok && k < moves.n && !c->v.over; k++)
        /* A value that is narrowed to fewer types has lost no parts. */
        ok = (pointer.n == 0 && !(value_cases_types(now) & move_type(&moves.item[k]))) ||
             move_is_kept(c, was, now, &moves.item[k]);
    mem_free(moves.item);
    return ok;
}

/* `name` is that of the value, for the reason. A pair that recurs is assumed to be kept. */
static bool value_is_kept(struct json_fields *c, const struct facts *was, const struct facts *now,
                          struct slice pointer, struct slice name)
{
    const uint64_t pair[3] = {facts_hash(&c->v, was), pointer.n, facts_hash(&c->v, now) | 1};
    struct slice key = slice_of(pair, sizeof pair);
    c->v.over |= c->depth == FIELD_CHANGE_DEPTH_MAX;
    if (c->v.over)
        return false;
    if (pair[0] == facts_hash(&c->v, now) || map_put(&c->open, key, c))
        return true;
    struct value_cases before = cases_for(c, was, pointer), after = cases_for(c, now, pointer);
    c->depth++;
    bool ok = cases_are_kept(c, &before, &after, pointer, name);
    c->depth--;
    if (!ok)
        map_remove(&c->open, key);
    value_cases_free(&before);
    value_cases_free(&after);
    return ok;
}

void json_compare_fields(const struct json_program *older, const struct json_program *newer,
                         struct field_change *field, size_t n)
{
    struct json_program read[2]; /* a reader expects new values in an extensible list */
    json_program_open_lists(older, &read[READER]);
    json_program_open_lists(newer, &read[WRITER]);
    struct json_fields c = {.v = {.side = {{.program = &read[READER]}, {.program = &read[WRITER]}},
                                  .scratch = json_scratch_new(),
                                  .steps = JSON_FIELD_STEPS,
                                  .assumed = UINT32_MAX}};
    struct facts *was = facts_new(&c.v, NULL), *now = facts_new(&c.v, NULL);
    bool is_too_large = !rule_classes(c.v.side);
    facts_add(&c.v, was, (struct part){READER, older->root});
    facts_add(&c.v, now, (struct part){WRITER, newer->root});
    for (c.out = field; c.out < field + n; c.out++) {
        c.v.over = is_too_large || c.v.steps < 0;
        map_init(&c.open, 0);
        c.out->exists = value_has_path(&c, was, c.out->pointer) || c.v.over;
        if (c.out->exists && older != newer &&
            (!value_is_kept(&c, was, now, c.out->pointer, SLICE_NULL) || c.v.over)) {
            if (c.v.over)
                field_change_forget(c.out);
            field_change_fail(c.out, SLICE_NULL, FIELD_CHANGE_TOO_COMPLEX);
        }
        map_free(&c.open);
    }
    arena_free(&c.arena);
    compare_end(&c.v);
    mem_free(read[READER].rules);
    mem_free(read[WRITER].rules);
}
