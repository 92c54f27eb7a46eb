/* The insides of a round of compaction, shared by the clean*.c files. */
#ifndef LOG_CLEAN_ROUND_H
#define LOG_CLEAN_ROUND_H

#include "log/clean.h"
#include "log/internal.h"
#include "wire/batch.h"

/* ---- clean_keys.c: the newest offset of each key ---- */

struct clean_key {
    uint64_t hash;
    uint32_t more;   /* of the hash: 96 bits in all */
    uint32_t offset; /* behind clean_keys.from, plus 1; 0: the slot is free */
};

struct clean_keys {
    struct clean_key *slot; /* owned */
    uint64_t slots, n, most;
    int64_t from;
    uint64_t seed[2];
};

/* For keys at the offsets [from, end), as far as the memory goes. */
void clean_keys_init(struct clean_keys *k, int64_t from, int64_t end, const struct clean_means *m);

/* A key as the map knows it, and where the search for it begins. */
struct clean_hashed {
    uint64_t hash;
    uint32_t more, at;
};
/* Also sends for that slot: who hashes several keys before using them waits for memory once. */
struct clean_hashed clean_keys_hash(const struct clean_keys *k, struct slice key);
bool clean_keys_put(struct clean_keys *k, struct clean_hashed key,
                    int64_t offset);                                         /* false: full */
int64_t clean_keys_get(const struct clean_keys *k, struct clean_hashed key); /* -1: none */

/* ---- the round ---- */

/* A closed segment as it was at the beginning. */
struct clean_input {
    int64_t base, end;
    uint32_t generation, size, hole;
    int64_t hole_offset, created_ms, appended_ms, horizon_ms;
    bool spared;
};

struct clean_aborted {
    int64_t producer_id, first, last;
};

struct clean_producer {
    int64_t id;
    int64_t from; /* its batches from here on keep their headers, and its markers stay */
    /* All that is remembered of it lies above the round, and a truncation may take it: then its
     * last batch within the round tells its sequence. */
    bool seeks;
};

/* The file that is being made of the inputs [first, clean_round.at]. */
struct clean_output {
    size_t first;
    bool trial;   /* nothing is written: most of an old segment may need no change */
    bool changed; /* it is not its one input */
    bool exists;  /* the file */
    uint32_t generation;
    struct bytes tail; /* not written yet; the last batch always is, since it may grow */
    uint64_t written;
    size_t last_at; /* in the tail */
    bool may_grow, has_grown;
    struct log_index *index; /* owned */
    int64_t max_timestamp, max_offset;
    int64_t horizon_ms; /* the first at which a tombstone or marker of it may go; 0: it has none */
    int64_t purged;     /* behind the last one that went */
    uint64_t removed_records, purged_records;
};

enum clean_phase {
    PHASE_NEW,
    PHASE_KEYS,
    PHASE_COPY,
    PHASE_MADE, /* the output is synced, and waits for the store */
    PHASE_END,  /* the next step gives back what is held */
    PHASE_OVER,
};

struct clean_round {
    enum clean_phase phase;
    enum clean_state outcome;
    int code; /* of the last step */
    struct err err;

    struct plog_id id;
    uint32_t plog_no, plog_generation, plog_repairs;
    struct clean_means means;
    int64_t time_ms, horizon_ms; /* now; for the tombstones that it meets first */
    int64_t start;               /* of the log, as of the last step */
    int64_t from, keys_end;      /* of the records whose keys count */
    int64_t purge_below;
    uint64_t segment_bytes, batch_bytes; /* the most of an output, and of a batch in it */
    int64_t span_ms;                     /* the most between the appends of one output */
    uint32_t index_interval;
    uint32_t next_generation; /* one for each input is its own */

    struct log_epoch *epoch; /* owned: those of the log, for the check of each batch */
    uint32_t epochs_n;
    struct clean_input *input; /* owned */
    size_t inputs_n, at;
    struct clean_aborted *aborted; /* owned; sorted by the first step */
    size_t aborted_n, aborted_cap;
    struct clean_producer *producer; /* likewise */
    size_t producers_n, producers_cap;
    struct clean_keys keys;

    char path[DISK_PATH_MAX];
    uint8_t hole_batch[LOG_BATCH_HEADER_BYTES];
    struct log_reader reader; /* of input `at`, if `reads` */
    bool reads;
    struct clean_output out;
    struct clean_counts counts; /* since the store last looked */

    /* Of one batch. */
    struct wire_codec_scratch *codec;
    struct bytes records, stays, made;
};

/* ---- clean_batch.c: what becomes of one batch ---- */

void clean_lists_sort(struct clean_round *r);
/* Takes its keys into the map. Where that is full, keys_end comes down. */
int clean_batch_keys(struct clean_round *r, const struct wire_batch *b);

struct clean_left {
    struct slice bytes; /* the batch itself, or r->made; none: only its offsets are left */
    bool may_grow;      /* nobody needs to know where it ended */
};
int clean_batch_left(struct clean_round *r, const struct wire_batch *b, struct clean_left *out);

/* ---- clean_step.c ---- */
/* Goes on behind the output that was made, or with `at` after one that is dropped. */
void clean_output_end(struct clean_round *r, size_t at);

#endif
