/* The compiler's state: its lists, its error reporting, and the lookup of rules and patterns.
 * The files that fill in rules build on this one. */
#include "json/compile.h"

#include "base/mem.h"
#include "base/poison.h"

#include <stdarg.h>
#include <stdio.h>

void *compile_grow(void *list, uint32_t n, uint32_t *cap, size_t size)
{
#ifdef WRIT_POISON
    if (n < *cap && *cap <= 4 * POISON_SMALL_ITEMS)
        return poison_move(list, *cap * size);
#endif
    if (n < *cap)
        return list;
    *cap = *cap ? *cap * 2 : 32;
    return mem_realloc(list, *cap * size);
}

/* "must be a string" needs the keyword before it, unless the path ends with that; "the pattern has
 * a lone surrogate" does not. */
static bool needs_rule(const char *message, const char *path, const char *rule)
{
    static const char *const verbs[] = {"must ", "is ", "has ", "names ", "'", "at "};
    const char *last = strrchr(path, '/');
    if (last != NULL && strcmp(last + 1, rule) == 0)
        return false;
    for (size_t i = 0; i < sizeof verbs / sizeof *verbs; i++)
        if (strncmp(message, verbs[i], strlen(verbs[i])) == 0)
            return true;
    return false;
}

bool compile_fail(struct compiler *c, enum err_code code, uint32_t document, uint32_t node,
                  const char *rule, const char *fmt, ...)
{
    char message[200];
    va_list ap;
    c->rc = (int)code;
    if (c->skips_faults)
        return false;
    va_start(ap, fmt);
    vsnprintf(message, sizeof message, fmt, ap);
    va_end(ap);
    const struct document *d = &c->documents[document];
    bytes_clear(&c->text);
    if (d->doc.n > 0)
        json_pointer(&d->doc, node, &c->text);
    const char *path = bytes_cstr(&c->text);
    if (c->problem) {
        struct schema_problem *p = c->problem;
        snprintf(p->path, sizeof p->path, "%s", path);
        snprintf(p->rule, sizeof p->rule, "%s", rule);
        if (d->name.n > 0)
            snprintf(p->message, sizeof p->message, "%s (in reference %.*s)", message,
                     (int)(d->name.n < 40 ? d->name.n : 40), (const char *)d->name.p);
        else
            snprintf(p->message, sizeof p->message, "%s", message);
    }
    bool with_rule = needs_rule(message, path, rule);
    err_set(c->err, code, "schema %.*s%sat %s: %s%s%s", SLICE_FMT(d->name),
            d->name.n > 0 ? " " : "", path[0] ? path : "its root", with_rule ? rule : "",
            with_rule ? " " : "", message);
    return false;
}

bool compile_charge(struct compiler *c, size_t steps)
{
    c->steps += steps;
    return !c->options->bounded || c->steps <= JSON_COMPILE_STEPS ||
           compile_fail(c, ERR_LIMIT, 0, 0, "limit",
                        "compiling it would take too long: shorten long $id values, or use fewer "
                        "references, properties and enum values");
}

bool compile_uri(struct compiler *c, struct slice base, struct slice reference, struct slice *out)
{
    if (!compile_charge(c, base.n))
        return false;
    *out = uri_resolve(base, reference, &c->arena);
    return true;
}

uint32_t keyword(const struct place *at, const char *name, enum json_dialect from,
                 enum json_dialect to)
{
    if (at->resource->dialect < from || at->resource->dialect > to)
        return JSON_NONE;
    return json_get(at->doc, at->node, name);
}

bool rule_for(struct compiler *c, uint32_t document, uint32_t node, uint32_t *rule)
{
    struct json_program *p = c->program;
    uint32_t *known = &c->documents[document].rule_of[node];
    if (*known != RULE_NONE) {
        *rule = *known;
        return true;
    }
    if (p->rules_n == JSON_SCHEMA_RULES_MAX)
        return compile_fail(c, ERR_LIMIT, document, node, "limit", "more than %d subschemas",
                            JSON_SCHEMA_RULES_MAX);
    p->rules = compile_grow(p->rules, p->rules_n, &c->rules_cap, sizeof *p->rules);
    *rule = *known = p->rules_n++;
    p->rules[*rule] = (struct rule){.types = TYPE_ANY};
    c->work = compile_grow(c->work, c->work_n, &c->work_cap, sizeof *c->work);
    c->work[c->work_n++] = (struct work){document, node, *rule};
    return true;
}

bool pattern_for(struct compiler *c, const struct place *at, uint32_t node, struct slice source,
                 const struct pattern **out)
{
    struct json_program *p = c->program;
    struct pattern *pattern = map_get(&c->patterns, source);
    if (pattern == NULL) {
        struct err err = {0};
        if (p->patterns_n == JSON_PATTERNS_MAX)
            return compile_fail(c, ERR_LIMIT, at->document, node, "pattern",
                                "more than %d patterns", JSON_PATTERNS_MAX);
        pcre2_code *code = (c->published ? regex_compile_published : regex_compile)(source, &err);
        if (code == NULL)
            return compile_fail(c, err.code, at->document, node, "pattern", "%s", err.msg);
        size_t bytes = 0;
        (void)pcre2_pattern_info(code, PCRE2_INFO_SIZE, &bytes);
        c->patterns_bytes += bytes;
        if (c->options->brief && c->patterns_bytes > JSON_PATTERNS_BRIEF_BYTES) {
            pcre2_code_free(code);
            return compile_fail(c, ERR_LIMIT, at->document, node, "pattern",
                                "the patterns together would take too long");
        }
        pattern = arena_zalloc(&p->arena, 1, sizeof *pattern);
        pattern->source = source.n ? arena_copy(&p->arena, source) : SLICE_LIT("");
        pattern->code = code;
        pattern->table = pattern_table_new(source, &p->arena);
        uint32_t options = 0;
        (void)pcre2_pattern_info(code, PCRE2_INFO_ALLOPTIONS, &options);
        pattern->is_anchored = (options & PCRE2_ANCHORED) != 0;
        p->patterns = compile_grow(p->patterns, p->patterns_n, &c->patterns_cap, sizeof(void *));
        p->patterns[p->patterns_n++] = pattern;
        map_put(&c->patterns, source, pattern);
    }
    *out = pattern;
    return true;
}
