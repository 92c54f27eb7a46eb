/* The `once` IDs of records that compaction has removed stay in their batch until they expire, so
 * they reach every replica, backup and standby that the batch does.
 *
 * The list has the hash of the contract's ID definition (8 bytes), and for each ID in offset order
 * its offset delta (4), its hash (12) and the record's digest (8). The batch is compressed with
 * gzip, and the list is in the extra field of the gzip header (RFC 1952), which every decompressor
 * skips. The subfield "WI" has the list's size (4) and its beginning. The rest of a long list is in
 * the same subfield of empty members at the end.
 *
 * A list counts only in a batch that lacks some of its records, which no client can send. */
#ifndef WIRE_REMOVED_IDS_H
#define WIRE_REMOVED_IDS_H

#include "wire/batch.h"

enum {
    WIRE_REMOVED_RULE_BYTES = 8,
    WIRE_REMOVED_HASH_BYTES = 12,
    WIRE_REMOVED_ID_BYTES = 4 + WIRE_REMOVED_HASH_BYTES + 8,
};

/* Has the batch something that looks like a list, even one that does not count? */
bool wire_removed_ids_are_claimed(const struct wire_batch *b);
size_t wire_removed_ids_count(const struct wire_batch *b);
/* Replaces the contents of *list with the batch's list. Returns false if it has none. */
bool wire_removed_ids_get(const struct wire_batch *b, struct bytes *list);
/* Adds a list of at least one ID to the batch at the end of *out, which begins at `start`. That
 * batch has no records, or has been compressed by wire_compress with gzip. */
void wire_removed_ids_attach(struct bytes *out, size_t start, struct slice list);

#endif
