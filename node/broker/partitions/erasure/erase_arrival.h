/* Keeps erased records from returning in batches that are copied into a log.
 *
 * Such records are removed on arrival, except in a compacted topic. There a record must first
 * supersede the older ones of its key, which may be in this log or still arriving. The replica
 * therefore takes back its progress, and erases again. */
#ifndef BROKER_PARTITIONS_ERASE_ARRIVAL_H
#define BROKER_PARTITIONS_ERASE_ARRIVAL_H

#include "broker/partitions/partition.h"
#include "log/repair.h"

/* For a checked batch of a leader or the primary site. Sets *own to a new buffer with the batch to
 * store in its place, or to NULL. ERR_UNAVAILABLE: it cannot be stored yet. */
int erase_from_replicated(struct broker *b, struct partition *p, const struct wire_batch *batch,
                          struct buf **own, struct err *err);
/* The same for a batch of a link or a restore, which is given this leader's epoch. */
struct buf *erase_from_imported(const struct broker *b, struct partition *p,
                                const struct wire_batch *batch);
/* The room that such batches need. It can be more than their size, after recompression. */
size_t erase_imported_bytes(const struct broker *b, struct partition *p, struct slice batches);

/* Before a repair of the offsets [from, end) is planned. Returns a reference to the view that the
 * repair needs until it is freed, or NULL. */
const struct view *erase_guard_repair(const struct broker *b, const struct partition *p,
                                      struct repair *repair, struct repair_plan *plan, int64_t from,
                                      int64_t end);
void erase_repaired(struct broker *b, struct partition *p); /* copies are now in the log */

#endif
