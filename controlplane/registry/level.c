/* Compatibility levels: finds the effective level and checks a new schema against it. */
#include "registry/internal.h"

#include "base/mem.h"
#include "catalogue/schemas/legacy.h"
#include "policy/policy.h"
#include "schema/meaning.h"
#include "schema/numbers.h"

/* Combines the contract's level with the one that policies require. */
static enum schema_level level_of(const struct view *v, const struct view_topic *t)
{
    struct policy rules = policy_resolve(v->policy, v->policies_n, t->name);
    enum schema_level own = LEVEL_NONE, least = LEVEL_NONE;
    schema_level_parse(t->contract->value.compatibility, &own);
    schema_level_parse(rules.compatibility, &least);
    return schema_level_both(own, least);
}

/* If the contract sets no level, proposals are checked at the level of an ordinary subject. */
enum schema_level registry_level(const struct view *v, struct registry_name name)
{
    bool is_key;
    const struct view_topic *t =
        name.name.n ? view_subject_topic(v, name.context, name.name, &is_key) : NULL;
    enum schema_level contract = t && t->contract ? level_of(v, t) : LEVEL_NONE;
    if (contract != LEVEL_NONE)
        return contract;
    int32_t level = view_subject_level(v, name.context, name.name);
    return level < 0 ? LEVEL_BACKWARD : (enum schema_level)level;
}

/* A comparison of a new schema with the versions of a subject. */
struct comparison {
    struct registry_ctx *x;
    const struct schema *newer;
    bool contract;   /* false: use the rules of Confluent's registry */
    bool transitive; /* against all versions, not against one that the client names */
    struct schema_conflicts found;
    struct bytes *reasons;
    struct json_writer *w;
};

static void put_reason(struct comparison *c, const char *text)
{
    if (c->w)
        json_put_cstr(c->w, text);
    if (c->reasons->n)
        bytes_add_str(c->reasons, "; ");
    bytes_add_str(c->reasons, text);
}

static const char *place(struct registry_ctx *x, const char *path, const char *text)
{
    return arena_printf(x->arena, "at \"%s\"%s%s", path, text[0] ? " " : "", text);
}

/* direction: LEVEL_BACKWARD or LEVEL_FORWARD. */
static bool compare_one_way(struct comparison *c, enum schema_level direction,
                            const struct schema *older, const struct view_version *v)
{
    int32_t version = v->version;
    struct arena *a = c->x->arena;
    c->found.n = 0;
    c->found.unknown = false;
    bool back = direction == LEVEL_BACKWARD;
    c->found.forward = !back;
    const struct schema *reading = back ? c->newer : older, *writing = back ? older : c->newer;
    bool fits = !c->contract ? schema_registry_reads(reading, writing, &c->found)
                : back       ? schema_reads(reading, writing, &c->found)
                             : schema_reads_newer(reading, writing, &c->found);
    const struct legacy_comparison step = {.version = v,
                                           .older = older,
                                           .newer = c->newer,
                                           .forward = !back,
                                           .registry = !c->contract};
    if (fits && c->contract && v == view_contract_version(v->subject)) /* as the guard decides */
        fits = schema_keeps_values(reading, writing, &c->found) &&
               schema_keeps_meaning(reading, writing, &c->found);
    fits = fits || (c->transitive && legacy_excuses(c->x->view, &step));
    if (!fits && !c->found.n)
        put_reason(c, arena_printf(a,
                                   "%s: the change could not be proved safe, because comparing "
                                   "version %d exceeds the work limit",
                                   schema_level_name(direction), version));
    for (size_t i = 0; !fits && i < c->found.n && i < c->found.cap; i++) {
        const struct schema_conflict *f = &c->found.item[i];
        const char *reader = place(c->x, f->path, f->text);
        const char *writer = place(c->x, f->other_path, f->other_text);
        put_reason(c, arena_printf(a, "%s, %s: %s (the new schema %s; version %d %s)%s%s",
                                   schema_level_name(direction), f->rule, f->message,
                                   back ? reader : writer, version, back ? writer : reader,
                                   f->remedy[0] ? "; to fix this, " : "", f->remedy));
    }
    return fits;
}

static bool compare(struct comparison *c, enum schema_level level, const struct view_version *v)
{
    enum schema_format format = schema_format_of(c->newer);
    if (v->schema->format != format && (!c->contract || v == view_contract_version(v->subject))) {
        put_reason(c,
                   arena_printf(c->x->arena, "%s, type: the new schema is %s, but version %d is %s",
                                schema_level_name(level), registry_type_name(format), v->version,
                                registry_type_name(v->schema->format)));
        return false;
    }
    struct schema *older = view_schema_compile(c->x->view, v->schema);
    if (!older)
        return true; /* it no longer compiles, so no client can use it */
    bool back = !schema_level_is_backward(level) || compare_one_way(c, LEVEL_BACKWARD, older, v);
    bool forth = !schema_level_is_forward(level) || compare_one_way(c, LEVEL_FORWARD, older, v);
    schema_unref(older);
    return back && forth;
}

/* A string member of a JSON object, or of its member `within` if that is not NULL. Returns
 * SLICE_NULL if there is none. */
static struct slice text_member(struct arena *a, struct slice json, const char *within,
                                struct slice name)
{
    struct json_doc doc = {0};
    uint32_t at = json.n && json_parse(&doc, json, NULL, NULL) == 0 ? 0 : JSON_NONE;
    if (within && json_type(&doc, at) == JSON_OBJECT)
        at = json_get(&doc, at, within);
    at = json_type(&doc, at) == JSON_OBJECT ? json_get_slice(&doc, at, name) : JSON_NONE;
    struct slice text =
        json_type(&doc, at) == JSON_STRING ? arena_copy(a, json_string(&doc, at, a)) : SLICE_NULL;
    json_free(&doc);
    return text;
}

/* The metadata property that divides a subject's versions into groups; empty: none. */
static struct slice group_property(struct registry_ctx *x, struct registry_name name)
{
    const struct registry_name scope[] = {name, {.context = name.context}, {.context = SLICE_NULL}};
    struct slice property = SLICE_NULL;
    for (size_t i = 0; i < sizeof scope / sizeof *scope && !property.n; i++) {
        const struct view_subject *s =
            view_subject_by_name(x->view, scope[i].context, scope[i].name);
        if (s)
            property = text_member(x->arena, s->config, NULL, SLICE_LIT("compatibilityGroup"));
    }
    return property;
}

/* Versions without the property form one group. */
static struct slice group_of(struct registry_ctx *x, struct slice property, struct slice metadata)
{
    return property.n ? text_member(x->arena, metadata, "properties", property) : SLICE_NULL;
}

bool registry_compatible(struct registry_ctx *x, struct registry_name name,
                         const struct view_subject *s, const struct view_version *only,
                         const struct schema *newer, struct slice metadata, struct bytes *reasons,
                         struct json_writer *w)
{
    enum schema_level level = registry_level(x->view, name);
    bool transitive = schema_level_is_transitive(level);
    struct comparison c = {
        .x = x, .newer = newer, .transitive = transitive && !only, .reasons = reasons, .w = w};
    bool fits = true, is_key;
    c.contract = view_subject_topic(x->view, name.context, name.name, &is_key) != NULL;
    /* A client must not escape a contract's level by naming a new group. */
    struct slice property = c.contract ? SLICE_NULL : group_property(x, name);
    const struct view_version *latest = s ? registry_latest(s, false) : NULL;
    struct slice group =
        group_of(x, property, metadata.n || !latest ? metadata : latest->schema->metadata);
    c.found.cap = REGISTRY_CONFLICTS_MAX;
    c.found.item = mem_zalloc(c.found.cap, sizeof *c.found.item);
    for (size_t i = s ? s->versions_n : 0; level != LEVEL_NONE && i--;) {
        if (s->version[i].deleted || (only && &s->version[i] != only) ||
            !slice_eq(group, group_of(x, property, s->version[i].schema->metadata)))
            continue;
        fits &= compare(&c, level, &s->version[i]);
        if (!transitive)
            break;
    }
    mem_free(c.found.item);
    return fits;
}
