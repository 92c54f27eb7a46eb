#include "decide/schemas/incompatibility.h"

#include "decide/schemas/schema_change.h"
#include "policy/policy.h"

#include <stdio.h>

enum { TEXT_MAX = 50 };
enum { CONFLICT_BYTES_MAX = 239 }; /* plan_guard cuts a longer message */

void plan_note_incompatibility(struct plan *p, struct slice topic, struct incompatibility c)
{
    size_t reported_n = p->out->violations.n - c.first_violation;
    if (reported_n == 0) /* the guard was overridden, or the list is full */
        return;
    c.has_more = c.conflicts_n > 0 && reported_n > c.conflicts_n;
    c.conflicts_n = c.conflicts_n < reported_n ? c.conflicts_n : reported_n;
    schema_level_parse(policy_resolve(p->policy, p->policies_n, topic).compatibility,
                       &c.policy_level);
    if (plan_code_is(p->out->violations.item[c.first_violation].code, GUARD_EXTENDS_SCHEMA))
        (void)snprintf(c.readers_of, sizeof c.readers_of, "%.*s", SLICE_FMT(topic));
    incompatibilities_add(&p->out->incompatibilities, &c);
}

/* Appends "now ["a","b"], was ["a"]", unless the texts are equal or too long to show. */
static void add_texts(const struct schema_conflict *c, struct bytes *out)
{
    const char *now = c->forward ? c->other_text : c->text;
    const char *was = c->forward ? c->text : c->other_text;
    if (strlen(now) > TEXT_MAX || strlen(was) > TEXT_MAX || strcmp(now, was) == 0)
        return;
    if (*now)
        bytes_printf(out, "; now %s", now);
    if (*was)
        bytes_printf(out, "%s was %s", *now ? "," : ";", was);
}

static void list_conflicts(const struct change *of, enum plan_code guard, enum schema_level level,
                           const struct beside *b, const struct schema_conflicts *found)
{
    const char *name = schema_level_name(level), *pointer = pointer_of(of);
    struct plan *p = of->p;
    int index = of->at.index;
    if (found->unknown || found->n == 0) {
        plan_guard(p, index, guard, pointer,
                   "%s: the change could not be proved safe, because comparing it with %s "
                   "exceeds the work limit",
                   name, b->name);
        return;
    }
    for (size_t i = 0; i < found->n && i < found->cap; i++) {
        const struct schema_conflict *c = &found->item[i];
        struct bytes text = {0};
        bytes_printf(&text, "%s: at %s%s%s: %s", name, place_of(c), c->forward ? " of " : "",
                     c->forward ? b->name : "", c->message);
        size_t without_texts = text.n;
        add_texts(c, &text);
        if (text.n + strlen("; ") + strlen(c->remedy) > CONFLICT_BYTES_MAX)
            text.n = without_texts; /* the remedy matters more */
        bytes_printf(&text, "; %s", c->remedy);
        bool accepted = false;
        if (i == 0)
            accepted = plan_guard(p, index, guard, pointer, "%s", bytes_cstr(&text));
        else
            plan_violation(p, index, guard, pointer, "%s", bytes_cstr(&text));
        bytes_free(&text);
        if (accepted)
            return;
    }
    if (found->n > found->cap)
        plan_violation(p, index, guard, pointer, "and %zu more", found->n - found->cap);
}

struct incompatibility incompatibility_with(const struct change *of, enum schema_level level,
                                            const struct beside *b)
{
    struct incompatibility c = {.newer = of->now, .older = b->schema, .previous = of->was.schema};
    c.level = level;
    c.is_unframed = framing_of(of) == FRAMING_NONE;
    c.accepts_only_latest = of->at.contract->value.accept == ACCEPT_LATEST;
    c.first_violation = of->p->out->violations.n;
    snprintf(c.older_name, sizeof c.older_name, "%s", b->name);
    return c;
}

void change_report_conflicts(const struct change *of, enum plan_code guard, enum schema_level level,
                             const struct beside *b, const struct schema_conflicts *found)
{
    struct incompatibility c = incompatibility_with(of, level, b);
    c.conflict = found->item;
    c.conflicts_n = found->unknown ? 0 : found->n < found->cap ? found->n : found->cap;
    list_conflicts(of, guard, level, b, found);
    if (b->schema)
        plan_note_incompatibility(of->p, of->at.contract->name, c);
}

void change_note_conflict(const struct change *of, const struct beside *b, size_t first_violation,
                          struct schema_conflict conflict)
{
    struct incompatibility c =
        incompatibility_with(of, plan_schema_level(of->p, of->at.contract), b);
    c.first_violation = first_violation;
    c.conflict = &conflict;
    c.conflicts_n = 1;
    plan_note_incompatibility(of->p, of->at.contract->name, c);
}
