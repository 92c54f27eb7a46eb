/* The state of the ring of journal files (journal.c), and of its wipe (wipe.c). */
#ifndef LOG_JOURNAL_STATE_H
#define LOG_JOURNAL_STATE_H

#include "log/limits.h"

#include <stdbool.h>
#include <stdint.h>

enum log_slot_state {
    SLOT_ABSENT,
    SLOT_PREPARING,
    SLOT_FREE, /* exists and may be taken */
    SLOT_USED, /* holds groups that a recovery may need */
};

struct log_slot {
    enum log_slot_state state;
    uint64_t seq, start_lsn, end_lsn; /* of a used one; end_lsn moves while it is the current one */
    uint64_t capacity;
    bool stored;         /* may hold STORED records */
    bool cleaned;        /* ... and CLEANED ones */
    uint64_t used_bytes; /* the rest of the file is zero */
    bool tainted;        /* a wipe must zero it before it is used again */
};

struct log_journal {
    uint64_t store_id;
    struct log_slot slot[LOG_SLOTS_MAX];
    uint32_t slots_max; /* allowed by the configuration */
    int current;        /* slot, -1: the next group begins a file */
    uint64_t next_seq;
    uint64_t salt;
    uint64_t position; /* in the current file */
    uint64_t lsn;      /* of the next group */
    uint64_t synced_lsn;
    uint64_t replay_lsn; /* of the newest durable checkpoint */
    bool file_wanted;    /* a group waits for a file */
    bool stored;         /* files that begin may hold STORED records */
    bool cleaned;        /* ... and CLEANED ones */
    bool cleaned_waits;  /* there is one: no other file takes groups any more */
    uint64_t random;     /* state of the generator of salts */
    /* preparation of a slot */
    int prepare_slot; /* -1: none */
    uint64_t prepare_at;
    enum { PREPARE_ALLOCATE, PREPARE_ZERO, PREPARE_SYNC, PREPARE_DIR } prepare_step;
    int64_t prepare_again_ms;
    bool prepare_existed;
    bool prepare_wipes;  /* only its used bytes are zeroed, and its size stays */
    uint64_t synced_seq; /* of the file that holds the last synced group */
};

struct log_wipe {
    enum { WIPE_NONE, WIPE_DRAINS, WIPE_CLEARS } step;
    uint64_t entry_serial; /* WIPE_DRAINS: entries up to this one must be packed first */
    uint64_t snapshot;     /* a checkpoint of this or a later snapshot must be durable */
    uint32_t generation;   /* files that compaction begins from here on have no erased record */
    /* What the rest of the store must do now. */
    bool wants_file, wants_checkpoint;
    bool leaves_file; /* the next group begins a file, even if it is empty */

    int64_t sequence; /* store_wiped */
    bool is_unsaved;  /* no snapshot has `sequence` yet */
};

#endif
