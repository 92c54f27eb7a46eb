/* A set of entries, found by the hash of an ID, that may be far larger than memory. It consists of
 * sorted runs, of which all but the smallest are temporary files. New entries arrive in batches,
 * and runs of similar size are merged, so each run covers one period of time. */
#ifndef REPLIES_TABLE_H
#define REPLIES_TABLE_H

#include "events/loop/scratch.h"

enum { ID_ENTRY_TAG_MAX = (1 << 13) - 1 };

/* One ID of one record. */
struct id_entry {
    uint64_t hash;
    int64_t time_ms; /* the record was readable by then; 0: the entry has been removed */
    int64_t offset;
    uint32_t slack_ms; /* it may have been readable so much earlier */
    uint16_t partition;
    /* A copy: which topic. A request: which of its IDs, and ID_ENTRY_TAG_MAX for all later ones. */
    uint16_t tag : 13;
    uint16_t is_doubtful : 1;  /* it or its reply may not have been read */
    uint16_t was_held : 1;     /* a bookmark has listed it as unanswered */
    uint16_t was_measured : 1; /* an earlier reader may have counted its reply in the metrics */
};

struct id_entries {
    struct id_entry *item; /* owned */
    size_t n, cap;
};

void id_entries_add(struct id_entries *e, struct id_entry entry);
struct id_entry *id_entries_extend(struct id_entries *e, size_t n); /* returns the n new ones */
void id_entries_sort(struct id_entries *e); /* by hash; it drops removed entries */
void id_entries_free(struct id_entries *e); /* leaves it empty */

struct id_run;

/* Set the first three members and zero the rest. After a failure, it can only be freed. */
struct entry_table {
    const struct scratch_io *io;
    const struct gateway *gateway; /* for `io` */
    bool keeps_only_newest;        /* merges drop the other entries of a hash */
    int64_t expired_ms;            /* entries with an earlier time may be dropped */
    struct id_run *run;            /* oldest first */
    size_t runs_n, runs_cap;
};

struct id_visitor {
    /* It may change the entry, except for its hash, and then returns true. The only change of its
     * time is to 0. `key` is the first key with the entry's hash; without keys, NULL. */
    bool (*visit)(void *arg, struct id_entry *e, struct id_entry *key);
    /* May be NULL. Asked before each run, with the range of its times. */
    bool (*wants)(void *arg, int64_t first_ms, int64_t last_ms);
    void *arg;
};

int entry_table_add(struct entry_table *t, const struct id_entries *sorted, struct err *err);
/* Visits the entries that have the hash of one of the sorted keys, or all if `keys` is NULL. */
int entry_table_visit(struct entry_table *t, const struct id_entries *keys,
                      const struct id_visitor *v, struct err *err);
uint64_t entry_table_count(const struct entry_table *t);
void entry_table_free(struct entry_table *t);

#endif
