/* Levels of compatibility: which one counts, and what it says of a new schema. */
#include "registry/internal.h"

#include "base/mem.h"
#include "policy/policy.h"

/* What a contract says, and a policy asks of it. */
static enum schema_level level_of(const struct view *v, const struct view_topic *t)
{
    struct policy rules = policy_resolve(v->policy, v->policies_n, t->name);
    enum schema_level own = LEVEL_NONE, least = LEVEL_NONE;
    schema_level_parse(t->contract->value.compatibility, &own);
    schema_level_parse(rules.compatibility, &least);
    return schema_level_both(own, least);
}

/* Where a contract says nothing, proposals are judged by the level of other subjects. */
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
                            const struct schema *older, int32_t version)
{
    struct arena *a = c->x->arena;
    c->found.n = 0;
    c->found.unknown = false;
    bool fits = schema_compatible(direction, c->newer, &older, 1, &c->found, NULL);
    if (!fits && !c->found.n)
        put_reason(c, arena_printf(a, "%s: comparing version %d exceeds the work limit",
                                   schema_level_name(direction), version));
    for (size_t i = 0; !fits && i < c->found.n && i < c->found.cap; i++) {
        const struct schema_conflict *f = &c->found.item[i];
        const char *reader = place(c->x, f->path, f->text);
        const char *writer = place(c->x, f->other_path, f->other_text);
        bool back = direction == LEVEL_BACKWARD;
        put_reason(c, arena_printf(a, "%s, %s: %s (the new schema %s; version %d %s)%s%s",
                                   schema_level_name(direction), f->rule, f->message,
                                   back ? reader : writer, version, back ? writer : reader,
                                   f->remedy[0] ? "; to fix this, " : "", f->remedy));
    }
    return fits;
}

static bool compare(struct comparison *c, enum schema_level level, const struct view_version *v)
{
    struct schema *older = view_schema_compile(c->x->view, v->schema);
    if (!older)
        return true; /* nobody can use it any more */
    bool back = level == LEVEL_FORWARD || level == LEVEL_FORWARD_TRANSITIVE ||
                compare_one_way(c, LEVEL_BACKWARD, older, v->version);
    bool forth = level == LEVEL_BACKWARD || level == LEVEL_BACKWARD_TRANSITIVE ||
                 compare_one_way(c, LEVEL_FORWARD, older, v->version);
    schema_unref(older);
    return back && forth;
}

bool registry_compatible(struct registry_ctx *x, struct registry_name name,
                         const struct view_subject *s, const struct view_version *only,
                         const struct schema *newer, struct bytes *reasons, struct json_writer *w)
{
    enum schema_level level = registry_level(x->view, name);
    bool transitive = schema_level_is_transitive(level);
    struct comparison c = {.x = x, .newer = newer, .reasons = reasons, .w = w};
    bool fits = true;
    c.found.cap = REGISTRY_CONFLICTS_MAX;
    c.found.item = mem_zalloc(c.found.cap, sizeof *c.found.item);
    for (size_t i = s ? s->versions_n : 0; level != LEVEL_NONE && i--;) {
        if (s->version[i].deleted || (only && &s->version[i] != only))
            continue;
        fits &= compare(&c, level, &s->version[i]);
        if (!transitive)
            break;
    }
    mem_free(c.found.item);
    return fits;
}
