/* An addition, such as a new value of an enum, stops only the consumers that have not been
 * upgraded. It has a guard of its own, so that accepting it admits nothing else. */
#include "decide/plan_caller.h"
#include "decide/readers/plan_readers.h"
#include "decide/schemas/schema_change.h"
#include "schema/meaning.h"
#include "schema/numbers.h"

enum { READERS_NAMED_MAX = 10 };

static bool finds_only_additions(schema_comparison fits, const struct schema *older,
                                 const struct schema *newer)
{
    struct schema_conflict item[CONFLICTS_MAX];
    struct schema_conflicts found = {.item = item, .cap = CONFLICTS_MAX, .forward = true};
    return fits(older, newer, &found) ||
           (!found.unknown && found.n > 0 && found.additions_n == found.n);
}

enum plan_code change_consumer_guard(const struct change *of, const struct schema *older)
{
    bool is_by_position = framing_of(of) == FRAMING_NONE && schema_format_of(older) == SCHEMA_AVRO;
    bool only_adds = finds_only_additions(schema_reads_newer, older, of->now) &&
                     finds_only_additions(schema_keeps_values, older, of->now) &&
                     (!is_by_position || finds_only_additions(schema_takes, older, of->now));
    return only_adds ? GUARD_EXTENDS_SCHEMA : GUARD_BREAKS_SCHEMA;
}

void change_name_readers(const struct change *of)
{
    struct plan *p = of->p;
    struct slice topic = of->at.contract->name;
    size_t named_n = 0;
    if (!plan_has_violation_since(p, of->at.first_violation, GUARD_EXTENDS_SCHEMA) ||
        !plan_shows_topic(p, topic))
        return;
    struct protected_readers readers = readers_protected(p, topic);
    for (size_t i = 0; i < readers.n; i++)
        if (plan_lists(p, GUARD_EXTENDS_SCHEMA, topic, &named_n, READERS_NAMED_MAX))
            plan_violation(p, of->at.index, GUARD_EXTENDS_SCHEMA, pointer_of(of),
                           "first upgrade the reader %s",
                           readers_label(p, readers.item[i].service));
}
