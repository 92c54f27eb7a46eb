/* Gives a client's schema the repair that a contract's has (schema/pydantic.h). */
#include "registry/internal.h"

#include "schema/pydantic.h"

struct slice registry_repaired_text(struct registry_ctx *x, const struct registration *r)
{
    struct pydantic_repair repair;
    pydantic_repair(r->text, PYDANTIC_IF_RECOGNIZED, &repair);
    struct slice text =
        repair.text.n > 0 ? arena_copy(x->arena, bytes_slice(&repair.text)) : SLICE_NULL;
    pydantic_repair_free(&repair);
    return text;
}

void registry_repair_proposal(struct registry_ctx *x, const struct view_subject *s,
                              struct registration *r)
{
    const struct view_version *now = s ? view_contract_version(s) : NULL;
    if (!now || r->format != SCHEMA_JSON || r->references_n > 0 ||
        !pydantic_is_repaired(view_schema_text(now->schema, x->arena)))
        return;
    struct slice text = registry_repaired_text(x, r);
    if (text.n > 0)
        r->text = text;
}
