/* What the commands for migrations and resyncs share. */
#ifndef COMMANDS_MIGRATE_INTERNAL_H
#define COMMANDS_MIGRATE_INTERNAL_H

#include "attachments/format.h"
#include "cli/tool.h"
#include "commands/migrate/registry_source.h"
#include "wire/batch.h"

/* ---- surplus_objects.c: Selects the uploads that a surplus must have whole. An attachment is
 * spread over a record, an index entry and chunks, and a failover cuts each of their partitions at
 * a different moment. */
struct surplus_objects *surplus_objects_new(void);
void surplus_objects_free(struct surplus_objects *o); /* NULL is ignored */

/* Pass the batches in this order. First, those of the surplus of ordinary topics. */
void surplus_objects_note_records(struct surplus_objects *o, const struct wire_batch *b);
/* Then, for each object store, those of its surplus, in all partitions. */
void surplus_objects_note_parts(struct surplus_objects *o, const struct wire_batch *b);
/* Last, those of its whole index. Returns whether an upload was selected. */
bool surplus_objects_select(struct surplus_objects *o, const struct wire_batch *b);

/* Does this batch of a store have an entry or a chunk of a selected upload? */
bool surplus_objects_need(struct surplus_objects *o, const struct wire_batch *b);

#endif
