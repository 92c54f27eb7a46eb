#include "decide/schemas/schemas.h"

#include "base/check.h"
#include "policy/policy.h"

#include <stdarg.h>
#include <stdio.h>

enum { BREAK_DETAIL_BYTES = 1024 }; /* more than an impact shows */

enum schema_level plan_schema_level(const struct plan *p, const struct contract *k)
{
    struct policy resolved = policy_resolve(p->policy, p->policies_n, k->name);
    enum schema_level own = LEVEL_NONE;
    enum schema_level least = LEVEL_NONE;
    (void)schema_level_parse(k->value.compatibility, &own);
    (void)schema_level_parse(resolved.compatibility, &least);
    return schema_level_both(own, least);
}

/* A backward level protects the old schema's records and producers, and a forward level its
 * consumers. */
static bool level_protects(enum schema_level level, enum plan_code impact)
{
    if (impact == IMPACT_SCHEMA_FORWARD)
        return schema_level_is_forward(level);
    ASSERT(impact == IMPACT_SCHEMA_BACKWARD || impact == IMPACT_SCHEMA_PRODUCERS ||
           impact == IMPACT_SCHEMA_SENDERS);
    return schema_level_is_backward(level);
}

bool plan_has_violation_since(const struct plan *p, size_t first_violation, enum plan_code code)
{
    const struct document_errors *all = &p->out->violations;
    for (size_t i = first_violation; i < all->n; i++)
        if (plan_code_is(all->item[i].code, code))
            return true;
    return false;
}

void plan_tell_broken_clients(struct plan *p, const struct schema_place *at, enum plan_code impact,
                              const char *format, ...)
{
    const struct contract *k = at->contract;
    char detail[BREAK_DETAIL_BYTES];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(detail, sizeof detail, format, arguments);
    va_end(arguments);
    plan_impact(p, impact, DOCUMENT_TOPIC, k->name, -1, "%s", detail);

    /* Only an apply can accept a guard, and a new topic has no clients. The guard is reported
     * once for a document, and the impacts have the further reasons. */
    enum schema_level level = plan_schema_level(p, k);
    if (p->r->kind == REQUEST_APPLY && view_topic_live(p->v, k->name) &&
        level_protects(level, impact) &&
        !plan_has_violation_since(p, at->first_violation, GUARD_BREAKS_SCHEMA))
        (void)plan_guard(p, at->index, GUARD_BREAKS_SCHEMA,
                         at->is_key ? "/key/schema" : "/value/schema", "%s: %s",
                         schema_level_name(level), detail);
}
