/* GET /v1/topics/{name}/fields: the fields of a contract's schemas. */
#include "api/bodies.h"

#include "fields/fields.h"

void api_get_topic_fields(struct api_ctx *x)
{
    const struct view_topic *t = api_topic_or_404(x);
    struct body_topic_fields body = {0};
    if (!t)
        return;
    const struct contract *c = t->contract ? &view_topic_document(t, x->arena)->topic : NULL;
    if (c && c->value.schema_text.n > 0)
        body.value = fields_make_tree(schema_format_name(c->value.format), c->value.schema_text,
                                      c->type, x->arena);
    if (c && c->key.schema_text.n > 0)
        body.key = fields_make_tree(schema_format_name(contract_key_schema(c)), c->key.schema_text,
                                    SLICE_LIT(""), x->arena);
    api_respond(x, 200, BODY_VALUE(topic_fields, &body));
}
