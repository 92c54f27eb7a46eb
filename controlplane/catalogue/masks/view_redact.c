#include "catalogue/masks/view_redact.h"

#include "catalogue/leaf.h"
#include "policy/masks/redact.h"
#include "schema/cursor.h"

#include <stdatomic.h>
#include <stdio.h>

/* Built on first use, and kept with the contract. NULL: the values have no schema. */
static const struct cel_type *value_type(const struct view_topic *t)
{
    struct leaf_body *b = leaf_of(t)->body;
    struct schema_types *types = atomic_load_explicit(&b->types, memory_order_acquire);
    struct schema *schema;
    if (types)
        return schema_types_root(types);
    if (!view_topic_schema(t, &schema) || !schema)
        return NULL;
    struct schema_types *made = schema_types_new(schema, false);
    if (atomic_compare_exchange_strong(&b->types, &types, made))
        return schema_types_root(made);
    schema_types_free(made); /* another thread was faster */
    return schema_types_root(types);
}

void view_redact_verdict(const struct view_topic *origin, struct verdict *v)
{
    if (!origin)
        return;
    verdict_redact(v, origin->contract->value.format,
                   v->path[0] == '/' ? value_type(origin) : NULL);
    if (v->code == VERDICT_KEY_INVALID && personal_masks_key(&origin->contract->personal)) {
        v->path[0] = '\0';
        (void)snprintf(v->detail, sizeof v->detail, "%s", verdict_cause(v->code));
    }
}

bool view_hides_correlation(const struct view_topic *origin)
{
    const struct personal *p = origin ? &origin->contract->personal : NULL;
    return p && (personal_marks_header(p, SLICE_LIT("correlation-id")) ||
                 personal_marks_header(p, SLICE_LIT("x-correlation-id")) ||
                 personal_marks_header(p, SLICE_LIT("traceparent")));
}

bool view_hides_traceparent(const struct view_topic *origin)
{
    return origin && personal_is_closed(&origin->contract->personal)
               ? personal_marks_header(&origin->contract->personal, SLICE_LIT("traceparent"))
               : view_hides_correlation(origin);
}
