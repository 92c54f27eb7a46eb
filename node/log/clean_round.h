/* Internal state of a compaction round, shared by the clean*.c files. */
#ifndef LOG_CLEAN_ROUND_H
#define LOG_CLEAN_ROUND_H

#include "log/clean.h"
#include "log/internal.h"
#include "wire/batch.h"

/* ---- clean_keys.c: the newest offset of each key ---- */

struct clean_key {
    uint64_t hash;
    uint32_t more;   /* more hash bits, for 96 in total */
    uint32_t offset; /* relative to clean_keys.from, plus 1; 0: free slot */
};

struct clean_keys {
    struct clean_key *slot; /* owned */
    uint64_t slots, n, most;
    int64_t from;
    uint64_t seed[2];
};

/* Sizes the map for the keys at offsets [from, end), within the memory limit. */
void clean_keys_init(struct clean_keys *k, int64_t from, int64_t end, const struct clean_means *m);

/* A key's hash and the slot where probing starts. */
struct clean_hashed {
    uint64_t hash;
    uint32_t more, at;
};
/* Also prefetches the slot, so that hashing several keys before use overlaps the cache misses. */
struct clean_hashed clean_keys_hash(const struct clean_keys *k, struct slice key);
bool clean_keys_put(struct clean_keys *k, struct clean_hashed key,
                    int64_t offset);                                         /* false: full */
int64_t clean_keys_get(const struct clean_keys *k, struct clean_hashed key); /* -1: none */

/* ---- the round ---- */

/* Snapshot of a closed segment at the start of the round. */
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
    int64_t from; /* from here on, its batch headers and markers are kept */
    /* All of its remembered batches lie above the round, and a truncation may remove them. Its
     * last batch within the round must then supply its sequence. */
    bool seeks;
};

/* The output file being built from the inputs [first, clean_round.at]. */
struct clean_output {
    size_t first;
    bool trial;   /* dry run: an old segment may need no change */
    bool changed; /* differs from its single input */
    bool exists;  /* the file has been created */
    uint32_t generation;
    struct bytes tail; /* unwritten bytes; always has the last batch, which may grow */
    uint64_t written;
    size_t last_at; /* position of the last batch in `tail` */
    bool may_grow, has_grown;
    struct log_index *index; /* owned */
    int64_t max_timestamp, max_offset;
    int64_t horizon_ms; /* earliest purge time of its tombstones, markers or IDs; 0: none */
    int64_t purged;     /* offset after the last one purged */
    uint64_t removed_records, purged_records;
    /* With lists_removed: two varints for each range of removed records, its distance from the
     * previous one and its length. The last range may still grow. */
    struct bytes removed;
    size_t length_at;                  /* of the last range's length */
    int64_t removed_from, removed_end; /* the last range */
};

enum clean_phase {
    PHASE_NEW,
    PHASE_KEYS,
    PHASE_COPY,
    PHASE_MADE, /* the output is synced and waits to be installed */
    PHASE_END,  /* the next step releases resources */
    PHASE_OVER,
};

struct clean_round {
    enum clean_phase phase;
    enum clean_state outcome;
    int code; /* result of the last step */
    struct err err;

    struct plog_id id;
    uint32_t plog_no, plog_generation, plog_repairs;
    struct clean_means means;
    int64_t time_ms, horizon_ms; /* now; horizon for newly seen tombstones */
    int64_t start;               /* log start, as of the last step */
    int64_t from, keys_end;      /* offsets whose keys go into the map */
    int64_t young_from;          /* batches from here on are copied as they are */
    int64_t purge_below;
    bool lists_removed;
    struct clean_ids ids;
    uint64_t segment_bytes, batch_bytes; /* maximum size of an output and of a batch */
    int64_t span_ms;                     /* maximum span of append times in one output */
    uint32_t index_interval;
    uint32_t next_generation; /* first of those reserved, one per input */

    struct log_epoch *epoch; /* owned: the log's epochs, to verify batches */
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
    struct clean_counts counts; /* since the last store_clean_stepped */

    /* Scratch space for one batch. */
    struct wire_codec_scratch *codec;
    struct bytes records, stays, made, removed_ids;
};

/* ---- clean_batch.c: compacting one batch ---- */

void clean_lists_sort(struct clean_round *r);
/* Adds the batch's keys to the map. Lowers keys_end if the map fills up. */
int clean_batch_keys(struct clean_round *r, const struct wire_batch *b);

struct clean_left {
    struct slice bytes; /* the original batch or r->made; empty: only offsets remain */
    bool may_grow;      /* its last offset may be extended */
};
int clean_batch_left(struct clean_round *r, const struct wire_batch *b, struct clean_left *out);

/* ---- clean_step.c ---- */
/* Ends the current output, finished or dropped, and continues with input `at`. */
void clean_output_end(struct clean_round *r, size_t at);

#endif
