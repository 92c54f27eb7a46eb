/* The comparisons of schema/meaning.h that only Avro has. */
#include "avro/meaning.h"
#include "schema/compiled.h"
#include "schema/meaning.h"

static bool is_compiled_avro(const struct schema *s)
{
    return schema_format_of(s) == SCHEMA_AVRO && schema_compiled(s);
}

bool schema_changes_enum_default(const struct schema *newer, const struct schema *previous)
{
    return is_compiled_avro(newer) && is_compiled_avro(previous) &&
           avro_changes_enum_default(schema_compiled(newer), schema_compiled(previous));
}

bool schema_keeps_removed_symbols(const struct schema *newer, const struct schema *previous,
                                  const struct schema *older, struct schema_conflicts *found)
{
    return !is_compiled_avro(newer) || !is_compiled_avro(previous) || !is_compiled_avro(older) ||
           avro_keeps_removed_symbols(schema_compiled(newer), schema_compiled(previous),
                                      schema_compiled(older), found);
}
