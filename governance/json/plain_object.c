/* Merges the rules of an object into a plain object, or into a choice among several. */
#include "json/plain_build.h"

enum {
    PLAIN_CHOICES_MAX = 3, /* discriminators of one object */
    PLAIN_PATTERNS_MAX = 16,
    EXCERPT_MEMBERS_MAX = 64,
};

static const struct rule_object *term_object(const struct plain_builder *b, uint32_t i)
{
    return plain_term(b, i)->object;
}

/* ---- the rules of one member ---- */

/* Either the member's name, or for one that no property names, the only pattern that it matches. */
struct member_kind {
    struct slice name;
    const struct pattern *pattern;
};

/* Returns whether the object evaluates the member; TRUTH_MAYBE if a pattern cannot decide. */
static enum truth add_member_rules(const struct rule_object *o, struct member_kind m,
                                   struct plain_set *set)
{
    const struct property *p = m.name.p != NULL ? object_property(o, m.name) : NULL;
    bool is_matched = p != NULL && p->rule != RULE_NONE;
    if (is_matched)
        plain_set_add(set, p->rule);
    for (uint32_t i = 0; i < o->patterns_n; i++) {
        const struct pattern *pattern = o->patterns[i].pattern;
        enum dfa_result result = m.name.p != NULL       ? dfa_search(pattern->dfa, m.name)
                                 : pattern == m.pattern ? DFA_YES
                                                        : DFA_NO;
        if (result == DFA_UNKNOWN)
            return TRUTH_MAYBE;
        if (result == DFA_YES)
            plain_set_add(set, o->patterns[i].rule);
        is_matched |= result == DFA_YES;
    }
    if (!is_matched)
        plain_set_add(set, o->additional);
    return is_matched || o->additional != RULE_NONE ? TRUTH_YES : TRUTH_NO;
}

/* An open applicator may evaluate further members. Applying unevaluatedProperties to them as well
 * can only withhold the verdict. */
static const struct plain_rule *rule_of_member(struct plain_builder *b, struct member_kind m)
{
    struct plain_set set = {0};
    uint32_t first_evaluating = PLAIN_TERMS_MAX; /* among the terms from i on */
    for (uint32_t i = b->is.n; i-- > 0;) {
        const struct rule_object *o = term_object(b, i);
        (void)plain_charge(b, PLAIN_VISIT_STEPS + (1 + o->patterns_n) * m.name.n / 8);
        enum truth evaluates = add_member_rules(o, m, &set);
        if (evaluates == TRUTH_MAYBE)
            return &plain_undecided;
        if (evaluates == TRUTH_NO && first_evaluating >= b->is.term[i].end)
            plain_set_add(&set, o->unevaluated);
        if (evaluates == TRUTH_YES || o->unevaluated != RULE_NONE)
            first_evaluating = i;
    }
    return plain_rule_of(b, &set);
}

/* ---- the merged object ---- */

static bool merge_patterns(struct plain_builder *b, struct plain_object *out)
{
    const struct pattern *list[PLAIN_PATTERNS_MAX];
    uint32_t n = 0;
    for (uint32_t i = 0; i < b->is.n; i++) {
        for (uint32_t k = 0; k < term_object(b, i)->patterns_n; k++) {
            const struct pattern *pattern = term_object(b, i)->patterns[k].pattern;
            uint32_t at = 0;
            while (at < n && list[at] != pattern)
                at++;
            if (at == PLAIN_PATTERNS_MAX || plain_dfa_of(b, pattern) == NULL)
                return false;
            list[at] = pattern;
            n += at == n;
        }
    }
    struct plain_pattern *patterns = n > 0 ? plain_alloc(b, n, sizeof *patterns) : NULL;
    for (uint32_t i = 0; i < n; i++)
        patterns[i] = (struct plain_pattern){
            list[i]->dfa, rule_of_member(b, (struct member_kind){.pattern = list[i]})};
    out->patterns = patterns;
    out->patterns_n = n;
    return true;
}

static void set_name(struct plain_builder *b, struct plain_property *p, struct slice name)
{
    uint8_t *json = plain_alloc(b, 2 + name.n + PLAIN_NAME_PADDING, 1);
    *json++ = p->number == 0 ? '{' : ',';
    json[0] = json[1 + name.n] = '"';
    json[2 + name.n] = ':';
    p->name = slice_of(memcpy(json + 1, name.p, name.n), name.n);
    p->json_bytes = json_needs_escape(name) ? UINT32_MAX : (uint32_t)(name.n + strlen("\"\":"));
}

/* Does no earlier term have the name? Sets *required if this or a later term requires it. */
static bool is_first_mention(struct plain_builder *b, uint32_t term, struct slice name,
                             uint16_t *required)
{
    *required = 0;
    for (uint32_t i = 0; i < b->is.n; i++) {
        const struct property *p = object_property(term_object(b, i), name);
        (void)plain_charge(b, PLAIN_VISIT_STEPS + name.n / 8);
        if (p != NULL && i < term)
            return false;
        *required |= p != NULL && p->required;
    }
    return true;
}

/* `mentions` is the number of properties in all terms. */
static bool merge_properties(struct plain_builder *b, size_t mentions, struct plain_object *out)
{
    uint32_t n = 0;
    if (mentions > PLAIN_PROPERTIES_MAX)
        return false;
    struct plain_property *list = plain_alloc(b, mentions + 1, sizeof *list);
    for (uint32_t i = 0; i < b->is.n; i++) {
        for (uint32_t k = 0; k < term_object(b, i)->properties_n; k++) {
            struct slice name = term_object(b, i)->properties[k].name;
            if (b->steps < 0)
                return false;
            if (!is_first_mention(b, i, name, &list[n].required))
                continue;
            list[n].number = (uint16_t)n;
            set_name(b, &list[n], name);
            list[n].is = rule_of_member(b, (struct member_kind){.name = name});
            out->required_end = list[n].required ? n + 1 : out->required_end;
            out->required_n += list[n++].required;
        }
    }
    list[n] = *plain_anything.object->properties;
    out->properties = list;
    out->words_n = n / 64 + 1;
    (void)plain_charge(b, 4 * n * sizeof(struct name_slot));
    out->index = name_index_new(list, n, sizeof *list, &b->program->arena);
    return true;
}

/* ---- the excerpt for what stays open ---- */

struct excerpt_draft {
    struct plain_excerpt_member member[EXCERPT_MEMBERS_MAX];
    uint32_t n, values_n;
};

static bool excerpt_add(struct plain_builder *b, struct excerpt_draft *d, struct slice name,
                        bool needs_value)
{
    uint32_t at = 0;
    while (at < d->n && !slice_eq(d->member[at].name, name))
        at++;
    if (at == EXCERPT_MEMBERS_MAX || !plain_charge(b, 1 + at + name.n / 8))
        return false;
    d->n += at == d->n;
    d->values_n += needs_value && !d->member[at].needs_value;
    d->member[at].name = name;
    d->member[at].needs_value |= needs_value;
    return true;
}

static bool excerpt_add_dependents(struct plain_builder *b, struct excerpt_draft *d,
                                   const struct rule_object *o)
{
    for (uint32_t i = 0; i < o->dependents_n; i++) {
        if (!excerpt_add(b, d, o->dependents[i].name, false))
            return false;
        for (uint32_t k = 0; k < o->dependents[i].n; k++)
            if (!excerpt_add(b, d, o->dependents[i].required[k], false))
                return false;
    }
    return true;
}

static bool lists_objects(const struct rule *r)
{
    return (r->values && (r->values->types & TYPE_OBJECT) != 0) ||
           (r->constant && (r->constant->types & TYPE_OBJECT) != 0);
}

/* False: the rule depends on members that it does not name. */
static bool visit_excerpt(struct plain_builder *b, const struct rule *r, void *context)
{
    const struct rule_object *o = r->object;
    if (lists_objects(r) || (o != NULL && object_reads_all_members(o)))
        return false;
    for (uint32_t i = 0; i < r->ops_n; i++)
        if (r->ops[i].kind == OP_DEPENDENT && !excerpt_add(b, context, r->ops[i].name, false))
            return false;
    for (uint32_t i = 0; o != NULL && i < o->properties_n; i++)
        if (!excerpt_add(b, context, o->properties[i].name, o->properties[i].rule != RULE_NONE))
            return false;
    return o == NULL || excerpt_add_dependents(b, context, o);
}

static bool draft_excerpt(struct plain_builder *b, struct excerpt_draft *d)
{
    for (uint32_t i = 0; i < b->is.open_n; i++) {
        const struct rule_op *op = &b->is.open[i];
        if ((op->kind == OP_DEPENDENT && !excerpt_add(b, d, op->name, false)) ||
            !plain_visit_op(b, op, visit_excerpt, d))
            return false;
    }
    for (uint32_t i = 0; i < b->is.n; i++)
        if (!excerpt_add_dependents(b, d, term_object(b, i)))
            return false;
    return true;
}

static struct rule_op op_of_dependents(struct plain_builder *b, const struct rule_object *of)
{
    struct rule_object *o = plain_alloc(b, 1, sizeof *o);
    o->additional = o->names = o->unevaluated = RULE_NONE;
    o->max = UINT32_MAX;
    o->dependents = of->dependents;
    o->dependents_n = of->dependents_n;
    return (struct rule_op){.kind = OP_MUST, .rule = plain_add_rule(b, (struct rule){.object = o})};
}

static const struct plain_excerpt *finish_excerpt(struct plain_builder *b,
                                                  const struct excerpt_draft *d)
{
    struct plain_excerpt *e = plain_alloc(b, 1, sizeof *e);
    struct plain_excerpt_member *members = plain_alloc(b, d->n, sizeof *members);
    struct rule_op *ops = plain_alloc(b, b->is.open_n + b->is.n, sizeof *ops);
    uint32_t n = 0;
    for (; n < b->is.open_n; n++)
        ops[n] = b->is.open[n];
    for (uint32_t i = 0; i < b->is.n; i++)
        if (term_object(b, i)->dependents_n > 0)
            ops[n++] = op_of_dependents(b, term_object(b, i));
    memcpy(members, d->member, d->n * sizeof *members);
    e->rule = plain_add_rule(b, (struct rule){.ops = ops, .ops_n = n});
    e->members_n = d->n;
    e->members = name_index_new(members, d->n, sizeof *members, &b->program->arena);
    return e;
}

/* ---- objects and choices ---- */

static const struct plain_object *merge_terms(struct plain_builder *b)
{
    struct plain_object o = {.max = UINT32_MAX};
    struct excerpt_draft draft = {0};
    struct plain_set names = {0};
    size_t mentions = 0;
    for (uint32_t i = 0; i < b->is.n; i++) {
        const struct rule_object *term = term_object(b, i);
        if (term == NULL || lists_objects(plain_term(b, i)))
            return NULL;
        o.min = term->min > o.min ? term->min : o.min;
        o.max = term->max < o.max ? term->max : o.max;
        plain_set_add(&names, term->names);
        mentions += term->properties_n;
    }
    /* An excerpt with most of the members would only repeat the work of the single pass. */
    if ((names.n > 0 && mentions > 0) || !draft_excerpt(b, &draft) || draft.values_n > mentions ||
        !merge_patterns(b, &o) || !merge_properties(b, mentions, &o))
        return NULL;
    o.names = names.n > 0 ? plain_rule_of(b, &names) : NULL;
    o.other = rule_of_member(b, (struct member_kind){0});
    o.excerpt = b->is.open_n > 0 || draft.n > 0 ? finish_excerpt(b, &draft) : NULL;
    return memcpy(plain_alloc(b, 1, sizeof o), &o, sizeof o);
}

static const struct plain_object *object_when(struct plain_builder *b, const struct plain_set *set,
                                              const struct known *k, uint32_t choices);

static const struct plain_object *choice_by(struct plain_builder *b, const struct discriminator *d,
                                            const struct plain_set *set, const struct known *k,
                                            uint32_t choices)
{
    struct plain_object *o = plain_alloc(b, 1, sizeof *o);
    struct plain_choice *c = plain_alloc(b, 1, sizeof *c);
    struct plain_case *cases = plain_alloc(b, d->values.n, sizeof *cases);
    struct known space[PLAIN_PATH_MAX + 1];
    uint32_t n = 0;
    for (struct map_iter it = {0}; map_next(&d->values, &it); n++) {
        struct known member = known_constant(b, it.value);
        cases[n].key = arena_copy(&b->program->arena, it.key);
        cases[n].object = object_when(b, set, discriminator_assume(d, k, member, space), choices);
    }
    struct known other = {.types = TYPE_NULL | TYPE_BOOLEAN | TYPE_INTEGER | TYPE_STRING,
                          .excluded = &d->values};
    c->other = object_when(b, set, discriminator_assume(d, k, other, space), choices);
    if (d->path_n == 1)
        c->absent =
            object_when(b, set, discriminator_assume(d, k, (struct known){0}, space), choices);
    memcpy(c->path, d->path, sizeof c->path);
    c->path_n = d->path_n;
    c->cases = name_index_new(cases, n, sizeof *cases, &b->program->arena);
    o->choice = c;
    return o;
}

static const struct plain_object *choice_by_markers(struct plain_builder *b,
                                                    const struct map *markers,
                                                    const struct plain_set *set, struct known k,
                                                    uint32_t choices)
{
    struct plain_object *o = plain_alloc(b, 1, sizeof *o);
    struct plain_choice *c = plain_alloc(b, 1, sizeof *c);
    struct plain_case *cases = plain_alloc(b, markers->n, sizeof *cases);
    uint32_t n = 0;
    c->other = merge_terms(b); /* before b->is changes */
    k.markers = markers;
    c->absent = object_when(b, set, &k, choices);
    for (struct map_iter it = {0}; map_next(markers, &it); n++) {
        k.marker = cases[n].key =
            slice_of(memcpy(plain_alloc(b, it.key.n + 1, 1), it.key.p, it.key.n), it.key.n);
        cases[n].object = object_when(b, set, &k, choices);
    }
    c->cases = name_index_new(cases, n, sizeof *cases, &b->program->arena);
    o->choice = c;
    return o;
}

static const struct plain_object *object_with_open(struct plain_builder *b,
                                                   const struct plain_set *set,
                                                   const struct known *k, uint32_t choices)
{
    struct discriminator d = {0};
    struct map markers = {0};
    const struct plain_object *o = NULL;
    if (choices < PLAIN_CHOICES_MAX && discriminator_find(b, k, &d))
        o = choice_by(b, &d, set, k, choices + 1);
    else if (choices < PLAIN_CHOICES_MAX && markers_find(b, k, &markers))
        o = choice_by_markers(b, &markers, set, *k, choices + 1);
    else
        o = merge_terms(b);
    map_free(&d.values);
    map_free(&markers);
    return o;
}

static const struct plain_object *object_when(struct plain_builder *b, const struct plain_set *set,
                                              const struct known *k, uint32_t choices)
{
    if (!plain_expand(b, set, k))
        return NULL;
    if (b->is.open_n > 0)
        return object_with_open(b, set, k, choices);
    if (b->is.n == 0)
        return plain_anything.object;
    struct slice key = slice_of(b->is.term, b->is.n * sizeof *b->is.term);
    const struct plain_object *o = map_get(&b->by_terms, key);
    if (o == NULL && (o = merge_terms(b)) != NULL)
        map_put(&b->by_terms, key, (void *)(uintptr_t)o);
    return o;
}

const struct plain_object *plain_object_of(struct plain_builder *b, const struct plain_set *set)
{
    return object_when(b, set, &(struct known){.types = TYPE_OBJECT}, 0);
}
