/* One compacted partition over the simulated disk, beside all that was ever written to it. */
#ifndef CLEAN_MODEL_H
#define CLEAN_MODEL_H

#include "log_fixture.h"

#include "log/clean.h"

enum { MODEL_OFFSETS = 8192, MODEL_KEYS = 4096, MODEL_PRODUCERS = 3, NO_KEY = -1 };

struct model_record {
    enum { MODEL_VALUE, MODEL_TOMBSTONE, MODEL_COMMIT, MODEL_ABORT } kind;
    int key;
    int producer; /* -1: none */
    bool transactional, ends_batch;
    int32_t sequence, epoch;
    int64_t time_ms;
    uint32_t value;
    bool there; /* as model_check has found it */
};

struct model {
    struct fixture fx;
    struct plog *p;
    struct model_record record[MODEL_OFFSETS];
    int64_t end, watermark; /* the highest that was ever set: nothing above it may be touched */
    int32_t epoch;
    uint32_t values;
    size_t value_bytes;
    struct plog_settings settings;
    struct clean_rules rules;
    struct clean_means means;
    struct clean_round *round; /* owned */
    struct clean_counts counts;
    enum clean_state last;
    struct err err;
    char why[200]; /* of model_check */
    int64_t records_there, batches_there;
};

struct model *model_new(uint64_t seed);
void model_free(struct model *m);
/* After the disk's crash. False, with `why`: it does not open, or has lost what was stable. */
bool model_reopen(struct model *m, int64_t stable);

struct model_batch {
    const int *key; /* ~key: a tombstone, but for NO_KEY */
    int n, codec;
    int producer; /* from 1; 0: none */
    bool transactional;
};
void model_append(struct model *m, struct model_batch b);
void model_marker(struct model *m, int producer, bool commit);
int64_t model_open_since(const struct model *m, int producer); /* -1: no transaction */
void model_replicated(struct model *m); /* the high watermark rises to what is stable */
void model_truncate(struct model *m, int64_t offset);

bool model_begin(struct model *m); /* false: no round is due */
void model_step(struct model *m);
/* Closes the active segment and plays rounds while one is due; returns their number. */
int model_compact(struct model *m);

/* Is all there that must be, as it was written, and nothing that misleads? */
bool model_check(struct model *m);
int model_files(struct model *m); /* segments' files on the disk */

#endif
