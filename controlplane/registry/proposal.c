/* Responses to a client whose schema is not a version of the contract. */
#include "registry/internal.h"

#include "protovalidate/protovalidate.h"

/* Retries within this period are not written to the catalogue again. */
enum { PROPOSAL_COUNTED_MS = 60 * 1000 };

/* It must not suggest writing the new data under the latest version, which can alter values. */
void registry_tell_proposal(struct registry_ctx *x, struct registry_name name, int32_t id)
{
    bool is_key = false;
    const struct view_topic *t = view_subject_topic(x->view, name.context, name.name, &is_key);
    struct slice team = t && t->contract ? t->contract->team : SLICE_NULL;
    registry_fail(x, NOT_PERMITTED,
                  "The topic of %.*s has a contract, and this schema is not one of its versions. "
                  "It is now proposal %d%s%.*s: 'writ proposal show %d' shows it, 'writ proposal "
                  "accept %d' applies it to the contract. Until then use an existing version: "
                  "keep the application or the table on a schema that the contract has",
                  SLICE_FMT(registry_name_text(name.context, name.name, x->arena)), id,
                  team.n ? ", for its team " : "", (int)team.n, team.n ? (const char *)team.p : "",
                  id, id);
}

bool registry_proposed(struct registry_ctx *x, struct registry_name name,
                       const struct registration *r)
{
    bool is_key = false;
    const struct view_topic *t = view_subject_topic(x->view, name.context, name.name, &is_key);
    for (size_t i = view_proposals_n(x->view); t && i--;) {
        const struct view_proposal *p = view_proposal_at(x->view, i);
        if (p->is_key != is_key || p->format != r->format || !slice_eq(p->topic, t->name) ||
            x->call->now_ms - p->last_ms > PROPOSAL_COUNTED_MS ||
            !schema_same_text(r->format, view_proposal_text(p, x->arena), r->text))
            continue;
        registry_tell_proposal(x, name, p->id);
        return true;
    }
    return false;
}

bool registry_needs_review(struct registry_ctx *x, const struct view_subject *s,
                           const struct contract *of_values, const struct schema *newer)
{
    const struct view_version *now = view_contract_version(s);
    struct schema *older = now ? view_schema_compile(x->view, now->schema) : NULL;
    bool has_options = of_values && of_values->value.protovalidate != RULE_IGNORE;
    bool needs =
        older && (schema_drops_validation(newer, older) ||
                  (has_options && protovalidate_compare(newer, older, of_values->type) != 0));
    schema_unref(older);
    return needs;
}
