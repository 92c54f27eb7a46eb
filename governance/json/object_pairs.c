/* Rules are identified by their position here, and not by their class, because equivalent rules can
 * have different annotations. */
#include "json/object_pairs.h"

#include "base/mem.h"

enum { ALTERNATIVES_DEPTH_MAX = 60, CONTAINER_TYPES = TYPE_OBJECT | TYPE_ARRAY };
enum { CERTAIN_LIKENESS = 1000 }; /* see value_case_likeness */

const struct property *facts_property(const struct compare *v, const struct facts *f,
                                      struct slice name)
{
    for (uint32_t i = 0; i < f->is_n; i++) {
        const struct property *p = find_property(rule_at(v, f->is[i]), name);
        if (p && p->rule != RULE_NONE && !rule_at(v, (struct part){f->is[i].side, p->rule})->never)
            return p;
    }
    return NULL;
}

struct member_names facts_names(struct compare *v, const struct facts *f)
{
    size_t most = 1;
    for (uint32_t i = 0; i < f->is_n; i++)
        most += rule_at(v, f->is[i])->object ? rule_at(v, f->is[i])->object->properties_n : 0;
    struct member_names names = {.item = arena_alloc(&v->arena, most * sizeof *names.item)};
    for (uint32_t i = 0; i < f->is_n; i++) {
        const struct rule_object *o = rule_at(v, f->is[i])->object;
        for (uint32_t k = 0; o && k < o->properties_n && compare_charge(v, 1); k++)
            if (facts_property(v, f, o->properties[k].name) == &o->properties[k])
                names.item[names.n++] = o->properties[k].name;
    }
    return names;
}

/* ---- Alternatives ---- */

struct alternative_search {
    struct compare *v;
    uint8_t types;
    struct value_cases found;
};

static void add_alternatives(struct alternative_search *s, const struct value_case *c,
                             uint32_t first_fact, uint32_t depth);

static void add_operation(struct alternative_search *s, const struct value_case *c, uint32_t side,
                          const struct rule_op *op, uint32_t depth)
{
    struct value_case *next = MEM_NEW(struct value_case);
    uint32_t rule = RULE_NONE;
    /* The first subschema of a condition is its test, which describes no value. */
    for (uint32_t k = op->kind == OP_IF ? 1 : 0; op_subschema(op, k, &rule); k++) {
        struct part branch = {side, rule};
        if (rule == RULE_NONE || !compare_charge(s->v, 2))
            continue;
        facts_copy(&next->facts, &c->facts);
        if (op->kind == OP_IF && k == 1)
            facts_add(s->v, &next->facts, (struct part){side, op->rule});
        facts_add(s->v, &next->facts, branch);
        next->branches = c->branches + json_hash_mix(class_of(s->v, branch), 1);
        if (op->kind == OP_IF)
            next->branches += json_hash_mix(class_of(s->v, (struct part){side, op->rule}), 1 + k);
        add_alternatives(s, next, c->facts.is_n, depth + 1);
    }
    mem_free(next);
}

/* Only the choices of the facts from `first_fact` on are still open. */
static void add_alternatives(struct alternative_search *s, const struct value_case *c,
                             uint32_t first_fact, uint32_t depth)
{
    struct compare *v = s->v;
    bool has_union = false;
    v->over |= depth == ALTERNATIVES_DEPTH_MAX;
    if (!(c->facts.types & s->types) || v->over)
        return;
    for (uint32_t i = first_fact; i < c->facts.is_n; i++) {
        const struct rule *r = rule_at(v, c->facts.is[i]);
        for (const struct rule_op *op = r->ops; r->ops_n > 0 && op < r->ops + r->ops_n; op++) {
            bool is_union = op->kind == OP_ANY || op->kind == OP_ONE;
            has_union |= is_union;
            if (is_union || op->kind == OP_IF || op->kind == OP_DEPENDENT)
                add_operation(s, c, c->facts.is[i].side, op, depth);
        }
    }
    if (has_union || !compare_charge(v, 8))
        return;
    MEM_ROOM(s->found.item, s->found.n, s->found.cap, 1);
    struct value_case *added = &s->found.item[s->found.n++];
    facts_copy(&added->facts, &c->facts);
    added->branches = c->branches;
    added->is_paired = false;
}

struct value_cases value_alternatives(struct compare *v, const struct facts *f, uint8_t types)
{
    struct alternative_search s = {.v = v, .types = types};
    struct value_case *whole = MEM_NEW(struct value_case);
    facts_copy(&whole->facts, f);
    add_alternatives(&s, whole, 0, 0);
    mem_free(whole);
    return s.found;
}

/* ---- Pairs ---- */

/* Tuples such as [2, "insert", {...}] are identified by their first items. */
static bool first_items_agree(struct compare *v, const struct facts *a, const struct facts *b)
{
    enum { TAG_POSITIONS_MAX = 3 };
    struct facts *both = facts_new(v, NULL);
    struct facts *item = facts_new(v, NULL);
    bool agree = true;
    for (uint32_t index = 0; index < TAG_POSITIONS_MAX && agree; index++) {
        facts_item(v, a, index, both);
        facts_item(v, b, index, item);
        if (both->types == 0 || item->types == 0 || (both->types & CONTAINER_TYPES))
            continue;
        for (uint32_t i = 0; i < item->is_n; i++)
            facts_add(v, both, item->is[i]);
        agree = !is_impossible(v, both);
    }
    facts_done(v, item);
    facts_done(v, both);
    return agree;
}

static bool discriminators_agree(struct compare *v, const struct facts *a, const struct facts *b)
{
    for (uint32_t i = b->is_n; i-- > 0;)
        if (discriminate(v, a, b->is[i]) != DISCRIMINATORS_MAY_AGREE)
            return false;
    return (a->types & b->types) != TYPE_ARRAY || first_items_agree(v, a, b);
}

/* Pairs the alternatives whose branches are equivalent, which most are. */
static void pair_unchanged(struct compare *v, struct value_cases cases[2], uint32_t *partner)
{
    const struct value_cases *readers = &cases[READER];
    for (uint32_t i = 0; i < cases[WRITER].n; i++) {
        partner[i] = PAIR_NONE;
        for (uint32_t n = 0; n < readers->n && partner[i] == PAIR_NONE; n++) {
            uint32_t k = (i + n) % readers->n;
            struct value_case *r = &readers->item[k];
            if (!compare_charge(v, n % 64 == 0) || r->is_paired ||
                r->branches != cases[WRITER].item[i].branches)
                continue;
            r->is_paired = true;
            partner[i] = k;
        }
    }
}

/* The most similar of the reader's remaining alternatives, if its likeness is at least `least`.
 * Branches usually keep their order, so the search begins at `from`, and ends at a shared title or
 * discriminator. */
static uint32_t changed_partner(struct compare *v, const struct value_cases cases[2], uint32_t i,
                                uint32_t from, int64_t least)
{
    const struct facts *written = &cases[WRITER].item[i].facts;
    uint32_t best = PAIR_NONE;
    for (uint32_t n = 0; n < cases[READER].n && compare_charge(v, n % 64 == 0); n++) {
        uint32_t k = (from + n) % cases[READER].n;
        const struct value_case *r = &cases[READER].item[k];
        if (r->is_paired || !(r->facts.types & written->types & CONTAINER_TYPES) ||
            !discriminators_agree(v, written, &r->facts))
            continue;
        int64_t likeness = value_case_likeness(v, &cases[WRITER], i, r);
        if (likeness >= CERTAIN_LIKENESS)
            return k;
        if (likeness >= least) {
            best = k;
            least = likeness + 1;
        }
    }
    return best;
}

/* The clear pairs come first, so that a removed branch does not take another one's partner. */
static void pair_changed(struct compare *v, struct value_cases cases[2], uint32_t *partner)
{
    static const int64_t least[] = {1, INT64_MIN};
    for (size_t round = 0; round < sizeof least / sizeof *least; round++) {
        uint32_t from = 0;
        for (uint32_t i = 0; i < cases[WRITER].n; i++) {
            if (partner[i] == PAIR_NONE)
                partner[i] = changed_partner(v, cases, i, from, least[round]);
            if (partner[i] == PAIR_NONE)
                continue;
            cases[READER].item[partner[i]].is_paired = true;
            from = partner[i] + 1;
        }
    }
}

static const struct facts *keep_facts(struct compare *v, const struct facts *f)
{
    return memcpy(arena_alloc(&v->arena, facts_size_bytes(f)), f, facts_size_bytes(f));
}

static bool has_parts(const struct compare *v, const struct facts *f)
{
    for (uint32_t i = 0; i < f->is_n; i++)
        if (rule_at(v, f->is[i])->frames != 0)
            return (f->types & CONTAINER_TYPES) != 0;
    return false;
}

static bool is_new_pair(struct object_pairs *all, struct facts *const f[2])
{
    uint64_t key[2] = {0, 0};
    for (int side = 0; side < 2; side++)
        for (uint32_t i = 0; i < f[side]->is_n; i++)
            key[side] = json_hash_mix(key[side], 1 + (uint64_t)f[side]->is[i].rule);
    return map_put(&all->seen, slice_of(key, sizeof key), all) == NULL;
}

/* Adds a pair for each alternative of a value that both sides have. */
static void add_pairs(struct object_pairs *all, struct facts *const f[2], uint32_t parent,
                      struct value_step step)
{
    struct compare *v = &all->v;
    if (!has_parts(v, f[READER]) || !has_parts(v, f[WRITER]) || !is_new_pair(all, f))
        return;
    struct value_cases cases[2] = {value_alternatives(v, f[READER], CONTAINER_TYPES),
                                   value_alternatives(v, f[WRITER], CONTAINER_TYPES)};
    uint32_t *partner = mem_zalloc(cases[WRITER].n + 1, sizeof *partner);
    pair_unchanged(v, cases, partner);
    pair_changed(v, cases, partner);
    for (uint32_t i = 0; i < cases[WRITER].n && !v->over; i++) {
        uint32_t k = partner[i];
        if (k == PAIR_NONE)
            continue;
        MEM_ROOM(all->item, all->n, all->cap, 16);
        all->item[all->n++] =
            (struct object_pair){.facts = {keep_facts(v, &cases[READER].item[k].facts),
                                           keep_facts(v, &cases[WRITER].item[i].facts)},
                                 .parent = parent,
                                 .step = step};
    }
    mem_free(partner);
    value_cases_free(&cases[READER]);
    value_cases_free(&cases[WRITER]);
}

static void facts_matching(struct compare *v, const struct facts *f, const struct pattern *pattern,
                           struct facts *out)
{
    for (uint32_t i = 0; i < f->is_n; i++) {
        const struct rule_object *o = rule_at(v, f->is[i])->object;
        for (uint32_t k = 0; o && k < o->patterns_n && compare_charge(v, k % 8 == 0); k++)
            if (slice_eq(o->patterns[k].pattern->source, pattern->source))
                facts_add(v, out, (struct part){f->is[i].side, o->patterns[k].rule});
    }
}

static void follow_step(struct object_pairs *all, uint32_t parent, struct value_step step)
{
    struct compare *v = &all->v;
    struct facts *part[2];
    for (int side = 0; side < 2; side++) {
        const struct facts *f = all->item[parent].facts[side];
        part[side] = facts_new(v, NULL);
        if (step.kind == STEP_MEMBER)
            (void)facts_member(v, f, step.name, part[side]);
        else if (step.kind == STEP_ITEM)
            facts_item(v, f, step.index, part[side]);
        else if (step.pattern)
            facts_matching(v, f, step.pattern, part[side]);
        else
            facts_others(v, f, part[side]);
    }
    add_pairs(all, part, parent, step);
    facts_done(v, part[1]);
    facts_done(v, part[0]);
}

static void follow_parts(struct object_pairs *all, uint32_t parent)
{
    struct compare *v = &all->v;
    const struct facts *f = all->item[parent].facts[WRITER];
    struct member_names names = facts_names(v, f);
    uint32_t positions = 0;
    for (uint32_t i = 0; i < names.n && !v->over; i++)
        follow_step(all, parent, (struct value_step){.kind = STEP_MEMBER, .name = names.item[i]});
    follow_step(all, parent, (struct value_step){.kind = STEP_OTHER_MEMBER});
    for (uint32_t i = 0; i < f->is_n; i++) {
        const struct rule *r = rule_at(v, f->is[i]);
        for (uint32_t k = 0; r->object && k < r->object->patterns_n && !v->over; k++)
            follow_step(all, parent,
                        (struct value_step){.kind = STEP_OTHER_MEMBER,
                                            .pattern = r->object->patterns[k].pattern});
        if (r->array && r->array->prefix_n >= positions)
            positions = r->array->prefix_n + 1;
    }
    for (uint32_t i = 0; i < positions && !v->over; i++)
        follow_step(all, parent, (struct value_step){.kind = STEP_ITEM, .index = i});
}

void object_pairs_find(const struct json_program *reader, const struct json_program *writer,
                       struct object_pairs *out)
{
    *out = (struct object_pairs){.v = {.side = {{.program = reader}, {.program = writer}},
                                       .scratch = json_scratch_new(),
                                       .steps = JSON_MEANING_STEPS,
                                       .assumed = UINT32_MAX}};
    struct compare *v = &out->v;
    struct facts *root[2];
    v->over = !rule_classes(v->side);
    for (uint32_t side = 0; side < 2; side++) {
        root[side] = facts_new(v, NULL);
        facts_add(v, root[side], (struct part){side, v->side[side].program->root});
    }
    add_pairs(out, root, PAIR_NONE, (struct value_step){0});
    facts_done(v, root[1]);
    facts_done(v, root[0]);
    for (uint32_t i = 0; i < out->n && !v->over; i++)
        follow_parts(out, i);
}

void object_pairs_free(struct object_pairs *pairs)
{
    mem_free(pairs->item);
    map_free(&pairs->seen);
    compare_end(&pairs->v);
}
