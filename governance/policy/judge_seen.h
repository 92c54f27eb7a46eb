/* The schema that the last record of a batch named, which spares most records a lookup. */
#ifndef POLICY_JUDGE_SEEN_H
#define POLICY_JUDGE_SEEN_H

#include "policy/judge.h"
#include "schema/record_types.h"

/* With value.subjects: record, each message of a Protobuf schema is accepted separately. */
static inline const void *judge_seen_type(const struct judge_context *ctx,
                                          const struct schema *schema, struct slice index)
{
    return ctx->contract->value.subjects == SUBJECTS_RECORD ? schema_value_type(schema, index).p
                                                            : NULL;
}

static inline bool judge_has_seen(const struct judge_context *ctx, bool is_key,
                                  const struct frame_name *name, struct slice index)
{
    const struct judge_seen *seen = ctx->seen;
    return seen->schema[is_key] != NULL && memcmp(&seen->name[is_key], name, sizeof *name) == 0 &&
           (is_key || judge_seen_type(ctx, seen->schema[0], index) == seen->type);
}

static inline void judge_note_seen(const struct judge_context *ctx, bool is_key,
                                   const struct frame_name *name, const struct judge_named *named)
{
    ctx->seen->name[is_key] = *name;
    ctx->seen->schema[is_key] = named->schema;
    if (!is_key)
        ctx->seen->type = judge_seen_type(ctx, named->schema, named->index);
}

#endif
