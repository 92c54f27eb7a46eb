#include "json/compile.h"
#include "json/record_types.h"

#include "base/check.h"
#include "base/mem.h"

#include <stdio.h>

/* A schema without $schema is read as 2020-12. A word that only older drafts know would then be
 * ignored without a sound, so it is refused. */
static bool check_guess(struct compiler *c, const struct place *at)
{
    if (!at->resource->guessed)
        return true;
    uint32_t value = json_get(at->doc, at->node, "additionalItems");
    if (value == JSON_NONE)
        return true;
    return compile_fail(c, ERR_INVALID, at->document, value, "additionalItems",
                        "belongs to older drafts; declare the draft in $schema");
}

static bool compile_schema(struct compiler *c, const struct work *w)
{
    const struct document *d = &c->documents[w->document];
    struct rule r = {.types = TYPE_ANY, .document = w->document, .node = w->node};
    struct place at = {w->document, w->node, &d->doc, NULL};
    uint32_t resource = d->resource_of[w->node];
    if (resource == RULE_NONE)
        return compile_fail(c, ERR_INVALID, w->document, w->node, "$ref", "is not a schema");
    at.resource = c->resources[resource];
    r.resource = resource;
    r.dialect = (uint8_t)at.resource->dialect;
    enum json_type type = json_type(&d->doc, w->node);
    if (type == JSON_FALSE) {
        r.never = true;
    } else if (type == JSON_OBJECT) {
        if (!check_guess(c, &at) || !compile_ops(c, &at, &r))
            return false;
        bool only_ref = at.resource->dialect <= JSON_DRAFT_7 && r.ops_n > 0 &&
                        json_get(&d->doc, w->node, "$ref") != JSON_NONE;
        if (!only_ref && (!compile_assertions(c, &at, &r) || !compile_object(c, &at, &r) ||
                          !compile_array(c, &at, &r)))
            return false;
        if (!only_ref)
            lint_schema(c, &at, &r);
    }
    c->program->rules[w->rule] = r;
    return true;
}

static bool compile_all(struct compiler *c)
{
    while (c->work_n > 0) {
        struct work w = c->work[--c->work_n];
        size_t before = c->constants.n; /* references into a constant copy its parts again */
        if (!compile_schema(c, &w) || !compile_charge(c, 4 * (c->constants.n - before)))
            return false;
    }
    return true;
}

/* Every place that a dynamic reference may end at must have its rule. */
static bool compile_dynamic(struct compiler *c)
{
    struct json_program *p = c->program;
    p->anchors = arena_zalloc(&p->arena, c->dynamic_n, sizeof *p->anchors);
    for (uint32_t i = 0; p->dynamic && i < c->dynamic_n; i++) {
        const struct anchor *a = c->dynamic[i];
        struct dynamic_anchor *out = &p->anchors[p->anchors_n++];
        out->resource = a->resource;
        out->anchor = a->name;
        if (!rule_for(c, c->resources[a->resource]->document, a->node, &out->rule) ||
            !compile_all(c))
            return false;
    }
    return true;
}

/* Equal values take one slot: many of them would make each search long. */
static bool finish_table(struct compiler *c, struct rule_values *v)
{
    enum { SEARCH_MAX = 8 };
    struct json_program *p = c->program;
    if (v->n <= SEARCH_MAX)
        return true;
    uint32_t slots = 16;
    while (slots < v->n * 2)
        slots *= 2;
    uint32_t *table = arena_zalloc(&p->arena, slots, sizeof *table);
    for (uint32_t i = 0; i < v->n; i++) {
        const struct constant *k = &v->list[i];
        uint32_t slot = (uint32_t)k->hash & (slots - 1);
        for (; table[slot] != 0; slot = (slot + 1) & (slots - 1)) {
            const struct constant *other = &v->list[table[slot] - 1];
            bool alike = other->hash == k->hash;
            if (alike && json_equal(&p->constants, other->node, &p->constants, k->node))
                break;
            if (!compile_charge(c,
                                1 + (alike ? 16 * (size_t)p->constants.node[k->node].length : 0)))
                return false;
        }
        if (table[slot] == 0)
            table[slot] = i + 1;
    }
    v->table = table;
    v->slots = slots;
    v->texts = name_index_new(v->list, v->n, sizeof *v->list, &p->arena);
    return true;
}

/* The constants become one small document of the program's own. */
static bool finish_constants(struct compiler *c)
{
    struct json_program *p = c->program;
    bytes_add_str(&c->constants, c->constants_n == 0 ? "[]" : "]");
    struct json_limits limits = {.max_depth = JSON_SCHEMA_DEPTH_MAX + 1};
    struct slice text = arena_copy(&p->arena, bytes_slice(&c->constants));
    int rc = json_parse(&p->constants, text, &limits, NULL);
    ASSERT(rc == 0); /* made of parts that were parsed before */
    p->constant_hashes = arena_alloc(&p->arena, p->constants.n * sizeof(uint64_t));
    hash_nodes(&p->constants, p->constant_hashes, &c->text);
    uint32_t *node_of = arena_alloc(&c->arena, (c->constants_n + 1) * sizeof *node_of);
    uint32_t n = 0;
    for (uint32_t i = json_first(&p->constants, 0); i != JSON_NONE;
         i = json_sibling(&p->constants, 0, i))
        node_of[n++] = i;
    for (uint32_t k = 0; k < c->values_n; k++) {
        struct rule_values *v = c->values[k];
        for (uint32_t i = 0; i < v->n; i++) {
            struct constant *constant = &v->list[i];
            constant->node = node_of[constant->node];
            constant->hash = p->constant_hashes[constant->node];
            constant->text = json_string(&p->constants, constant->node, &p->arena);
        }
        if (!finish_table(c, v))
            return false;
    }
    return true;
}

struct step {
    uint32_t rule;
    uint32_t op, part; /* the next one to visit */
};

/* The next of the rules that r applies to the same value; false after the last. */
static bool next_same_value(const struct rule *r, struct step *s, uint32_t *out)
{
    for (; s->op < r->ops_n; s->op++, s->part = 0) {
        const struct rule_op *op = &r->ops[s->op];
        const uint32_t list[3] = {op->rule, op->then_rule, op->else_rule};
        bool branches = op->kind == OP_ANY || op->kind == OP_ONE;
        uint32_t n = branches ? op->branches_n : op->kind == OP_IF ? 3 : 1;
        if (s->part < n) {
            *out = (branches ? op->branches : list)[s->part++];
            return true;
        }
    }
    return false;
}

/* A rule that leads back to itself on the same value would never end: depth-first search over
 * such edges, with a stack of its own. */
static bool check_loops(struct compiler *c)
{
    enum { NEW, OPEN, DONE };
    struct json_program *p = c->program;
    uint8_t *state = arena_zalloc(&c->arena, p->rules_n, 1);
    struct step *stack = arena_alloc(&c->arena, p->rules_n * sizeof *stack);
    for (uint32_t root = 0; root < p->rules_n; root++) {
        uint32_t depth = 0;
        if (state[root] != NEW)
            continue;
        stack[depth++] = (struct step){.rule = root};
        state[root] = OPEN;
        while (depth > 0) {
            struct step *s = &stack[depth - 1];
            uint32_t next;
            if (!next_same_value(&p->rules[s->rule], s, &next)) {
                state[s->rule] = DONE;
                depth--;
                continue;
            }
            if (next == RULE_NONE || state[next] == DONE)
                continue;
            if (state[next] == OPEN)
                return compile_fail(c, ERR_INVALID, 0, 0, "$ref",
                                    "the schema refers to itself without end");
            state[next] = OPEN;
            stack[depth++] = (struct step){.rule = next};
        }
    }
    return true;
}

/* "type: object", "# Orders", "---" */
static bool looks_like_yaml(struct slice s)
{
    size_t i = 0;
    while (i < s.n && ((uint8_t)((s.p[i] | 0x20) - 'a') < 26 || s.p[i] == '$'))
        i++;
    return (i > 0 && i < s.n && s.p[i] == ':') || s.p[0] == '#' ||
           slice_starts(s, SLICE_LIT("---"));
}

static bool load_document(struct compiler *c, uint32_t i, struct slice name, struct slice text)
{
    struct document *d = &c->documents[i];
    d->name = name;
    struct json_limits limits = {.max_depth = JSON_SCHEMA_DEPTH_MAX};
    int rc = json_parse(&d->doc, text, &limits, NULL);
    if (rc != 0) {
        char message[180], known[160];
        const char *what = text.n > 0 ? malformed_as(text, known) : NULL;
        if (what != NULL)
            snprintf(message, sizeof message, "it %s", what);
        else if (text.n > 0 && looks_like_yaml(text))
            snprintf(message, sizeof message, "it is YAML; a schema given as text must be JSON");
        else
            snprintf(message, sizeof message, "at byte %u: %s", d->doc.error_offset, d->doc.error);
        d->doc.n = 0; /* no pointers into a broken tape */
        return compile_fail(c, (enum err_code)rc, i, 0, "malformed", "%s", message);
    }
    enum json_type type = json_type(&d->doc, 0);
    if (type != JSON_OBJECT && type != JSON_TRUE && type != JSON_FALSE)
        return compile_fail(c, ERR_INVALID, i, 0, "type",
                            "a schema must be an object or a boolean");
    d->rule_of = mem_alloc(d->doc.n * sizeof(uint32_t));
    d->resource_of = mem_alloc(d->doc.n * sizeof(uint32_t));
    memset(d->rule_of, 0xff, d->doc.n * sizeof(uint32_t));
    memset(d->resource_of, 0xff, d->doc.n * sizeof(uint32_t));
    return true;
}

/* A reference to a draft's own metaschema brings that in, unless the schema or a reference has its
 * URI. */
static bool load_metaschema(struct compiler *c, const struct document *d, uint32_t value)
{
    struct slice uri, fragment, text;
    if (json_type(&d->doc, value) != JSON_STRING)
        return true;
    uri_split(json_string(&d->doc, value, &c->arena), &uri, &fragment);
    if (uri.n == 0)
        return true; /* the document itself */
    if (!compile_uri(c, c->resources[d->resource_of[0]]->uri, uri, &uri))
        return false;
    if (map_get(&c->by_uri, uri) != NULL || !metaschema_text(uri, &c->arena, &text) ||
        c->documents_n == c->documents_cap)
        return true;
    uint32_t i = c->documents_n++;
    return load_document(c, i, uri, text) && discover(c, i, 0, RULE_NONE);
}

static bool load_metaschemas(struct compiler *c, uint32_t documents_n)
{
    static const char *const names[] = {"$ref", "$dynamicRef", "$recursiveRef"};
    for (uint32_t k = 0; k < documents_n; k++) {
        const struct json_doc *doc = &c->documents[k].doc;
        for (uint32_t i = 0; i < doc->n; i++) {
            bool is_reference = false;
            for (size_t j = 0; doc->node[i].is_name && j < sizeof names / sizeof *names; j++)
                is_reference |= slice_eq_str(json_raw(doc, i), names[j]);
            if (is_reference && !load_metaschema(c, &c->documents[k], i + 1))
                return false;
        }
    }
    return true;
}

static bool load_documents(struct compiler *c, struct slice text,
                           const struct schema_reference *refs, size_t refs_n)
{
    size_t size = text.n;
    for (size_t i = 0; i < refs_n; i++)
        size += refs[i].text.n;
    if (refs_n > JSON_REFERENCES_MAX || size > JSON_SCHEMA_SIZE_MAX)
        return compile_fail(c, ERR_LIMIT, 0, 0, "limit",
                            "at most %d references and %d bytes in all", JSON_REFERENCES_MAX,
                            JSON_SCHEMA_SIZE_MAX);
    if (!load_document(c, 0, SLICE_LIT(""), text))
        return false;
    for (size_t i = 0; i < refs_n; i++)
        if (!load_document(c, (uint32_t)i + 1, refs[i].name, refs[i].text))
            return false;
    for (uint32_t i = 0; i < c->documents_n; i++)
        if (!discover(c, i, 0, RULE_NONE))
            return false;
    return load_metaschemas(c, c->documents_n);
}

static void keep_sources(struct compiler *c)
{
    struct json_program *p = c->program;
    p->sources = arena_zalloc(&p->arena, c->documents_n, sizeof *p->sources);
    for (; p->sources_n < c->documents_n; p->sources_n++) {
        const struct document *d = &c->documents[p->sources_n];
        struct slice name = d->name.n > 0 ? arena_copy(&p->arena, d->name) : SLICE_LIT("");
        p->sources[p->sources_n] = (struct source){name, arena_copy(&p->arena, d->doc.text)};
    }
}

static void free_compiler(struct compiler *c)
{
    for (uint32_t i = 0; i < c->documents_n; i++) {
        json_free(&c->documents[i].doc);
        mem_free(c->documents[i].rule_of);
        mem_free(c->documents[i].resource_of);
    }
    discover_free(c);
    map_free(&c->patterns);
    mem_free(c->documents);
    mem_free(c->work);
    mem_free(c->ops);
    mem_free(c->values);
    bytes_free(&c->constants);
    bytes_free(&c->text);
    arena_free(&c->arena);
}

/* `c` has its options and the places for errors. */
static int compile_attempt(struct compiler c, struct slice text,
                           const struct schema_reference *refs, size_t refs_n,
                           struct json_program **out)
{
    enum { METASCHEMAS_MAX = 20 }; /* there are 18 */
    struct json_program *p = c.program = MEM_NEW(struct json_program);
    uint32_t root_rule = 0;
    arena_init(&p->arena, 0);
    arena_init(&c.arena, 0);
    c.documents_n = refs_n <= JSON_REFERENCES_MAX ? (uint32_t)refs_n + 1 : 1;
    c.documents_cap = c.documents_n + METASCHEMAS_MAX;
    c.documents = mem_zalloc(c.documents_cap, sizeof *c.documents);
    bool ok = load_documents(&c, text, refs, refs_n) && rule_for(&c, 0, 0, &root_rule) &&
              compile_all(&c) && compile_dynamic(&c) && check_loops(&c) && finish_constants(&c);
    p->root = root_rule;
    p->options = *c.options;
    p->is_newer = c.published;
    if (ok) {
        keep_sources(&c);
        gaps_find(&c);
        property_defaults_find(&c);
    }
    if (ok && !p->options.keeps_references) {
        program_optimise(p);
        program_build_plain(p);
    }
    free_compiler(&c);
    if (!ok) {
        json_program_free(p);
        return c.rc;
    }
    *out = p;
    return 0;
}

/* Would the draft ignore a keyword that the text has? Names of properties count too, to be safe. */
static bool has_newer_keyword(const struct json_doc *doc, enum json_dialect draft)
{
    for (uint32_t i = 0; i < doc->n; i++) {
        enum json_dialect newer = JSON_DIALECT_DEFAULT;
        if (doc->node[i].is_name && keyword_known(json_raw(doc, i), draft, &newer) &&
            newer != JSON_DIALECT_DEFAULT)
            return true;
    }
    return false;
}

/* Is the problem in a keyword whose form differs between the drafts? */
static bool is_draft_problem(const struct schema_problem *problem)
{
    static const char *const keywords[] = {"items", "additionalItems", "$id", "exclusiveMinimum",
                                           "exclusiveMaximum"};
    for (size_t i = 0; i < sizeof keywords / sizeof *keywords; i++)
        if (strcmp(problem->rule, keywords[i]) == 0)
            return true;
    return false;
}

/* A schema without $schema that is invalid in 2020-12 may have been written for an older draft. */
static bool compile_older_draft(const struct json_compile_options *options, struct slice text,
                                const struct schema_reference *refs, size_t refs_n,
                                struct json_program **out)
{
    static const enum json_dialect drafts[] = {JSON_DRAFT_7, JSON_DRAFT_4};
    static const struct json_limits limits = {.max_depth = JSON_SCHEMA_DEPTH_MAX};
    struct json_compile_options older = *options;
    struct json_doc doc = {0};
    bool compiled = false;
    bool is_guessed =
        options->dialect == JSON_DIALECT_DEFAULT && json_parse(&doc, text, &limits, NULL) == 0 &&
        json_type(&doc, 0) == JSON_OBJECT && json_get(&doc, 0, "$schema") == JSON_NONE;
    for (size_t i = 0; is_guessed && !compiled && i < sizeof drafts / sizeof *drafts; i++) {
        older.dialect = drafts[i];
        compiled = !has_newer_keyword(&doc, drafts[i]) &&
                   compile_attempt((struct compiler){.options = &older, .published = true}, text,
                                   refs, refs_n, out) == 0;
    }
    json_free(&doc);
    return compiled;
}

/* The first attempt follows the specification, as all releases do. Only what it rejects is read
 * more tolerantly, so a schema that an earlier release accepted keeps its meaning. */
int json_program_compile(struct slice text, const struct schema_reference *refs, size_t refs_n,
                         const struct json_compile_options *options, struct json_program **out,
                         struct schema_problem *problem, struct err *err)
{
    static const struct json_compile_options defaults;
    struct schema_problem why = {0};
    struct err error = {0};
    struct compiler c = {.options = options ? options : &defaults, .problem = &why, .err = &error};
    int rc = compile_attempt(c, text, refs, refs_n, out);
    c.published = true;
    if (rc == ERR_INVALID)
        rc = compile_attempt(c, text, refs, refs_n, out);
    if (rc == 0 || (rc == ERR_INVALID && is_draft_problem(&why) &&
                    compile_older_draft(c.options, text, refs, refs_n, out)))
        return 0;
    if (problem)
        *problem = why;
    return err_set(err, error.code, "%s", error.msg);
}

bool json_program_is_newer(const struct json_program *p)
{
    return p->is_newer;
}

void json_program_free(struct json_program *program)
{
    if (program == NULL)
        return;
    for (uint32_t i = 0; i < program->patterns_n; i++)
        pcre2_code_free(program->patterns[i]->code);
    mem_free(program->patterns);
    mem_free(program->rules);
    json_titles_free(program->titles);
    json_free(&program->constants);
    arena_free(&program->arena);
    mem_free(program);
}

size_t json_program_warnings(const struct json_program *p, const struct json_warning **list)
{
    *list = p->warnings;
    return p->warnings_n;
}

size_t json_program_warnings_omitted(const struct json_program *p, bool *is_exact)
{
    *is_exact = p->warnings_omitted < JSON_WARNINGS_COUNTED_MAX;
    return p->warnings_omitted;
}

size_t json_program_size(const struct json_program *p)
{
    size_t size = sizeof *p + p->arena.used_bytes +
                  (p->rules_n + p->added_rules_n) * sizeof(struct rule) +
                  p->constants.cap * sizeof(struct json_node);
    for (uint32_t i = 0; i < p->patterns_n; i++) {
        size_t code = 0;
        pcre2_pattern_info(p->patterns[i]->code, PCRE2_INFO_SIZE, &code);
        size += code + sizeof(struct pattern);
    }
    return size;
}
