#include "commands/records/internal.h"

#include "policy/conversion.h"

/* A copy gets the ID of the contract's schema, which is part of the key. */
static bool names_current_schema(struct sources *s, const struct converter *c, struct slice stored,
                                 struct frame_name *name)
{
    if (!frame_has_prefix(stored, &name->id))
        return false;
    if (s->key_identity == 0)
        s->key_identity = named_identity(c->format, s->document->topic.key.schema_text);
    return named_find(&s->named, name).identity == s->key_identity;
}

bool key_copy_is_exact(struct sources *s, const struct values *v, struct slice stored,
                       enum shown kind, struct slice text)
{
    if (kind == SHOWN_NULL || kind == SHOWN_BINARY)
        return true;
    if (v->key.schema == NULL || schema_format_of(v->key.schema) == SCHEMA_BYTES)
        return kind == SHOWN_TEXT;
    /* Text would be converted as a JSON string, and null stands for a missing key. */
    if (kind == SHOWN_TEXT || slice_eq_str(text, "null"))
        return false;
    struct schema_problem unused;
    struct converter c = contract_converter(&s->document->topic, true);
    c.current.schema = v->key.schema;
    bool exact =
        (c.framing != FRAMING_CONFLUENT || names_current_schema(s, &c, stored, &c.current.name)) &&
        converter_json(&c, text, DIALECT_PRINTED, &unused) == SCHEMA_VALID &&
        slice_eq(c.data, stored);
    converter_free(&c);
    return exact;
}
