/* The goals of a comparison. Each goal is tried once. A goal that recurs for a nested part of
 * the value may be assumed to hold, because values are finite (induction over their depth). */
#include "json/compare.h"

#include "base/mem.h"
#include "json/extensible.h"
#include "json/limits.h"

enum state { OPEN = 1, HOLDS, FAILS };

/* The nesting limit. A level uses 1 KB of stack. */
enum { COMPARE_DEPTH_MAX = 120 };

struct goal {
    uint64_t facts, rule;
    uint32_t types, strict;
};

static struct goal goal_of(const struct compare *v, const struct facts *f, uint64_t rule)
{
    struct goal g = {.rule = rule, .types = f->types, .strict = v->strict};
    g.types |= (uint32_t)f->tried_types << 8;
    g.facts = f->present.p ? hash_bytes(f->present, 0) : 0;
    for (uint32_t i = 0; i < f->is_n; i++)
        g.facts += json_hash_mix(class_of(v, f->is[i]), f->is[i].side == WRITER ? 1 : 4);
    for (uint32_t i = 0; i < f->maybe_n; i++)
        g.facts += json_hash_mix(class_of(v, f->maybe[i]), 5);
    for (uint32_t i = 0; i < f->isnt_n; i++)
        g.facts += json_hash_mix(class_of(v, f->isnt[i]), 2);
    for (uint32_t i = 0; i < f->done_n; i++)
        g.facts += json_hash_mix(json_hash_mix((uintptr_t)f->done[i], 3), f->taken[i].rule);
    return g;
}

static void *state_of(enum state s, uint32_t level, uint32_t depth)
{
    return (void *)((uintptr_t)depth << 32 | (uintptr_t)level << 2 | s);
}

/* Does f have an equivalent operation? */
static bool has_op(const struct compare *v, const struct facts *f, uint64_t class)
{
    for (uint32_t i = 0; i < f->is_n; i++) {
        const struct rule *r = rule_at(v, f->is[i]);
        for (uint32_t k = 0; k < r->ops_n; k++)
            if (op_class(v->side[f->is[i].side].classes, &r->ops[k]) == class)
                return true;
    }
    return false;
}

static bool op_meets(struct compare *v, const struct facts *f, struct part r,
                     const struct rule_op *op)
{
    bool must = v->must;
    if (has_op(v, f, op_class(v->side[r.side].classes, op)))
        return true;
    if (op->kind == OP_MUST || op->kind == OP_DYNAMIC)
        return fits(v, f, (struct part){r.side, op->rule});
    v->must = false;
    bool ok = choice_meets(v, f, r, op);
    v->must = must;
    return ok;
}

static void type_names(uint8_t types, char out[80])
{
    static const char *const names[] = {"null",   "boolean", "whole numbers", "fractions",
                                        "string", "array",   "object"};
    size_t n = 0;
    out[0] = '\0';
    for (int i = 0; i < 7; i++) {
        if (!(types >> i & 1))
            continue;
        const char *name = i == 2 && types & TYPE_NUMBER ? "number" : names[i];
        size_t length = strlen(name);
        if (i == 3 && types & TYPE_INTEGER)
            continue;
        memcpy(out + n, n ? ", " : "", n ? 2 : 0);
        n += n ? 2 : 0;
        memcpy(out + n, name, length + 1);
        n += length;
    }
}

static bool types_meet(struct compare *v, const struct facts *f, struct part r)
{
    char names[80];
    uint8_t missing = f->types & (uint8_t)~types_of(rule_at(v, r)->types);
    if (missing == 0)
        return true;
    if (!v->found)
        return false;
    v->untyped |= (f->types | TYPE_NULL) == TYPE_ANY;
    type_names(missing, names);
    return conflict(v, f, r, "type", "rejects %s, which the writer allows", names);
}

/* Does r, or a subschema that it applies in place, list values of one of these types? */
static bool lists_values(struct compare *v, struct part r, uint8_t types, uint32_t depth)
{
    const struct rule *rule = rule_at(v, r);
    const struct rule_values *values = rule->constant ? rule->constant : rule->values;
    if (values)
        return (types_of(values->types) & types_of(rule->types) & types) != 0;
    for (uint32_t i = 0; i < rule->ops_n && depth < COMPARE_DEPTH_MAX; i++)
        for (uint32_t k = 0, next; op_subschema(&rule->ops[i], k, &next); k++)
            if (next != RULE_NONE && compare_charge(v, 1) &&
                lists_values(v, (struct part){r.side, next}, types, depth + 1))
                return true;
    return false;
}

/* Has the writer declared that the values which r lists may grow? See json_program_consumes. */
static bool becomes_extensible(struct compare *v, const struct facts *f, struct part r)
{
    for (uint32_t i = 0; v->found && i < f->is_n; i++)
        if (rule_at(v, f->is[i])->is_extensible)
            return lists_values(v, r, f->types & (uint8_t)~TYPE_NULL, 0);
    return false;
}

static bool few_meet(struct compare *v, const struct facts *f, struct part r, const struct few *few)
{
    bool ok = true;
    const struct rule *rule = rule_at(v, r);
    for (uint32_t i = 0; i < few->n && (ok || v->found) && !v->over; i++) {
        if (!few_value(v, f, few, i) || text_is_valid(v, r, v->found ? &v->problem : NULL))
            continue;
        const char *keyword = rule->constant ? "const" : rule->values ? "enum" : v->problem.rule;
        bool is_added = v->found && few->program && lists_values(v, r, few_type(few, i), 0);
        ok = (is_added ? conflict_of_addition
                       : conflict)(v, f, r, keyword, "rejects %.*s, which the writer allows",
                                   (int)(v->text.n < 80 ? v->text.n : 80), (const char *)v->text.p);
    }
    return ok;
}

/* The writer may allow few values without listing them, by their type, range or pattern. */
static bool unlisted_values_fit(struct compare *v, const struct facts *f, struct part r)
{
    const struct few words = {.n = 3, .words = f->types & (TYPE_NULL | TYPE_BOOLEAN)};
    bool strings_fit = !(f->types & TYPE_STRING);
    if (f->types & (TYPE_NUMBER | TYPE_ARRAY | TYPE_OBJECT))
        return false;
    for (uint32_t i = 0; i < words.n; i++)
        if (few_value(v, f, &words, i) && !text_is_valid(v, r, NULL))
            return false;
    for (uint32_t i = 0; i < f->is_n && !strings_fit; i++) {
        const struct rule_string *s = rule_at(v, f->is[i])->string;
        strings_fit = s && s->pattern && pattern_texts_fit(v, s->pattern, r);
    }
    return strings_fit && (!(f->types & TYPE_INTEGER) || range_fits(v, f, r));
}

/* Checks each keyword separately. Continues after a failure if conflicts are being collected. */
static bool meets(struct compare *v, const struct facts *f, struct part r)
{
    const struct rule *rule = rule_at(v, r);
    struct few few;
    if (facts_few(v, f, &few))
        return few_meet(v, f, r, &few);
    if ((rule->constant || rule->values) && unlisted_values_fit(v, f, r))
        return true;
    if (rule->never)
        return conflict(v, f, r, NULL, "accepts nothing, but the writer allows values");
    bool ok = types_meet(v, f, r);
    if (!ok && (!v->found || (f->types & types_of(rule->types)) == 0))
        return false;
    if ((rule->constant || rule->values) && becomes_extensible(v, f, r))
        ok = conflict_of_addition(v, f, r, SCHEMA_RULE_EXTENSIBLE,
                                  "accepts only the listed values, but the writer's list may grow");
    else if (rule->constant || rule->values)
        ok = conflict(v, f, r, rule->constant ? "const" : "enum",
                      "accepts only certain values; the writer allows others");
    ok = (ok || v->found) && leaf_meets(v, f, r) && ok;
    if (f->types & TYPE_OBJECT && (ok || v->found))
        ok = object_meets(v, f, r) && ok;
    if (f->types & TYPE_ARRAY && (ok || v->found))
        ok = array_meets(v, f, r) && ok;
    for (uint32_t i = 0; i < rule->ops_n && (ok || v->found); i++)
        ok = op_meets(v, f, r, &rule->ops[i]) && ok;
    return ok;
}

static bool few_impossible(struct compare *v, const struct facts *f, const struct few *few)
{
    for (uint32_t i = 0; i < few->n && !v->over; i++)
        if (few_value(v, f, few, i))
            return false;
    return !v->over;
}

static bool object_impossible(struct compare *v, const struct facts *f)
{
    struct facts *member = facts_new(v, NULL);
    bool never = false;
    for (uint32_t i = 0; i < f->is_n && !never; i++) {
        const struct rule_object *o = rule_at(v, f->is[i])->object;
        for (uint32_t k = 0; o && k < o->properties_n && !never; k++) {
            if (!o->properties[k].required || !compare_charge(v, f->is_n) ||
                !facts_member(v, f, o->properties[k].name, member))
                continue;
            v->level++;
            never = is_impossible(v, member);
            v->level--;
        }
    }
    facts_done(v, member);
    return never;
}

static bool each_type_impossible(struct compare *v, const struct facts *f)
{
    struct facts *one = facts_new(v, f);
    bool never = true;
    for (uint32_t bit = 1; bit < TYPE_ANY && never; bit *= 2) {
        one->types = f->types & (uint8_t)bit;
        never = is_impossible(v, one);
    }
    facts_done(v, one);
    return never;
}

/* Do the facts imply one of the rules in `isnt`? A failed attempt asks the same of the remaining
 * rules, which would try each subset of them unless it is marked as tried. */
static bool contradicts(struct compare *v, const struct facts *f)
{
    if ((f->types & ~f->tried_types) == 0)
        return false;
    struct facts *rest = facts_new(v, f);
    bool never = false;
    for (uint32_t i = 0; i < f->isnt_n && !never; i++) {
        facts_copy(rest, f);
        rest->isnt[i] = rest->isnt[--rest->isnt_n];
        rest->tried_types = f->types;
        never = fits(v, rest, f->isnt[i]);
    }
    facts_done(v, rest);
    return never;
}

bool is_impossible(struct compare *v, const struct facts *f)
{
    struct few few;
    if (f->types == 0)
        return true;
    if (v->depth >= COMPARE_DEPTH_MAX || !compare_charge(v, 1 + f->is_n))
        return false;
    if (facts_few(v, f, &few))
        return few_impossible(v, f, &few);
    struct goal g = goal_of(v, f, 0);
    struct slice key = slice_of(&g, sizeof g);
    if (f->isnt_n > 0 && map_get(&v->known, key))
        return false;
    struct schema_conflicts *found = v->found;
    bool strict = v->strict, must = v->must;
    v->depth++;
    v->found = NULL;
    v->strict = true;
    v->must = false;
    bool never = f->types & (f->types - 1) ? each_type_impossible(v, f)
                                           : f->types == TYPE_OBJECT && object_impossible(v, f);
    never = never || (f->types == TYPE_STRING && strings_are_excluded(v, f, NULL));
    never = never || contradicts(v, f);
    if (!never && f->isnt_n > 0)
        map_put(&v->known, key, state_of(FAILS, 0, 0));
    v->found = found;
    v->strict = strict;
    v->must = must;
    v->depth--;
    return never;
}

/* Adds the facts of the i-th case of op to f. */
static bool add_case(struct compare *v, uint32_t side, const struct rule_op *op, uint32_t i,
                     struct facts *f)
{
    f->done[f->done_n] = op;
    f->taken[f->done_n++] = (struct part){side, i < op->branches_n ? op->branches[i] : RULE_NONE};
    if (op->kind == OP_IF) {
        uint32_t next = i == 0 ? op->then_rule : op->else_rule;
        if (i == 0)
            facts_add(v, f, (struct part){side, op->rule});
        else
            facts_deny(v, f, (struct part){side, op->rule});
        if (next != RULE_NONE)
            facts_add(v, f, (struct part){side, next});
        return i < 2;
    }
    if (i >= op->branches_n || !compare_charge(v, op->branches_n / 16))
        return false;
    facts_add(v, f, (struct part){side, op->branches[i]});
    for (uint32_t k = 0; op->kind == OP_ONE && k < op->branches_n; k++)
        if (k != i)
            facts_deny(v, f, (struct part){side, op->branches[k]});
    return true;
}

static bool is_choice(const struct compare *v, const struct facts *f, const struct rule_op *op)
{
    for (uint32_t i = 0; i < f->done_n; i++)
        if (f->done[i] == op)
            return false;
    return op->branches_n > (v->is_exact ? 1 : 0) || op->kind == OP_IF;
}

static bool case_fits(struct compare *v, const struct facts *f, struct part r, uint32_t side,
                      const struct rule_op *op)
{
    struct facts *next = facts_new(v, f);
    bool ok = true;
    for (uint32_t i = 0; (ok || v->found) && !v->over; i++) {
        facts_copy(next, f);
        if (!add_case(v, side, op, i, next))
            break;
        ok = fits(v, next, r) && ok;
    }
    facts_done(v, next);
    return ok;
}

static bool each_type_fits(struct compare *v, const struct facts *f, struct part r)
{
    if ((f->types & (f->types - 1)) == 0)
        return false;
    struct facts *one = facts_new(v, f);
    bool ok = true;
    for (uint32_t bit = 1; bit < TYPE_ANY && ok; bit *= 2) {
        one->types = f->types & (uint8_t)bit;
        ok = one->types == 0 || fits(v, one, r);
    }
    facts_done(v, one);
    return ok;
}

/* Many conditions are usually independent, and trying all their combinations would use up the
 * steps before a conflict is found. */
static bool may_split_condition(const struct compare *v, const struct facts *f)
{
    enum { COMBINED_CONDITIONS_MAX = 6 };
    uint32_t conditions = 0;
    bool has_split = false;
    for (uint32_t i = 0; i < f->done_n; i++)
        has_split |= f->done[i]->kind == OP_IF;
    for (uint32_t i = 0; has_split && i < f->is_n; i++)
        for (uint32_t k = 0; k < rule_at(v, f->is[i])->ops_n; k++)
            conditions += rule_at(v, f->is[i])->ops[k].kind == OP_IF;
    return !v->is_exact || conditions <= COMBINED_CONDITIONS_MAX;
}

/* Splits the proof into the cases that the writer distinguishes: union branches, conditions and
 * types. */
static bool fits_by_cases(struct compare *v, const struct facts *f, struct part r)
{
    bool splits_conditions = may_split_condition(v, f);
    for (uint32_t i = 0; i < f->is_n && f->done_n < FACTS_CASES_MAX; i++) {
        const struct rule *rule = rule_at(v, f->is[i]);
        for (uint32_t k = 0; k < rule->ops_n && !v->over; k++)
            if (is_choice(v, f, &rule->ops[k]) &&
                (splits_conditions || rule->ops[k].kind != OP_IF) &&
                case_fits(v, f, r, f->is[i].side, &rule->ops[k]))
                return true;
    }
    return !v->over && rule_at(v, r)->ops_n > 0 && each_type_fits(v, f, r);
}

/* Reports why the goal fails, separately for each branch of the first union, because that is how
 * users think of a schema. */
static void explain(struct compare *v, const struct facts *f, struct part r)
{
    struct goal g = goal_of(v, f, ~(class_of(v, r) + r.rule));
    struct slice key = slice_of(&g, sizeof g);
    if (map_put(&v->told, key, v) != NULL)
        return;
    for (uint32_t i = 0; i < f->is_n && f->done_n < FACTS_CASES_MAX; i++) {
        const struct rule *rule = rule_at(v, f->is[i]);
        for (uint32_t k = 0; k < rule->ops_n; k++) {
            if (is_choice(v, f, &rule->ops[k])) {
                case_fits(v, f, r, f->is[i].side, &rule->ops[k]);
                return;
            }
        }
    }
    meets(v, f, r);
}

static bool settle(struct compare *v, const struct facts *f, struct part r, struct slice key)
{
    uint32_t outer = v->assumed, depth = v->depth;
    struct schema_conflicts *found = v->found;
    v->assumed = UINT32_MAX;
    v->found = NULL;
    map_put(&v->known, key, state_of(OPEN, v->level, depth));
    bool ok = meets(v, f, r) || (!v->over && (is_impossible(v, f) || fits_by_cases(v, f, r)));
    v->found = found;
    if (!ok)
        map_put(&v->known, key, state_of(FAILS, 0, 0));
    else if (v->assumed >= depth)
        map_put(&v->known, key, state_of(HOLDS, 0, 0));
    else
        map_remove(&v->known, key); /* holds only if an outer goal does */
    v->assumed = ok && v->assumed < depth && v->assumed < outer ? v->assumed : outer;
    return ok;
}

/* Proves the goal immediately, including all its subgoals. */
static bool fits_nested(struct compare *v, const struct facts *f, struct part r)
{
    if (v->depth >= COMPARE_DEPTH_MAX) {
        v->deep = true;
        return false;
    }
    struct goal g = goal_of(v, f, class_of(v, r));
    struct slice key = slice_of(&g, sizeof g);
    uintptr_t known = (uintptr_t)map_get(&v->known, key);
    if ((known & 3) == HOLDS)
        return true;
    if ((known & 3) == OPEN) {
        if (v->level <= (uint32_t)known >> 2)
            return false; /* same value: the proof would be circular */
        uint32_t depth = (uint32_t)(known >> 32);
        v->assumed = depth < v->assumed ? depth : v->assumed;
        return true;
    }
    v->depth++;
    bool ok = known == 0 && settle(v, f, r, key);
    if (!ok && v->found && !v->over)
        explain(v, f, r);
    v->depth--;
    return ok;
}

/* Queues a required goal. It may be assumed to hold while the others are checked. */
static bool wait(struct compare *v, const struct facts *f, struct part r)
{
    struct goal g = goal_of(v, f, class_of(v, r) + r.rule);
    if (map_put(&v->told, slice_of(&g, sizeof g), v) == NULL && compare_charge(v, 60)) {
        MEM_ROOM(v->waiting, v->waiting_n, v->waiting_cap, 16);
        size_t size_bytes = facts_size_bytes(f);
        const void *copy = memcpy(arena_alloc(&v->arena, size_bytes), f, size_bytes);
        v->waiting[v->waiting_n++] = (struct waiting){copy, size_bytes, r};
    }
    return !v->over;
}

bool fits(struct compare *v, const struct facts *f, struct part r)
{
    if (f->types == 0 || facts_have(v, f, r))
        return true;
    if (!compare_charge(v, 2 + f->is_n + f->maybe_n))
        return false;
    return v->must ? wait(v, f, r) : fits_nested(v, f, r);
}

bool child_fits(struct compare *v, const struct facts *f, struct part r)
{
    v->level++;
    bool ok = fits(v, f, r);
    v->level--;
    return ok;
}

bool is_provable(struct compare *v, const struct facts *f, struct part r, bool strict)
{
    struct schema_conflicts *found = v->found;
    bool must = v->must, was_strict = v->strict;
    v->found = NULL;
    v->strict = strict;
    v->must = false;
    bool ok = fits(v, f, r);
    v->must = must;
    v->strict = was_strict;
    v->found = found;
    return ok;
}

/* Is there no need for a case split? Then each keyword must hold by itself. */
static bool is_plain(struct compare *v, const struct facts *f, struct part r)
{
    if (rule_at(v, r)->ops_n > 0 && f->types & (f->types - 1))
        return false;
    for (uint32_t i = 0; i < f->is_n; i++) {
        const struct rule *rule = rule_at(v, f->is[i]);
        for (uint32_t k = 0; k < rule->ops_n; k++)
            if (is_choice(v, f, &rule->ops[k]))
                return false;
    }
    return !is_impossible(v, f);
}

static bool fits_all(struct compare *v, const struct facts *f, struct part root)
{
    struct facts *at = facts_new(v, f);
    bool ok = true;
    v->must = true;
    fits(v, f, root);
    for (uint32_t i = 0; i < v->waiting_n && (ok || v->found) && !v->over; i++) {
        struct part r = v->waiting[i].rule;
        memcpy(at, v->waiting[i].facts, v->waiting[i].size_bytes);
        v->must = is_plain(v, at, r);
        ok = (v->must ? meets(v, at, r) : fits_nested(v, at, r)) && ok;
    }
    v->must = false;
    facts_done(v, at);
    return ok && !v->over;
}

void compare_end(struct compare *v)
{
    for (int k = 0; k < 2; k++) {
        for (uint32_t i = 0; v->side[k].doc && i < v->side[k].program->sources_n; i++)
            json_free(&v->side[k].doc[i]);
        mem_free(v->side[k].doc);
    }
    for (uint32_t i = 0; i < v->spare_cap; i++)
        mem_free(v->spare[i]);
    mem_free(v->spare);
    mem_free(v->waiting);
    mem_free(v->side[0].classes);
    map_free(&v->known);
    map_free(&v->told);
    map_free(&v->branches);
    map_free(&v->automata);
    arena_free(&v->arena);
    bytes_free(&v->text);
    json_scratch_free(v->scratch);
}

/* Which members a writer is taken to send. */
enum members_sent {
    SENDS_ANY,      /* all that its schema allows */
    SENDS_DECLARED, /* see declared.c */
};

static bool takes(const struct json_program *reader, const struct json_program *writer,
                  enum members_sent members, struct schema_conflicts *found, bool *untyped)
{
    struct compare v = {.side = {{.program = reader}, {.program = writer}},
                        .scratch = json_scratch_new(),
                        .steps = JSON_COMPARE_STEPS,
                        .assumed = UINT32_MAX,
                        .strict = members == SENDS_ANY,
                        .is_exact = members == SENDS_DECLARED,
                        .found = found};
    struct part root = {READER, reader->root};
    struct facts f = {.types = TYPE_ANY};
    size_t before = found ? found->n : 0;
    v.over = !rule_classes(v.side);
    facts_add(&v, &f, (struct part){WRITER, writer->root});
    bool ok = !v.over && fits_all(&v, &f, root);
    if (found && !ok && (v.over || v.deep)) {
        found->unknown |= found->n == before;
        found->additions_n = 0; /* there may be conflicts of other kinds */
    } else if (found && !ok && found->n == before) {
        conflict(&v, &f, root, NULL, "cannot be shown to accept everything that the writer allows");
    }
    *untyped = v.untyped;
    compare_end(&v);
    return ok;
}

bool json_program_takes(const struct json_program *reader, const struct json_program *writer,
                        bool strict, struct schema_conflicts *found)
{
    bool untyped;
    return takes(reader, writer, strict ? SENDS_ANY : SENDS_DECLARED, found, &untyped);
}

bool json_program_consumes(const struct json_program *reader, const struct json_program *writer,
                           struct schema_conflicts *found)
{
    struct json_program open_reader;
    struct json_program open_writer;
    json_program_open_lists(reader, &open_reader);
    json_program_open_lists(writer, &open_writer);
    bool takes = json_program_takes(&open_reader, &open_writer, false, found);
    mem_free(open_reader.rules);
    mem_free(open_writer.rules);
    return takes;
}

/* Has the writer nothing in place of the reader's list of values or branches? */
static bool lacks_choices(const struct schema_conflict *c)
{
    static const char *const keywords[] = {"enum", "const", "anyOf", "oneOf"};
    for (size_t i = 0; !c->other_text[0] && i < sizeof keywords / sizeof *keywords; i++)
        if (strcmp(c->rule, keywords[i]) == 0)
            return true;
    return false;
}

bool json_program_leaves_open(const struct json_program *newer, const struct json_program *older)
{
    enum { CONFLICTS_MAX = 128 };
    struct schema_conflicts found = {.item = mem_zalloc(CONFLICTS_MAX, sizeof *found.item),
                                     .cap = CONFLICTS_MAX};
    bool untyped = false;
    bool open =
        !takes(older, newer, SENDS_ANY, &found, &untyped) && (untyped || found.n > found.cap);
    for (size_t i = 0; i < found.n && i < found.cap; i++)
        open |= lacks_choices(&found.item[i]);
    mem_free(found.item);
    return open;
}
