/* Sets up the solver for a record, or for a counterexample at the location of a conflict. */
#include "json/generate.h"

#include "base/mem.h"
#include "json/solver.h"

enum { REJECTIONS_COMPARED_MAX = 16 };

struct json_search {
    struct solver solver;
    struct side side[2];
    uint32_t root[2];
    struct edges {
        struct edge {
            uint32_t parent, next; /* next: of the same child, or RULE_NONE */
        } * edge;
        uint32_t n, cap;
        uint32_t *first; /* for each rule, the first edge that leads to it */
    } edges[2];
};

void solver_open(struct solver *s, const struct json_program *reader,
                 const struct json_program *writer, struct generation *g)
{
    *s = (struct solver){.program = {*reader, *writer}, .g = g, .scratch = json_scratch_new()};
    arena_init(&s->arena, 0);
}

void solver_close(struct solver *s)
{
    json_scratch_free(s->scratch);
    arena_free(&s->arena);
    map_free(&s->solved);
}

/* Solves for a value that is valid under one root and, unless it is RULE_NONE, not the other. */
static bool solve_roots(struct solver *s, uint32_t valid, uint32_t invalid, struct bytes *out)
{
    struct bytes value = {0};
    map_free(&s->solved);
    s->solved = (struct map){0};
    arena_reset(&s->arena);
    s->wanted_undeclared = false;
    s->out = &value;
    const struct demand *list = demands_valid(s, demands_empty(), (struct part){WRITER, valid});
    bool is_solved = solve_value(
        s, demands_invalid(s, list, (struct part){READER, invalid}, s->relevance[READER] != NULL));
    if (is_solved)
        json_squeeze(bytes_slice(&value), out); /* constants keep the white space of the schema */
    s->out = NULL;
    bytes_free(&value);
    return is_solved;
}

bool json_generate(const struct json_program *program, struct generation *g, struct bytes *out)
{
    struct solver s;
    solver_open(&s, program, program, g);
    bool is_solved = solve_roots(&s, program->root, RULE_NONE, out);
    s.allows_undeclared = true; /* minProperties may demand them */
    is_solved =
        is_solved || (s.wanted_undeclared && solve_roots(&s, program->root, RULE_NONE, out));
    solver_close(&s);
    return is_solved;
}

/* ---- the rules that lead to a conflict ---- */

static void add_edges(struct edges *e, uint32_t parent, const uint32_t *child, uint32_t n)
{
    for (uint32_t i = 0; i < n; i++) {
        if (child[i] == RULE_NONE)
            continue;
        MEM_ROOM(e->edge, e->n, e->cap, 64);
        e->edge[e->n] = (struct edge){parent, e->first[child[i]]};
        e->first[child[i]] = e->n++;
    }
}

static void find_edges(const struct json_program *p, struct edges *e)
{
    e->first =
        memset(mem_zalloc(p->rules_n, sizeof *e->first), 0xff, p->rules_n * sizeof *e->first);
    for (uint32_t i = 0; i < p->rules_n; i++) {
        const struct rule *r = &p->rules[i];
        const struct rule_object *o = r->object;
        const struct rule_array *a = r->array;
        for (uint32_t k = 0; o && k < o->properties_n; k++)
            add_edges(e, i, &o->properties[k].rule, 1);
        for (uint32_t k = 0; o && k < o->patterns_n; k++)
            add_edges(e, i, &o->patterns[k].rule, 1);
        if (o)
            add_edges(e, i, (uint32_t[]){o->additional, o->names, o->unevaluated}, 3);
        if (a) {
            add_edges(e, i, a->prefix, a->prefix_n);
            add_edges(e, i, (uint32_t[]){a->items, a->contains, a->unevaluated}, 3);
        }
        for (const struct rule_op *op = r->ops; r->ops_n && op < r->ops + r->ops_n; op++) {
            if (op->kind == OP_ANY || op->kind == OP_ONE)
                add_edges(e, i, op->branches, op->branches_n);
            else
                add_edges(e, i, (uint32_t[]){op->rule, op->then_rule, op->else_rule},
                          op->kind == OP_IF ? 3 : 1);
        }
    }
}

/* The node at a conflict's path, if that is in the given source. */
static uint32_t node_at_path(struct side *side, uint32_t source, struct slice path)
{
    static const struct json_limits limits = {.max_depth = JSON_SCHEMA_DEPTH_MAX};
    const struct source *text = &side->program->sources[source];
    if (text->name.n > 0) {
        if (!slice_starts(path, text->name) || path.n == text->name.n ||
            path.p[text->name.n] != '#')
            return JSON_NONE;
        path = slice_from(path, text->name.n + 1);
    }
    if (side->doc[source].n == 0 && json_parse(&side->doc[source], text->text, &limits, NULL) != 0)
        return JSON_NONE;
    return json_at(&side->doc[source], 0, path);
}

/* Marks the rules at the path, and returns their number. */
static uint32_t mark_targets(struct side *side, struct slice path, uint8_t *relevance,
                             uint32_t *queue)
{
    const struct json_program *p = side->program;
    uint32_t n = 0;
    for (uint32_t source = 0; source < p->sources_n && n == 0; source++) {
        uint32_t node = node_at_path(side, source, path);
        for (uint32_t i = 0; node != JSON_NONE && i < p->rules_n; i++) {
            if (p->rules[i].document == source && p->rules[i].node == node) {
                relevance[i] = RELEVANCE_TARGET;
                queue[n++] = i;
            }
        }
    }
    return n;
}

/* For each rule, how it relates to the path, which is that of a rule or of its keyword. NULL: there
 * is no such rule, as when the path was truncated. */
static uint8_t *find_relevance(struct json_search *search, uint32_t side, const char *path,
                               const char *keyword)
{
    const struct json_program *p = search->side[side].program;
    const struct edges *e = &search->edges[side];
    const char *last = strrchr(path, '/');
    uint8_t *relevance = mem_zalloc(p->rules_n, 1);
    uint32_t *queue = mem_zalloc(p->rules_n, sizeof *queue), n = 0;
    if (last && (strcmp(last + 1, keyword) == 0 || strcmp(last + 1, "x-extensible-enum") == 0))
        n = mark_targets(&search->side[side], slice_of(path, (size_t)(last - path)), relevance,
                         queue);
    if (n == 0)
        n = mark_targets(&search->side[side], slice_str(path), relevance, queue);
    for (uint32_t i = 0; i < n; i++) {
        for (uint32_t k = e->first[queue[i]]; k != RULE_NONE; k = e->edge[k].next) {
            if (relevance[e->edge[k].parent] == RELEVANCE_NONE) {
                relevance[e->edge[k].parent] = RELEVANCE_LEADS;
                queue[n++] = e->edge[k].parent;
            }
        }
    }
    mem_free(queue);
    generation_charge(search->solver.g, p->rules_n / 16);
    if (relevance[search->root[side]] != RELEVANCE_NONE)
        return relevance;
    mem_free(relevance);
    return NULL;
}

/* ---- the search ---- */

struct json_search *json_search_new(const struct json_program *reader,
                                    const struct json_program *writer, struct generation *g)
{
    struct json_search *search = MEM_NEW(struct json_search);
    solver_open(&search->solver, reader, writer, g);
    search->side[READER].program = reader;
    search->side[WRITER].program = writer;
    bool has_classes = rule_classes(search->side);
    for (int i = 0; i < 2; i++) {
        const struct json_program *p = search->side[i].program;
        search->side[i].doc = mem_zalloc(p->sources_n, sizeof *search->side[i].doc);
        search->solver.classes[i] = has_classes ? search->side[i].classes : NULL;
        search->root[i] = p->root;
        find_edges(p, &search->edges[i]);
        generation_charge(g, 4 * (size_t)p->rules_n);
    }
    return search;
}

void json_search_free(struct json_search *search)
{
    for (int i = 0; i < 2; i++) {
        for (uint32_t k = 0; k < search->side[i].program->sources_n; k++)
            json_free(&search->side[i].doc[k]);
        mem_free(search->side[i].doc);
        mem_free(search->edges[i].edge);
        mem_free(search->edges[i].first);
    }
    mem_free(search->side[0].classes);
    solver_close(&search->solver);
    mem_free(search);
}

/* Is a name that the conflict mentions the last word of the problem? */
static bool names_same_member(const struct solver *s, const struct schema_problem *problem)
{
    const char *last = strrchr(problem->message, ' ');
    struct slice word = slice_str(last ? last + 1 : "");
    return word.n > 2 && solver_mentions(s, slice_of(word.p + 1, word.n - 2));
}

/* Stores the reader's problem that fits the conflict best. False: it has only run out of work. */
static bool find_rejection(struct json_search *search, struct counterexample *out)
{
    struct solver *s = &search->solver;
    struct schema_problem *problem = mem_zalloc(REJECTIONS_COMPARED_MAX, sizeof *problem);
    size_t n = 0, best = 0;
    json_program_run(search->side[READER].program, bytes_slice(&out->json), s->scratch, problem,
                     REJECTIONS_COMPARED_MAX, &n);
    for (size_t i = n, best_score = 0; s->conflict && i-- > 0;) {
        size_t score = keywords_agree(problem[i].rule, s->conflict->rule)
                           ? 1 + (size_t)names_same_member(s, &problem[i])
                           : 0;
        best = score >= best_score ? i : best;
        best_score = score > best_score ? score : best_score;
    }
    out->rejection = problem[best];
    mem_free(problem);
    return n > 0 && strcmp(out->rejection.rule, "limit") != 0;
}

void json_search_run(struct json_search *search, const struct schema_conflict *conflict,
                     struct counterexample *out)
{
    struct solver *s = &search->solver;
    const uint32_t *root = search->root;
    s->conflict = conflict;
    s->relevance[READER] =
        conflict ? find_relevance(search, READER, conflict->path, conflict->rule) : NULL;
    s->relevance[WRITER] =
        conflict ? find_relevance(search, WRITER, conflict->other_path, conflict->rule) : NULL;
    s->allows_undeclared = false;
    if (solve_roots(s, root[WRITER], root[READER], &out->json)) {
        out->result = COUNTEREXAMPLE_FOUND;
    } else if (s->wanted_undeclared && s->g->steps >= 0) {
        s->allows_undeclared = true;
        if (solve_roots(s, root[WRITER], root[READER], &out->json))
            out->result = COUNTEREXAMPLE_UNDECLARED;
    }
    if (out->result == COUNTEREXAMPLE_NONE ? s->g->steps < 0 : !find_rejection(search, out)) {
        out->result = COUNTEREXAMPLE_WORK_LIMIT;
        bytes_clear(&out->json);
    }
    for (int i = 0; i < 2; i++) {
        mem_free(s->relevance[i]);
        s->relevance[i] = NULL;
    }
}
