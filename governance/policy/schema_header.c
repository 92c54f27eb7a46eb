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

struct slice schema_header_first(const struct judge_record *rec, bool is_key)
{
    const char *name = is_key ? FRAME_KEY_HEADER : FRAME_VALUE_HEADER;
    for (size_t i = 0; i < rec->headers_n; i++)
        if (rec->headers[i].value.p != NULL && slice_eq_str(rec->headers[i].name, name))
            return rec->headers[i].value;
    return SLICE_NULL;
}

static bool is_valid_by_header(const struct judge_context *ctx, bool is_key, struct slice header,
                               struct slice data, struct schema_scratch *scratch)
{
    struct frame frame;
    if (frame_choose(FRAMING_HEADER, header, data, &frame) != FRAMING_HEADER)
        return false;
    struct judge_named named = {.index = *frame_index(&frame)};
    ctx->find_schema(ctx->find_schema_arg, is_key, &frame.name, &named);
    if (named.code != VERDICT_ACCEPTED)
        return false;
    struct slice type = is_key || named.schema == ctx->schema ? SLICE_NULL : ctx->contract->type;
    return schema_validate_indexed(named.schema, type, frame_index(&frame), &frame.payload, scratch,
                                   NULL) == SCHEMA_VALID;
}

struct slice schema_header_choose(const struct judge_context *ctx, const struct judge_record *rec,
                                  bool is_key, struct slice data, struct schema_scratch *scratch)
{
    const struct contract *c = ctx->contract;
    struct slice last = judge_frame_header(rec, is_key);
    if (!ctx->handed_back || (is_key ? c->key.framing : c->value.framing) != FRAMING_HEADER)
        return last;
    struct slice first = schema_header_first(rec, is_key);
    bool needs_first = !slice_eq(first, last) &&
                       !is_valid_by_header(ctx, is_key, last, data, scratch) &&
                       is_valid_by_header(ctx, is_key, first, data, scratch);
    return needs_first ? first : last;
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
