/* What a backup holds: one JSON document with the digest of every other file. docs/how-to/backup.md
 * shows it to people. */
#ifndef BACKUP_MANIFEST_H
#define BACKUP_MANIFEST_H

#include "backup/location.h"
#include "base/arena.h"
#include "base/map.h"

enum {
    MANIFEST_FORMAT = 1,
    MANIFEST_MAX_BYTES = 256 << 20,
    FILE_NAME_BYTES = 512,
    DIGEST_TEXT_BYTES = 65,
};
#define MANIFEST_DONE "manifest.json"   /* of the last backup that was finished */
#define MANIFEST_WORK "unfinished.json" /* of the one under way, or interrupted */

/* A file of its own. name "": there is none. */
struct manifest_file {
    char name[FILE_NAME_BYTES];
    uint64_t size_bytes;
    char sha256[DIGEST_TEXT_BYTES];
};

/* Whole record batches of one partition, as Kafka's protocol has them, from the offset `first` up
 * to `end`; or entries of the audit log by their numbers. */
struct manifest_chunk {
    int64_t first, end;
    int64_t oldest_ms; /* the smallest of its batches' largest timestamps; 0: unknown */
    struct manifest_file file;
};

/* Transactions that committed after the backup's cut (cut.h). Their batches are in the files, for
 * the next run, but a restore omits every batch of this producer from `first` on. */
struct manifest_withheld {
    int64_t producer_id, first;
};

struct manifest_partition {
    int64_t start, end; /* the log's; its first batch may begin before the start */
    struct manifest_chunk *chunk;
    size_t chunks_n, chunks_cap;
    struct manifest_withheld *withheld;
    size_t withheld_n, withheld_cap;
};

#define MANIFEST_COMPACTION "writ.compaction" /* without it `compact` keeps every value */

struct manifest_setting {
    const char *name, *value;
};

struct manifest_topic {
    const char *name;
    const char *id; /* a topic that was made anew under the same name is another one */
    bool governed;  /* has a contract; else: */
    int32_t replicas;
    const struct manifest_setting *setting;
    size_t settings_n;
    struct manifest_partition *partition;
    size_t partitions_n;
    /* The topic was deleted in the cluster, or replaced by another one of the same name. */
    bool deleted;
    struct manifest_file definition; /* of a deleted topic: its part of the last catalogue */
    /* Not written: */
    bool seen;      /* this run saves it */
    bool forgotten; /* manifest_sweep removes it */
};

struct manifest {
    const char *id; /* of this backup, for all its runs */
    const char *cluster_id;
    /* The data directory that was read without its cluster. NULL or "": the cluster was read. */
    const char *source;
    /* Of the run that wrote this manifest, and of the finished one that it started from. NULL or
     * "": none, or written by release 0.2.0. */
    const char *run, *base;
    int64_t began_ms, finished_ms; /* of the last run; 0: it has not ended */
    struct manifest_file catalogue, groups, secrets;
    struct manifest_partition audit;
    struct manifest_topic *topic;
    size_t topics_n, topics_cap;
    const char **garbage; /* files that the next finished manifest does not need any more */
    size_t garbage_n, garbage_cap;
    const char **missing; /* what the last run could not save, a sentence each */
    size_t missing_n, missing_cap;
    struct map by_name; /* topic name -> its index + 1; see manifest_topic */
    size_t indexed_n;
    struct arena arena; /* owns every text */
};

void manifest_init(struct manifest *m);
void manifest_free(struct manifest *m);
/* ERR_NOT_FOUND; ERR_CORRUPT; ERR_UNSUPPORTED: of a later release. */
int manifest_read(struct place *p, const char *name, struct manifest *m, struct err *err);
int manifest_write(struct place *p, const char *name, const struct manifest *m, struct err *err);

struct manifest_topic *manifest_topic(struct manifest *m, const char *name); /* or NULL */
struct manifest_topic *manifest_add_topic(struct manifest *m);
struct manifest_chunk *manifest_add_chunk(struct manifest_partition *p);
void manifest_throw(struct manifest *m, const char *file);
/* Empties the topic and marks its files as garbage. */
void manifest_clear_topic(struct manifest *m, struct manifest_topic *t);
/* Removes the forgotten topics, with their files. Pointers to topics become invalid. */
void manifest_sweep(struct manifest *m);
/* Takes the files that the manifest names off the list of garbage. */
void manifest_spare_used(struct manifest *m);
void manifest_add_missing(struct manifest *m, const char *sentence);
/* Calls `visit` for every file; chunk is NULL unless the file holds record batches. */
typedef void manifest_visit(void *arg, const struct manifest_file *f,
                            const struct manifest_chunk *chunk);
void manifest_each_file(const struct manifest *m, manifest_visit *visit, void *arg);
void manifest_digest(struct slice data, char out[DIGEST_TEXT_BYTES]);

/* Writes a file, and what is to be known of it. */
int manifest_put(struct place *p, struct manifest_file *f, struct slice data, struct err *err);
/* A file of the manifest's own, such as the catalogue: under a name of its content, beside the one
 * that the last manifest has. */
int manifest_put_own(struct place *p, struct manifest *m, struct manifest_file *f, const char *what,
                     struct slice text, struct err *err);
/* Reads one and compares its digest: ERR_CORRUPT. Appends to *out. */
int manifest_get(struct place *p, const struct manifest_file *f, struct bytes *out,
                 struct err *err);

#endif
