/* Line endings, white space and member order are insignificant in JSON. A schema or example
 * whose meaning is unchanged keeps its stored text, and thus its version and schema ID, so that
 * two machines whose files differ only in formatting do not overwrite each other's changes. */
#include "catalogue/schemas/parsed_schemas.h"
#include "decide/plan.h"
#include "schema/messages.h"

/* Replaces *text with `old` if they differ but are equivalent. Returns whether it did. */
static bool keep(const struct plan *p, enum schema_format format, struct slice *text,
                 struct slice old)
{
    if (slice_eq(*text, old) || !parsed_same_text(p->apply->parsed, format, *text, old))
        return false;
    if (format == SCHEMA_PROTOBUF && /* this comment has a meaning */
        !slice_eq(schema_messages_find(format, *text), schema_messages_find(format, old)))
        return false;
    *text = old;
    return true;
}

bool topic_keep_texts(struct plan *p, struct document *now, const struct contract *old)
{
    struct contract *k = &now->topic;
    enum schema_format format = k->value.format;
    if (format != old->value.format || format == SCHEMA_BYTES)
        return false;
    bool kept = keep(p, format, &k->value.schema_text, old->value.schema_text);
    struct name_list *examples = &k->value.examples;
    struct slice *item = arena_alloc(&p->arena, (examples->n + 1) * sizeof *item);
    for (size_t i = 0; i < examples->n; i++) {
        item[i] = examples->item[i];
        if (i < old->value.examples.n)
            kept |= keep(p, SCHEMA_JSON, &item[i], old->value.examples.item[i]);
    }
    examples->item = item;
    return kept;
}
