/* Replaces a damaged journal. The new one describes what the segment files contain; the intact
 * parts of the old one only add what the files cannot show, such as the start of each log. */
#ifndef LOG_RECONSTRUCT_H
#define LOG_RECONSTRUCT_H

#include "log/store.h"

/* Like store_open. Without `advises`, a message about damage does not say what to do, for a caller
 * that goes on to reconstruct the journal. */
int store_open_with(struct store **out, struct disk *disk, const struct store_config *config,
                    int64_t now_ms, bool advises, struct err *err);

struct reconstruction {
    const char *directory; /* exists; receives the subdirectory "journal" */
    /* Replicas that the node should have. Those without a file become empty logs. */
    const struct plog_id *expected;
    size_t expected_n;
    /* Called for the offsets [from, to) that cannot be read. `to` is -1 if it is unknown. */
    void (*lost)(void *arg, const struct plog_id *id, int64_t from, int64_t to);
    void *arg;
    uint64_t seed; /* of the new store ID */
    int64_t now_ms;
};

/* Leaves the old journal as it is. Batches that it holds and that a segment lacks are written to
 * the segment, as at any start; nothing is truncated or removed. Fails only with ERR_IO. */
int store_reconstruct(struct disk *disk, const struct reconstruction *r, struct err *err);

#endif
