/* A contract's schema changes: whom that leaves behind, and whether the contract or a policy lets
 * it. */
#include "catalogue/subject_plan.h"

#include <stdio.h>

enum { CONFLICTS_MAX = 10, TEXT_MAX = 50 };

/* A version that the new schema stands beside. */
struct beside {
    const struct schema *schema;
    char name[40]; /* "the contract's version 3" */
};

/* "now ["a","b"], was ["a"]", or nothing where neither says anything. */
static void add_texts(const struct schema_conflict *c, struct bytes *out)
{
    const char *now = c->forward ? c->other_text : c->text;
    const char *was = c->forward ? c->text : c->other_text;
    if (*now)
        bytes_printf(out, "; now %.*s%s", TEXT_MAX, now, strlen(now) > TEXT_MAX ? "..." : "");
    if (*was)
        bytes_printf(out, "%s was %.*s%s", *now ? "," : ";", TEXT_MAX, was,
                     strlen(was) > TEXT_MAX ? "..." : "");
}

static const char *place_of(const struct schema_conflict *c)
{
    return c->path[0] && strcmp(c->path, "/") != 0 ? c->path : "the root";
}

/* True: it was accepted by name. */
static bool tell_conflicts(struct plan *p, int index, enum schema_level level,
                           const struct beside *b, const struct schema_conflicts *found)
{
    static const char guard[] = "breaks-schema";
    const char *name = schema_level_name(level);
    if (found->unknown || found->n == 0)
        return plan_guard(p, index, guard, "/value/schema",
                          "%s: it takes too much work to compare it with %s", name, b->name);
    for (size_t i = 0; i < found->n && i < found->cap; i++) {
        const struct schema_conflict *c = &found->item[i];
        struct bytes text = {0};
        bytes_printf(&text, "%s: at %s%s%s: %s", name, place_of(c), c->forward ? " of " : "",
                     c->forward ? b->name : "", c->message);
        add_texts(c, &text);
        bytes_printf(&text, "; %s", c->remedy);
        bool accepted = false;
        if (i == 0)
            accepted = plan_guard(p, index, guard, "/value/schema", "%s", bytes_cstr(&text));
        else
            plan_violation(p, index, guard, "/value/schema", "%s", bytes_cstr(&text));
        bytes_free(&text);
        if (accepted)
            return true;
    }
    if (found->n > found->cap)
        plan_violation(p, index, guard, "/value/schema", "and %zu more", found->n - found->cap);
    return false;
}

/* False: it does not keep what the level asks, and that was said. */
static bool is_kept(struct plan *p, int index, enum schema_level level, const struct schema *now,
                    const struct beside *b)
{
    struct schema_conflict item[CONFLICTS_MAX];
    struct schema_conflicts found = {.item = item, .cap = CONFLICTS_MAX};
    if (schema_compatible(level, now, &b->schema, 1, &found, NULL))
        return true;
    tell_conflicts(p, index, level, b, &found);
    return false;
}

/* The contract's own schema, then for the transitive levels those that it had before. */
static void check_level(struct plan *p, int index, enum schema_level level,
                        const struct document *d, const struct schema *now,
                        const struct view_topic *old, const struct schema *known)
{
    const struct view_subject *s = view_topic_subject(p->v, old, false);
    struct beside b = {.schema = known};
    snprintf(b.name, sizeof b.name, "version %llu", (unsigned long long)old->version);
    if (!is_kept(p, index, level, now, &b) || !schema_level_is_transitive(level))
        return;
    for (size_t i = s ? s->versions_n : 0; i-- > 0;) {
        const struct view_version *v = &s->version[i];
        struct schema *before = NULL;
        if (v->deleted || v->schema->id == old->schema_id ||
            !schema_leaf_compiled(p->v, (const struct leaf_schema *)v->schema,
                                  contract_variant(&d->topic, v->schema), &before))
            continue;
        b.schema = before;
        snprintf(b.name, sizeof b.name, "schema version %d", v->version);
        if (!is_kept(p, index, level, now, &b))
            return;
    }
}

/* What the contract says and what a policy asks, both. */
static enum schema_level level_of(struct plan *p, const struct contract *k)
{
    struct policy resolved = policy_resolve(p->policy, p->policies_n, k->name);
    enum schema_level own = LEVEL_NONE, floor = LEVEL_NONE;
    schema_level_parse(k->value.compatibility, &own);
    schema_level_parse(resolved.compatibility, &floor);
    return schema_level_both(own, floor);
}

typedef bool (*schema_comparison)(const struct schema *, const struct schema *,
                                  struct schema_conflicts *);

/* The first reason why not, and how many more. A comparison that takes too much work says nothing.
 */
static bool breaks(schema_comparison fits, const struct schema *a, const struct schema *b,
                   struct schema_conflict *first, char more[32])
{
    struct schema_conflict item[CONFLICTS_MAX];
    struct schema_conflicts found = {.item = item, .cap = CONFLICTS_MAX};
    more[0] = '\0';
    if (fits(a, b, &found) || found.unknown || found.n == 0)
        return false;
    *first = item[0];
    if (found.n > 1)
        snprintf(more, 32, " (and %zu more)", found.n - 1);
    return true;
}

/* Values that name their schema are judged by that, or refused with it. */
static void tell_senders(struct plan *p, const struct contract *k, const struct schema *now,
                         const struct schema *known, unsigned long long version)
{
    struct schema_conflict c = {0};
    char more[32];
    if (k->value.accept == ACCEPT_LATEST)
        plan_impact(p, "schema.producers", DOCUMENT_TOPIC, k->name, -1,
                    "producers that still send the schema of version %llu are refused from then "
                    "on; value.accept: compatible lets them go on while the new schema reads it",
                    version);
    else if (breaks(schema_reads, now, known, &c, more))
        plan_impact(p, "schema.producers", DOCUMENT_TOPIC, k->name, -1,
                    "producers that still send the schema of version %llu are refused from then "
                    "on, since the new one does not read it: at %s: %s%s",
                    version, place_of(&c), c.message, more);
}

static void tell_users(struct plan *p, const struct contract *k, const struct schema *now,
                       const struct schema *known, unsigned long long version)
{
    struct schema_conflict c = {0}, other = {0};
    char more[32];
    bool producers = k->value.framing == FRAMING_NONE && breaks(schema_takes, now, known, &c, more);
    if (k->value.framing != FRAMING_NONE)
        tell_senders(p, k, now, known, version);
    if (producers)
        plan_impact(p, "schema.producers", DOCUMENT_TOPIC, k->name, -1,
                    "values written with the schema of version %llu are refused or misread from "
                    "then on: at %s: %s%s; change producers with it, or make a new topic",
                    version, place_of(&c), c.message, more);
    /* of JSON the two are one question */
    if (breaks(schema_reads, now, known, &other, more) &&
        !(producers && strcmp(c.message, other.message) == 0))
        plan_impact(p, "schema.backward", DOCUMENT_TOPIC, k->name, -1,
                    "the new schema cannot read the records that are there: at %s: %s%s",
                    place_of(&other), other.message, more);
    if (breaks(schema_reads, known, now, &c, more))
        plan_impact(p, "schema.forward", DOCUMENT_TOPIC, k->name, -1,
                    "who reads with the schema of version %llu cannot read new records: at %s: "
                    "%s%s",
                    version, place_of(&c), c.message, more);
}

static bool is_same(const struct contract *was, const struct contract *now)
{
    return slice_eq(was->value.schema_text, now->value.schema_text) &&
           was->value.check_formats == now->value.check_formats && slice_eq(was->type, now->type);
}

void plan_schema(struct plan *p, int index, const struct document *d, const struct schema *now,
                 const struct view_topic *old)
{
    struct schema *known = NULL;
    if (!view_topic_schema(old, &known) || !known ||
        is_same(&view_topic_document(old, &p->arena)->topic, &d->topic))
        return;
    enum schema_level level = level_of(p, &d->topic);
    if (level != LEVEL_NONE)
        check_level(p, index, level, d, now, old, known);
    tell_users(p, &d->topic, now, known, old->version);
}
