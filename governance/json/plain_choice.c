/* Finds the discriminator of an object's unions and conditions. This is a heuristic: whichever
 * member and values it gives, plain_expand decides which rules hold in each case. */
#include "json/plain_build.h"

enum {
    CANDIDATES_MAX = 64,      /* paths that are compared */
    SEARCH_VISITS_MAX = 4096, /* of rules, for each length of the paths */
    SCORE_OF_BRANCH = 1024,   /* an excluded branch is worth more than resolved conditions */
    NAME_BYTES_MAX = 256,     /* in a path; each visit of a rule hashes it for a fixed charge */
    MARKED_BRANCHES_MAX = 256,
};

struct known known_constant(const struct plain_builder *b, const struct constant *c)
{
    uint8_t type = node_type_bit(&b->program->constants.node[c->node]);
    return (struct known){.types = type == TYPE_NUMBER ? TYPE_INTEGER : type, .value = c};
}

const struct known *discriminator_assume(const struct discriminator *d, const struct known *object,
                                         struct known member,
                                         struct known space[PLAIN_PATH_MAX + 1])
{
    space[d->path_n] = member;
    for (uint32_t i = d->path_n; i > 0; i--) {
        space[i].name = d->path[i - 1];
        space[i - 1] = (struct known){.types = TYPE_OBJECT, .members = &space[i]};
    }
    space[1].next = object->members;
    space[0].markers = object->markers;
    space[0].marker = object->marker;
    return &space[0];
}

/* Visits the rules of the open applicators, except for branches that are already excluded. */
static void visit_open(struct plain_builder *b, const struct known *object, plain_visitor *visit,
                       void *context)
{
    for (uint32_t i = 0; i < b->is.open_n; i++) {
        const struct rule_op *op = &b->is.open[i];
        if (op->branches_n == 0 && !plain_visit_op(b, op, visit, context))
            return;
        for (uint32_t n = 0; n < op->branches_n; n++)
            if (plain_truth(b, op->branches[n], object) != TRUTH_NO &&
                !plain_visit_rule(b, op->branches[n], visit, context))
                return;
    }
}

/* ---- the choice of a member ---- */

struct candidate_search {
    const struct known *object;
    struct discriminator at; /* the path so far */
    uint32_t length;         /* of the paths that are tried now */
    uint32_t visits;
    struct slice tried[CANDIDATES_MAX][PLAIN_PATH_MAX];
    uint32_t tried_n;
    struct discriminator *best;
    int64_t best_score, perfect_score;
    int64_t branches, conditions; /* that are unresolved without a discriminator */
};

static void count_unresolved(struct plain_builder *b, const struct known *k, int64_t *branches,
                             int64_t *conditions)
{
    *branches = *conditions = 0;
    for (uint32_t i = 0; i < b->is.open_n; i++) {
        const struct rule_op *op = &b->is.open[i];
        for (uint32_t n = 0; n < op->branches_n; n++)
            *branches += plain_truth(b, op->branches[n], k) != TRUTH_NO;
        if (op->kind == OP_IF || op->kind == OP_NOT)
            *conditions += plain_truth(b, op->rule, k) == TRUTH_MAYBE;
    }
}

static bool is_new_path(struct candidate_search *s)
{
    for (uint32_t i = 0; i < s->tried_n; i++) {
        uint32_t same = 0;
        while (same < s->length && slice_eq(s->tried[i][same], s->at.path[same]))
            same++;
        if (same == s->length)
            return false;
    }
    memcpy(s->tried[s->tried_n++], s->at.path, sizeof s->at.path);
    return true;
}

/* A search for the member costs about as much as a few conditions, so it must resolve half. */
static void score_candidate(struct plain_builder *b, struct candidate_search *s,
                            const struct constant *value)
{
    struct known space[PLAIN_PATH_MAX + 1];
    int64_t branches = 0, conditions = 0;
    count_unresolved(b, discriminator_assume(&s->at, s->object, known_constant(b, value), space),
                     &branches, &conditions);
    int64_t score = (s->branches - branches) * SCORE_OF_BRANCH;
    if (2 * conditions <= s->conditions)
        score += s->conditions - conditions;
    if (score > s->best_score) {
        s->best_score = score;
        *s->best = s->at;
    }
}

static bool is_known_member(const struct known *object, const struct discriminator *d)
{
    for (const struct known *first = object->members; first != NULL; first = first->next) {
        const struct known *m = first;
        uint32_t same = 0;
        for (; m != NULL && same < d->path_n && slice_eq(m->name, d->path[same]); m = m->members)
            same++;
        if (m == NULL)
            return true;
    }
    return false;
}

/* Returns false to end the search. */
static bool visit_candidates(struct plain_builder *b, const struct rule *r, void *context)
{
    struct candidate_search *s = context;
    const struct rule_values *values = r->constant ? r->constant : r->values;
    if (s->at.path_n == s->length) {
        if (values && values->n > 0 && plain_key_of(b, &values->list[0]).p != NULL &&
            !is_known_member(s->object, &s->at) && is_new_path(s))
            score_candidate(b, s, &values->list[0]);
        return s->best_score < s->perfect_score && s->tried_n < CANDIDATES_MAX && b->steps >= 0;
    }
    bool goes_on = true;
    for (uint32_t i = 0; goes_on && r->object && i < r->object->properties_n; i++) {
        const struct property *p = &r->object->properties[i];
        s->at.path[s->at.path_n++] = p->name;
        goes_on = ++s->visits < SEARCH_VISITS_MAX && plain_charge(b, 1) &&
                  (p->name.n > NAME_BYTES_MAX || plain_visit_rule(b, p->rule, visit_candidates, s));
        s->at.path_n--;
    }
    return goes_on;
}

static bool choose_path(struct plain_builder *b, const struct known *object,
                        struct discriminator *out)
{
    struct candidate_search s = {.object = object, .best = out};
    int64_t unions = 0;
    count_unresolved(b, object, &s.branches, &s.conditions);
    for (uint32_t i = 0; i < b->is.open_n; i++)
        unions += b->is.open[i].branches_n > 0;
    s.perfect_score = (s.branches - unions) * SCORE_OF_BRANCH + s.conditions;
    for (s.length = 1; s.length <= PLAIN_PATH_MAX && s.best_score < s.perfect_score; s.length++) {
        s.visits = s.tried_n = 0;
        visit_open(b, object, visit_candidates, &s);
    }
    return s.best_score > 0;
}

/* ---- its values ---- */

struct value_search {
    struct discriminator *d;
    uint32_t depth;
};

static bool add_listed(struct plain_builder *b, const struct rule_values *v, struct map *to)
{
    for (uint32_t i = 0; v != NULL && i < v->n; i++) {
        struct slice key = plain_key_of(b, &v->list[i]);
        if (!plain_charge(b, PLAIN_VISIT_STEPS + key.n))
            return false;
        if (key.p != NULL)
            map_put(to, key, &v->list[i]);
    }
    return true;
}

static bool visit_values(struct plain_builder *b, const struct rule *r, void *context)
{
    const struct value_search *s = context;
    if (s->depth == s->d->path_n)
        return add_listed(b, r->values, &s->d->values) && add_listed(b, r->constant, &s->d->values);
    const struct property *p = r->object ? object_property(r->object, s->d->path[s->depth]) : NULL;
    struct value_search inner = {s->d, s->depth + 1};
    return p == NULL || plain_visit_rule(b, p->rule, visit_values, &inner);
}

bool discriminator_find(struct plain_builder *b, const struct known *object,
                        struct discriminator *out)
{
    struct value_search s = {.d = out};
    if (!choose_path(b, object, out))
        return false;
    visit_open(b, object, visit_values, &s);
    return true;
}

/* ---- markers, for a union without a discriminator ---- */

struct marker_search {
    struct map owners; /* name -> the only branch that has it, or else this search */
    uint32_t *branch;
    struct slice found;
};

static bool visit_owners(struct plain_builder *b, const struct rule *r, void *context)
{
    struct marker_search *s = context;
    for (uint32_t i = 0; r->object && i < r->object->properties_n; i++) {
        struct slice name = r->object->properties[i].name;
        if (!plain_charge(b, PLAIN_VISIT_STEPS + name.n))
            return false;
        const void *owner = map_get(&s->owners, name);
        map_put(&s->owners, name, owner == NULL || owner == s->branch ? (void *)s->branch : s);
    }
    return true;
}

/* Returns false to end the search. */
static bool visit_markers(struct plain_builder *b, const struct rule *r, void *context)
{
    struct marker_search *s = context;
    for (uint32_t i = 0; r->object && i < r->object->properties_n; i++) {
        const struct property *p = &r->object->properties[i];
        if (!plain_charge(b, PLAIN_VISIT_STEPS + p->name.n))
            return false;
        if (p->required && p->name.n <= NAME_BYTES_MAX &&
            map_get(&s->owners, p->name) == s->branch) {
            s->found = p->name;
            return false;
        }
    }
    return true;
}

/* One branch may lack a marker, because it is all that remains for an object without one. */
static bool mark_branches(struct plain_builder *b, const struct rule_op *op,
                          const struct known *object, struct map *out)
{
    struct marker_search s = {0};
    uint32_t *possible[MARKED_BRANCHES_MAX], n = 0;
    for (uint32_t i = 0; i < op->branches_n; i++) {
        if (plain_truth(b, op->branches[i], object) == TRUTH_NO)
            continue;
        if (n == MARKED_BRANCHES_MAX)
            return false;
        possible[n++] = &op->branches[i];
    }
    for (uint32_t i = 0; i < n; i++) {
        s.branch = possible[i];
        (void)plain_visit_rule(b, *s.branch, visit_owners, &s);
    }
    for (uint32_t i = 0; i < n; i++) {
        s.branch = possible[i];
        s.found = SLICE_NULL;
        (void)plain_visit_rule(b, *s.branch, visit_markers, &s);
        if (s.found.p != NULL)
            map_put(out, s.found, s.branch);
    }
    map_free(&s.owners);
    return out->n > 0 && out->n + 1 >= n;
}

bool markers_find(struct plain_builder *b, const struct known *object, struct map *out)
{
    const struct rule_op *largest = &b->is.open[0];
    for (uint32_t i = 1; i < b->is.open_n; i++)
        if (b->is.open[i].branches_n > largest->branches_n)
            largest = &b->is.open[i];
    return object->markers == NULL && mark_branches(b, largest, object, out);
}
