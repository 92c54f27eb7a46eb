#include "json/targets.h"

#include "base/check.h"
#include "base/mem.h"
#include "json/compile.h"

static const char *const reference_keywords[] = {"$ref", "$dynamicRef", "$recursiveRef"};

enum { NOT_FOLLOWED = JSON_NONE - 1 };

/* A compiler that has discovered one document, and makes no rules. */
struct json_resolver {
    struct compiler compiler;
    struct json_compile_options options;
    struct document document; /* its `doc` is a shallow copy of the borrowed one */
    uint32_t *target;         /* by the node of a string: the result, or NOT_FOLLOWED */
};

/* ---- Which rules apply ---- */

/* The attempts of json_program_compile differ only in what they take for an identifier. So they
 * agree if no subschema has one, and no reference has a URI. */
static bool depends_on_identifiers(const struct json_doc *doc, struct arena *a)
{
    const uint32_t own[] = {json_get(doc, 0, "$id"), json_get(doc, 0, "id")};
    for (uint32_t i = 1; i < doc->n; i++) {
        if (!doc->node[i - 1].is_name || json_type(doc, i) != JSON_STRING)
            continue;
        const struct slice name = json_string(doc, i - 1, a);
        if ((slice_eq_str(name, "$id") || slice_eq_str(name, "id")) && i != own[0] && i != own[1])
            return true;
        if (slice_eq_str(name, "$ref") && !slice_starts(json_raw(doc, i), SLICE_LIT("#")))
            return true;
    }
    return false;
}

/* Takes the rules of the attempt by which the text compiles. If there is none, the most tolerant
 * rules apply. */
static void choose_rules(struct json_resolver *r, const struct json_program *program)
{
    static const struct json_compile_options trial = {
        .bounded = true, .brief = true, .keeps_references = true};
    const struct json_doc *doc = &r->document.doc;
    struct json_program *compiled = NULL;
    if (program != NULL && !slice_eq(program->sources[0].text, doc->text))
        program = NULL;
    if (program == NULL && depends_on_identifiers(doc, &r->compiler.arena) &&
        json_program_compile(doc->text, NULL, 0, &trial, &compiled, NULL, NULL) == 0)
        program = compiled;
    r->compiler.published = program == NULL || program->is_newer;
    r->options.dialect = program != NULL ? program->options.dialect : JSON_DIALECT_DEFAULT;
    json_program_free(compiled);
}

/* ---- Resolving ---- */

/* The resource of the innermost subschema around the node. */
static uint32_t resource_around(struct json_resolver *r, uint32_t node)
{
    struct document *d = &r->document;
    uint32_t resource = 0;
    for (uint32_t at = 0; at != JSON_NONE; at = json_index_child_around(&d->index, at, node))
        if (d->resource_of[at] != RULE_NONE)
            resource = d->resource_of[at];
    return resource;
}

static uint32_t resolve_at(struct json_resolver *r, uint32_t node, struct slice reference)
{
    struct compiler *c = &r->compiler;
    uint32_t document = 0, target = JSON_NONE;
    struct anchor *anchor;
    if (!compile_charge(c, 0))
        return JSON_NONE;
    const struct place at = {0, node, &r->document.doc, c->resources[resource_around(r, node)]};
    if (!resolve_text(c, &at, node, reference, &document, &target, &anchor))
        return JSON_NONE;
    ASSERT(document == 0 && target < r->document.doc.n);
    return target;
}

static uint32_t follow_string(struct json_resolver *r, uint32_t string)
{
    if (r->target[string] == NOT_FOLLOWED)
        r->target[string] =
            resolve_at(r, string, json_string(&r->document.doc, string, &r->compiler.arena));
    return r->target[string];
}

/* A reference can lead into an unknown keyword, which only then counts as a schema and gets its
 * identifiers. All references are followed at once, so that no result depends on the order in which
 * a caller requests them. */
static void follow_all(struct json_resolver *r)
{
    const struct json_doc *doc = &r->document.doc;
    bool *is_queued = arena_zalloc(&r->compiler.arena, doc->n, sizeof *is_queued);
    uint32_t *queue = arena_zalloc(&r->compiler.arena, doc->n, sizeof *queue), n = 1;
    is_queued[0] = true;
    for (uint32_t k = 0; k < n; k++) {
        for (uint32_t node = queue[k]; node < doc->node[queue[k]].next; node++) {
            if (r->document.resource_of[node] == RULE_NONE || json_type(doc, node) != JSON_OBJECT)
                continue;
            is_queued[node] = true;
            for (size_t i = 0; i < sizeof reference_keywords / sizeof *reference_keywords; i++) {
                const uint32_t value = json_get(doc, node, reference_keywords[i]);
                const bool is_text = json_type(doc, value) == JSON_STRING;
                const uint32_t target = is_text ? follow_string(r, value) : JSON_NONE;
                if (target == JSON_NONE || is_queued[target])
                    continue;
                ASSERT(n < doc->n);
                is_queued[target] = true;
                queue[n++] = target;
            }
        }
    }
}

static struct json_resolver *resolver_of(struct json_targets *t)
{
    if (t->resolver != NULL)
        return t->resolver;
    const uint32_t n = t->doc->n;
    struct json_resolver *r = t->resolver = MEM_NEW(struct json_resolver);
    struct compiler *c = &r->compiler;
    *c = (struct compiler){
        .options = &r->options, .documents = &r->document, .documents_n = 1, .skips_faults = true};
    arena_init(&c->arena, 0);
    r->options.bounded = true;
    r->document = (struct document){
        .name = SLICE_LIT(""),
        .doc = *t->doc,
        .index = {.doc = &r->document.doc, .arena = &c->arena},
        .resource_of = arena_zalloc(&c->arena, n, sizeof(uint32_t)),
    };
    r->target = arena_zalloc(&c->arena, n, sizeof *r->target);
    for (uint32_t i = 0; i < n; i++) {
        r->document.resource_of[i] = RULE_NONE;
        r->target[i] = NOT_FOLLOWED;
    }
    choose_rules(r, t->program);
    (void)discover(c, 0, 0, RULE_NONE);
    ASSERT(c->resources_n > 0); /* the root's, because faults are skipped */
    follow_all(r);
    return r;
}

uint32_t json_targets_of(struct json_targets *t, uint32_t schema)
{
    if (json_type(t->doc, schema) != JSON_OBJECT)
        return JSON_NONE;
    return json_targets_follow(t, json_get(t->doc, schema, "$ref"));
}

uint32_t json_targets_follow(struct json_targets *t, uint32_t string)
{
    if (json_type(t->doc, string) != JSON_STRING)
        return JSON_NONE;
    return follow_string(resolver_of(t), string);
}

uint32_t json_targets_find(struct json_targets *t, struct slice reference)
{
    return resolve_at(resolver_of(t), 0, reference);
}

void json_targets_free(struct json_targets *t)
{
    if (t->resolver == NULL)
        return;
    discover_free(&t->resolver->compiler);
    arena_free(&t->resolver->compiler.arena);
    mem_free(t->resolver);
    t->resolver = NULL;
}
