/* Builds lists of demands, and checks values against them. */
#include "json/solver.h"

#include "base/random.h"

enum {
    ADD_STEPS = 4,
    RUN_STEPS = 3,
    MATCH_STEPS = 4,
    VISITS_PER_STEP = 32,
    PROBLEMS_CHECKED_MAX = 4
};

const struct demand *demands_empty(void)
{
    static const struct demand nothing = {.types = TYPE_ANY};
    return &nothing;
}

/* `d.types` has the types that this demand allows. */
static const struct demand *push(struct solver *s, const struct demand *list, struct demand d)
{
    struct demand *added = arena_alloc(&s->arena, sizeof *added);
    uint64_t what = (uint64_t)d.kind << 2 | (uint64_t)d.part.side << 1 | d.is_for_conflict;
    uint64_t which = (uint64_t)d.part.rule << 32 | d.number;
    *added = d;
    added->next = list;
    added->types = generation_charge(s->g, ADD_STEPS) ? list->types & d.types : 0;
    added->hash = list->hash + random_mix(random_mix(what) ^ which) +
                  (d.name.n ? hash_bytes(d.name, what) : 0) + (uintptr_t)d.subject;
    return added;
}

const struct demand *demands_add(struct solver *s, const struct demand *list, struct demand d)
{
    d.types = d.kind == DEMAND_TYPES ? (uint8_t)d.number : TYPE_ANY;
    return push(s, list, d);
}

const struct demand *demands_types(struct solver *s, const struct demand *list, unsigned types)
{
    return demands_add(s, list, (struct demand){.kind = DEMAND_TYPES, .number = types & TYPE_ANY});
}

const struct demand *demands_decided(struct solver *s, const struct demand *list,
                                     const void *subject)
{
    return demands_add(s, list, (struct demand){.kind = DEMAND_DECIDED, .subject = subject});
}

bool demands_have_decided(struct solver *s, const struct demand *list, const void *subject)
{
    size_t n = 0;
    for (; list && !(list->kind == DEMAND_DECIDED && list->subject == subject); list = list->next)
        n++;
    generation_charge(s->g, n / 32);
    return list != NULL;
}

static bool has_equivalent(struct solver *s, const struct demand *list, enum demand_kind kind,
                           struct part p)
{
    size_t n = 0;
    for (; list; list = list->next, n++) {
        struct part q = list->part;
        if (list->kind != kind)
            continue;
        if (q.side == p.side && q.rule == p.rule)
            break;
        /* An equivalent rule of the reader does not declare members for the writer. */
        if (s->classes[READER] && s->classes[q.side][q.rule] == s->classes[p.side][p.rule] &&
            (q.side == WRITER || p.side == READER || kind == DEMAND_INVALID))
            break;
    }
    generation_charge(s->g, n / 32);
    return list != NULL;
}

static const struct demand *add_valid(struct solver *s, const struct demand *list, struct part p,
                                      uint32_t depth)
{
    if (p.rule == RULE_NONE || list->types == 0 || has_equivalent(s, list, DEMAND_VALID, p))
        return list;
    const struct rule *r = solver_rule(s, p);
    struct demand d = {
        .kind = DEMAND_VALID, .part = p, .is_implied = depth > 0, .types = types_of(r->types)};
    if (r->values)
        d.types &= types_of(r->values->types);
    if (r->constant)
        d.types &= types_of(r->constant->types);
    if (r->never || has_equivalent(s, list, DEMAND_INVALID, p))
        d.types = 0;
    list = push(s, list, d);
    for (uint32_t i = 0; i < r->ops_n && depth < SOLVER_LEVELS_MAX; i++) {
        struct part inner = {p.side, r->ops[i].rule};
        if (r->ops[i].kind == OP_MUST || r->ops[i].kind == OP_DYNAMIC)
            list = add_valid(s, list, inner, depth + 1);
        else if (r->ops[i].kind == OP_NOT)
            list = demands_invalid(s, list, inner, false);
    }
    return list;
}

const struct demand *demands_valid(struct solver *s, const struct demand *list, struct part p)
{
    return add_valid(s, list, p, 0);
}

static bool has_only_types(const struct rule *r)
{
    return !r->never && r->leaf == 0 && r->frames == 0;
}

const struct demand *demands_invalid(struct solver *s, const struct demand *list, struct part p,
                                     bool is_for_conflict)
{
    if (p.rule == RULE_NONE || list->types == 0)
        return list;
    const struct rule *r = solver_rule(s, p);
    struct demand d = {
        .kind = DEMAND_INVALID, .part = p, .is_for_conflict = is_for_conflict, .types = TYPE_ANY};
    if (has_only_types(r))
        d.types &= (uint8_t)~types_of(r->types);
    if (has_equivalent(s, list, DEMAND_VALID, p))
        d.types = 0;
    return push(s, list, d);
}

bool solver_matches(struct solver *s, const struct pattern *pattern, struct slice text)
{
    enum regex_result result = regex_match(pattern->code, text, JSON_PATTERN_STEPS_FIRST,
                                           s->scratch->match, s->scratch->context);
    generation_charge(s->g,
                      MATCH_STEPS + text.n / SOLVER_BYTES_PER_STEP +
                          (result == REGEX_LIMIT ? JSON_PATTERN_STEPS_FIRST / VISITS_PER_STEP : 0));
    return result == REGEX_YES;
}

/* What the rules of an object say about one member. */
struct member_rules {
    const struct demand *list;
    bool is_declared, is_evaluated;
};

/* A rule that allows any value means the same as no keyword, so it declares nothing. */
static void add_other_members(struct solver *s, struct part p, struct member_rules *m)
{
    if (p.rule == RULE_NONE)
        return;
    const struct rule *r = solver_rule(s, p);
    m->list = demands_valid(s, m->list, p);
    m->is_declared |= p.side == WRITER && !(has_only_types(r) && r->types == TYPE_ANY);
    m->is_evaluated = true;
}

static void add_member_rules(struct solver *s, struct part p, struct slice name,
                             struct member_rules *m)
{
    const struct rule_object *o = solver_rule(s, p)->object;
    const struct property *listed = find_property(solver_rule(s, p), name);
    bool is_matched = listed && listed->rule != RULE_NONE, is_named = listed != NULL;
    if (is_matched)
        m->list = demands_valid(s, m->list, (struct part){p.side, listed->rule});
    for (uint32_t i = 0; i < o->patterns_n && s->g->steps >= 0; i++) {
        if (solver_matches(s, o->patterns[i].pattern, name)) {
            m->list = demands_valid(s, m->list, (struct part){p.side, o->patterns[i].rule});
            is_matched = true;
        }
    }
    for (uint32_t i = 0; i < o->dependents_n && generation_charge(s->g, 1); i++)
        for (uint32_t k = 0; k < o->dependents[i].n; k++)
            is_named |= slice_eq(o->dependents[i].required[k], name);
    m->is_declared |= p.side == WRITER && (is_named || is_matched);
    m->is_evaluated |= is_matched;
    if (!is_matched)
        add_other_members(s, (struct part){p.side, o->additional}, m);
}

const struct demand *demands_of_member(struct solver *s, const struct demand *list,
                                       struct slice name)
{
    struct member_rules m = {.list = demands_empty()};
    size_t n = 0;
    for (const struct demand *d = list; d; d = d->next, n++) {
        if (d->kind == DEMAND_VALID && solver_rule(s, d->part)->object)
            add_member_rules(s, d->part, name, &m);
        else if (d->kind == DEMAND_MEMBER && slice_eq(d->name, name))
            m.list = demands_invalid(s, m.list, d->part, d->is_for_conflict);
        else if (d->kind == DEMAND_ABSENT && slice_eq(d->name, name))
            m.list = demands_types(s, m.list, 0);
    }
    generation_charge(s->g, 1 + n / 8);
    for (const struct demand *d = list; d && !m.is_evaluated; d = d->next) {
        const struct rule_object *o =
            d->kind == DEMAND_VALID ? solver_rule(s, d->part)->object : NULL;
        if (o)
            add_other_members(s, (struct part){d->part.side, o->unevaluated}, &m);
    }
    if (m.is_declared || s->allows_undeclared || m.list->types == 0)
        return m.list;
    s->wanted_undeclared = true;
    return demands_types(s, m.list, 0);
}

const struct demand *demands_of_item(struct solver *s, const struct demand *list, uint32_t index)
{
    const struct demand *item = demands_empty();
    struct part unevaluated = {WRITER, RULE_NONE};
    bool is_evaluated = false;
    size_t n = 0;
    for (const struct demand *d = list; d; d = d->next, n++) {
        const struct rule_array *a =
            d->kind == DEMAND_VALID ? solver_rule(s, d->part)->array : NULL;
        if (a) {
            uint32_t rule = index < a->prefix_n ? a->prefix[index] : a->items;
            item = demands_valid(s, item, (struct part){d->part.side, rule});
            is_evaluated |= rule != RULE_NONE || a->contains != RULE_NONE;
            if (a->unevaluated != RULE_NONE)
                unevaluated = (struct part){d->part.side, a->unevaluated};
        } else if (d->kind == DEMAND_ITEM && (d->number == index || d->number == EVERY_ITEM)) {
            item = demands_invalid(s, item, d->part, d->is_for_conflict);
        } else if (d->kind == DEMAND_MATCHES) {
            item = demands_valid(s, item, d->part);
        }
    }
    generation_charge(s->g, 1 + n / 8);
    return is_evaluated ? item : demands_valid(s, item, unevaluated);
}

static bool run_rule(struct solver *s, struct part p, size_t start, struct schema_problem *problems,
                     size_t *problems_n)
{
    struct slice json = slice_from(bytes_slice(s->out), start);
    s->program[p.side].root = p.rule;
    bool is_valid =
        json_program_run(&s->program[p.side], json, s->scratch, problems,
                         problems ? PROBLEMS_CHECKED_MAX : 0, problems_n) == SCHEMA_VALID;
    size_t steps = RUN_STEPS + json.n / SOLVER_BYTES_PER_STEP + (size_t)s->scratch->spent / 4 +
                   (size_t)s->scratch->matched / VISITS_PER_STEP;
    generation_charge(s->g, problems ? 2 * steps : steps); /* problems take a second evaluation */
    return is_valid;
}

bool solver_accepts(struct solver *s, struct part p, size_t start)
{
    return s->g->steps >= 0 && run_rule(s, p, start, NULL, NULL);
}

/* Draft 4 writes an exclusive bound with both keywords. */
bool keywords_agree(const char *a, const char *b)
{
    return strcmp(a, b) == 0 || (strstr(a, "inimum") && strstr(b, "inimum")) ||
           (strstr(a, "aximum") && strstr(b, "aximum"));
}

static bool violates_keyword(struct solver *s, struct part p, size_t start)
{
    struct schema_problem problems[PROBLEMS_CHECKED_MAX];
    size_t n = 0;
    run_rule(s, p, start, problems, &n);
    for (size_t i = 0; i < n; i++)
        if (keywords_agree(problems[i].rule, s->conflict->rule))
            return true;
    return false;
}

const struct demand *demands_unmet(struct solver *s, const struct demand *list, size_t start)
{
    for (const struct demand *d = list; d; d = d->next)
        if (d->kind == DEMAND_INVALID && solver_accepts(s, d->part, start))
            return d;
    for (const struct demand *d = list; d; d = d->next)
        if (d->kind == DEMAND_VALID && !d->is_implied && !solver_accepts(s, d->part, start))
            return d;
    for (const struct demand *d = list; d && s->g->steps >= 0; d = d->next)
        if (d->kind == DEMAND_KEYWORD && !violates_keyword(s, d->part, start))
            return d;
    return s->g->steps >= 0 ? NULL : demands_empty();
}

bool solver_try(struct solver *s, const struct demand *list, struct slice json)
{
    size_t start = s->out->n;
    if (!generation_charge(s->g, 1 + json.n / SOLVER_BYTES_PER_STEP) ||
        start + json.n > GENERATION_BYTES_MAX)
        return false;
    bytes_add_slice(s->out, json);
    if (!demands_unmet(s, list, start))
        return true;
    s->out->n = start;
    return false;
}

bool solver_mentions(const struct solver *s, struct slice word)
{
    struct slice message = slice_str(s->conflict ? s->conflict->message : "");
    for (size_t i = 1; i + word.n < message.n; i++)
        if (message.p[i - 1] == ' ' && message.p[i + word.n] == ',' &&
            slice_starts(slice_from(message, i), word))
            return true;
    return false;
}
