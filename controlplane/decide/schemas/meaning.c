/* A changed default or a renamed field leaves all records valid, and misleads the consumers of both
 * versions. So every level forbids it. Only the previous version is compared, because adding a
 * field and later removing the old one is the way to replace it. */
#include "schema/meaning.h"

#include "decide/schemas/schema_change.h"

/* Avro resolves an alias only for the new schema, so older consumers still lose a renamed field.
 * Without a framing they read it by position. */
static bool misleads_older_consumers(const struct change *of, enum schema_level level,
                                     struct schema_conflicts *found)
{
    found->forward = true;
    return schema_format_of(of->now) == SCHEMA_AVRO && framing_of(of) != FRAMING_NONE &&
           schema_level_is_forward(level) && !schema_keeps_meaning(of->was.schema, of->now, found);
}

void change_check_meaning(const struct change *of, enum schema_level level)
{
    struct schema_conflict item[CONFLICTS_MAX];
    struct schema_conflicts found = {.item = item, .cap = CONFLICTS_MAX};
    if (schema_keeps_meaning(of->now, of->was.schema, &found) &&
        !misleads_older_consumers(of, level, &found))
        return;
    if (level != LEVEL_NONE)
        change_report_conflicts(of, GUARD_BREAKS_SCHEMA, level, &of->was, &found);
    if (found.n > 0 && schema_format_of(of->now) != SCHEMA_PROTOBUF) /* see schema.numbers */
        plan_impact(of->p, found.forward ? IMPACT_SCHEMA_FORWARD : IMPACT_SCHEMA_BACKWARD,
                    DOCUMENT_TOPIC, of->at.contract->name, -1, "%s: at %s: %s%s",
                    found.forward ? "older consumers misread new records"
                                  : "the new schema misreads the existing records",
                    place_of(item), item->message,
                    found.n > 1 ? arena_printf(&of->p->arena, " (and %zu more)", found.n - 1) : "");
}
