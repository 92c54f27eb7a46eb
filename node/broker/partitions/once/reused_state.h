/* The records with reused IDs that this node has recently put into quarantines, so that a sender's
 * retries add no further copies. A forgotten record is only kept twice. */
#ifndef BROKER_PARTITIONS_ONCE_REUSED_STATE_H
#define BROKER_PARTITIONS_ONCE_REUSED_STATE_H

#include <stdbool.h>
#include <stdint.h>

enum { REUSED_RECENT_SETS = 512, REUSED_RECENT_WAYS = 8, REUSED_RECENT_MS = 3600000 };

/* All zero is empty. */
struct reused_recent {
    struct reused_recent_entry {
        uint64_t hash;
        int64_t until_ms;
    } entry[REUSED_RECENT_SETS][REUSED_RECENT_WAYS];
};

static inline bool reused_recent_has(const struct reused_recent *r, uint64_t hash, int64_t now_ms)
{
    const struct reused_recent_entry *set = r->entry[hash % REUSED_RECENT_SETS];
    for (int i = 0; i < REUSED_RECENT_WAYS; i++)
        if (set[i].hash == hash && now_ms < set[i].until_ms)
            return true;
    return false;
}

/* Replaces the entry of its set that expires first. */
static inline void reused_recent_add(struct reused_recent *r, uint64_t hash, int64_t until_ms)
{
    struct reused_recent_entry *set = r->entry[hash % REUSED_RECENT_SETS], *oldest = set;
    for (int i = 1; i < REUSED_RECENT_WAYS; i++)
        if (set[i].until_ms < oldest->until_ms)
            oldest = &set[i];
    *oldest = (struct reused_recent_entry){hash, until_ms};
}

#endif
