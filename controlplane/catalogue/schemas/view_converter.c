#include "catalogue/schemas/view_converter.h"

struct converter_version view_converter_version(const struct view_schema *s,
                                                const struct schema *compiled)
{
    struct converter_version v = {.schema = compiled, .name.id = s->id};
    memcpy(v.name.guid, s->guid, sizeof v.name.guid);
    return v;
}

static size_t list_accepted(const struct converter *converter, struct converter_version *out)
{
    const struct view_converter *c = converter->arg;
    const struct view_subject *s = view_topic_subject(c->view, c->topic, converter->is_key);
    const struct view_version *v = view_contract_version(s);
    size_t n = 0;
    for (size_t i = 0; v && v > s->version && i < CONVERTER_OLDER_MAX; i++) {
        struct schema *schema;
        v--;
        if (!v->deleted && view_topic_takes(c->view, c->topic, converter->is_key, v->schema,
                                            &schema) == VIEW_TAKEN)
            out[n++] = view_converter_version(v->schema, schema);
    }
    return n;
}

enum view_converter_state view_converter_open(struct view_converter *c, const struct view *v,
                                              const struct view_topic *t, bool is_key)
{
    struct converter *to = &c->converter;
    struct schema *schema = NULL;
    *c = (struct view_converter){.view = v, .topic = t};
    if (t->contract)
        *to = contract_converter(t->contract, is_key);
    if (to->format == SCHEMA_BYTES)
        return VIEW_CONVERTER_READY;
    to->list_older = list_accepted;
    to->arg = c;
    bool needs_schema =
        to->format != SCHEMA_JSON || (to->framing != FRAMING_NONE && to->accepts_older);
    if (needs_schema && !(is_key ? view_topic_key_schema : view_topic_schema)(t, &schema))
        return VIEW_CONVERTER_BROKEN;
    to->current.schema = schema;
    struct schema *of_keys = NULL;
    if (is_key && !needs_schema && view_topic_key_schema(t, &of_keys))
        to->text_schema = of_keys;
    if (to->framing == FRAMING_NONE)
        return VIEW_CONVERTER_READY;
    const struct view_version *latest = view_contract_version(view_topic_subject(v, t, is_key));
    if (!latest)
        return VIEW_CONVERTER_NO_ID;
    to->current = view_converter_version(latest->schema, schema);
    return VIEW_CONVERTER_READY;
}
