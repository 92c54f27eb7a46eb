/* What a new version of a schema means for consumers, beyond the values that are valid. */
#ifndef SCHEMA_MEANING_H
#define SCHEMA_MEANING_H

#include "avro/meaning.h"
#include "schema/schema.h"

/* Can a consumer that has `older` read what is written under `newer`? This is schema_reads, except
 * that the consumer expects new values in an x-extensible-enum. */
bool schema_reads_newer(const struct schema *older, const struct schema *newer,
                        struct schema_conflicts *found);

/* Does `reader` get the same from a value as `writer` does? It does not if a field that values may
 * omit has another default, or if a field seems to be renamed (base/renames.h) so that its value is
 * lost. Only in Avro does the direction matter: it has aliases, and unless found->forward is set, a
 * symbol that is read as its enum's default counts too. For the defaults of Protobuf, see
 * schema_reads. */
bool schema_keeps_meaning(const struct schema *reader, const struct schema *writer,
                          struct schema_conflicts *found);

/* Does an Avro enum get another default? */
bool schema_changes_enum_default(const struct schema *newer, const struct schema *previous);
/* Does `newer` read the removed Avro symbols of `older` as the default that `previous` does? */
bool schema_keeps_removed_symbols(const struct schema *newer, const struct schema *previous,
                                  const struct schema *older, struct schema_conflicts *found);

/* Is it a conflict of schema_keeps_meaning? */
static inline bool schema_conflict_is_of_meaning(const struct schema_conflict *c)
{
    return strcmp(c->rule, SCHEMA_RULE_DEFAULT) == 0 || strcmp(c->rule, SCHEMA_RULE_RENAMED) == 0 ||
           strcmp(c->rule, AVRO_RULE_SYMBOL) == 0;
}

#endif
