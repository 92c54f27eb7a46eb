#include "policy/schema_header.h"

/* Stream processors pass their input's headers on, and a serializer appends its own. Confluent's
 * Java deserializers therefore read the last one. */
struct slice judge_frame_header(const struct judge_record *rec, bool is_key)
{
    const char *name = is_key ? FRAME_KEY_HEADER : FRAME_VALUE_HEADER;
    for (size_t i = rec->headers_n; i-- > 0;)
        if (slice_eq_str(rec->headers[i].name, name))
            return rec->headers[i].value;
    return SLICE_NULL;
}

bool schema_header_contradicts(const struct judge_context *ctx, bool is_key, struct slice header,
                               const struct frame *prefix, const struct schema *schema)
{
    struct frame other;
    /* An earlier release may have stored the record that a consumer hands back. */
    if (ctx->handed_back ||
        frame_choose(FRAMING_HEADER, header, SLICE_LIT(""), &other) == FRAMING_NONE)
        return false;
    struct judge_named named = {.index = prefix->payload};
    ctx->find_schema(ctx->find_schema_arg, is_key, &other.name, &named);
    return named.code != VERDICT_ACCEPTED || named.schema != schema;
}
