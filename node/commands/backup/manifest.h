/* The manifest: a JSON document that lists the contents of a backup, with the digest of every
 * other file. docs/how-to/backup.md describes it for users. */
#ifndef BACKUP_MANIFEST_H
#define BACKUP_MANIFEST_H

#include "base/arena.h"
#include "base/map.h"
#include "catalogue/features.h"
#include "commands/backup/location/location.h"
#include "log/arrivals.h"
#include "tier/correction.h"

enum {
    MANIFEST_FORMAT = 1,
    MANIFEST_MAX_BYTES = 256 << 20,
    MANIFEST_HISTORIES_MAX = 16, /* of one partition */
    MANIFEST_NEVER = -1,
    MANIFEST_SEARCH_MAX_BYTES = 64 << 10, /* for correction_search */
    FILE_NAME_BYTES = 512,
    DIGEST_TEXT_BYTES = LOCATION_DIGEST_BYTES,
};
#define MANIFEST_DONE   "manifest.json"   /* of the last finished backup */
#define MANIFEST_TOPICS "topics/"         /* the directory of all files with records */
#define MANIFEST_WORK   "unfinished.json" /* of a running or interrupted backup */

/* A file in the backup. An empty name means that there is none. */
struct manifest_file {
    char name[FILE_NAME_BYTES];
    uint64_t size_bytes;
    char sha256[DIGEST_TEXT_BYTES];
    /* Files of batches have no correction code, and neither have those of releases before 0.8.0. */
    bool has_code;
    uint8_t code[CORRECTION_CODE_BYTES];
    int64_t checked_ms; /* when a run last read it; 0: none has since the one that wrote it */
    bool is_damaged;    /* as that run found it */
};

/* A file with complete record batches of one partition, in Kafka's wire format, for the offsets
 * [first, end); or with the audit log entries that have these numbers. */
struct manifest_chunk {
    int64_t first, end;
    int64_t oldest_ms; /* the smallest of its batches' largest timestamps; 0: unknown */
    int64_t newest_ms; /* the largest timestamp; 0: unknown */
    bool lost;         /* the offsets were damaged in the cluster; the batches are empty */
    struct manifest_file file;
};

/* Transactions that committed after the backup's cut (cut.h). Their batches are in the files, for
 * the next run, but a restore omits every batch of this producer from `first` on. */
struct manifest_withheld {
    int64_t producer_id, first;
};

/* The batch that the cluster had at the offset before `end`. */
struct manifest_tip {
    int64_t end; /* 0: unknown */
    int32_t epoch;
    uint32_t crc;
};

/* One history of a partition. See kept.h for `cut` and `next`. */
struct manifest_partition {
    int64_t start, end; /* of the log; the first batch may begin before start */
    struct manifest_chunk *chunk;
    size_t chunks_n, chunks_cap;
    struct manifest_withheld *withheld;
    size_t withheld_n, withheld_cap;
    struct manifest_tip tip;
    struct arrivals arrivals; /* owned; also of the offsets in `cut` */
    const char *history;      /* as history_chain_write gives it; NULL: unknown */
    int64_t cut_before;       /* the highest offset that writ topic cut was given */
    int64_t cut_ms;           /* when that was; 0: unknown */
    int64_t replaced_ms;      /* when a run began `next`; 0: unknown */
    /* The topic was restored, and no run has saved this partition from the log's start since. */
    bool restored;
    /* Owned, or NULL: the files with records that a cut removed. They may overlap or leave gaps. */
    struct manifest_partition *cut;
    struct manifest_partition *next; /* owned, or NULL: the history that replaced this one */
    struct manifest_file groups;     /* the offsets of the groups when it was replaced */
    bool was_replaced;               /* not stored: a restore has dropped `next` */
    /* Owned, or NULL; not stored: all files from which a restore has joined `chunk`, with their own
     * offsets. One may have what is damaged in another. */
    struct manifest_partition *sources;
};

#define MANIFEST_COMPACTION "writ.compaction" /* without it `compact` keeps every value */

struct manifest_setting {
    const char *name, *value;
};

struct manifest_topic {
    const char *name;
    const char *id; /* distinguishes a recreated topic of the same name */
    bool governed;  /* has a contract */
    int32_t replicas;
    const struct manifest_setting *setting;
    size_t settings_n;
    struct manifest_partition *partition;
    size_t partitions_n;
    /* The topic was deleted in the cluster, or replaced by another one of the same name. */
    bool deleted;
    struct manifest_file definition; /* of a deleted topic: its part of the last catalogue */
    int64_t deleted_ms; /* when somebody deleted it; 0: unknown, or it went in another way */
    int64_t expires_ms; /* of a deleted topic, or MANIFEST_NEVER; 0: not determined */
    /* NULL unless this is an earlier topic. Then the ID of its owner (earlier.c), or "". */
    const char *owner_id;
    /* Not stored in the manifest: */
    bool seen;      /* this run saves it */
    bool restored;  /* this run has found that it was restored from its latest history */
    bool forgotten; /* manifest_sweep removes it */
};

/* The audit log of another site. */
struct manifest_site {
    const char *name;
    struct manifest_partition audit;
};

struct manifest {
    const char *id; /* the same for all runs of this backup */
    const char *cluster_id;
    /* The data directory, if one was read instead of a running cluster; otherwise NULL or "". */
    const char *source;
    /* The IDs of the run that wrote this manifest and of the finished run that it started from.
     * NULL or "" if there is none, or if release 0.2.0 wrote the manifest. */
    const char *run, *base;
    /* The level of the latest release that has a fallback here, perhaps an incomplete one, or a
     * lower level if that is before VIEW_LEVEL_LIVE. VIEW_LEVEL_FIRST: there is none. */
    enum view_level newest_fallback;
    bool forgets_cuts;             /* --cut-records forget */
    bool was_corrected;            /* not stored: manifest_read has corrected its text */
    bool is_selective;             /* the last run may have left out topics, by --topic */
    int64_t began_ms, finished_ms; /* of the last run; 0: it has not ended */
    struct manifest_file catalogue, groups, secrets;
    struct manifest_partition audit;
    struct manifest_site *site;
    size_t sites_n, sites_cap;
    struct manifest_topic *topic;
    size_t topics_n, topics_cap;
    struct manifest_topic *earlier; /* see earlier.c; oldest first */
    size_t earlier_n, earlier_cap;
    const char **garbage; /* files that the next finished manifest does not need any more */
    size_t garbage_n, garbage_cap;
    const char **missing; /* what the last run could not save, a sentence each */
    size_t missing_n, missing_cap;
    const char **erased; /* the keys, in hexadecimal, of erasures that no file has records of */
    size_t erased_n, erased_cap;
    struct map by_name; /* topic name -> its index + 1; see manifest_topic */
    size_t indexed_n;
    struct arena arena; /* owns all strings */
};

static inline void manifest_note_fallback(struct manifest *m, enum view_level level)
{
    m->newest_fallback = level > m->newest_fallback ? level : m->newest_fallback;
}

void manifest_init(struct manifest *m);
void manifest_free(struct manifest *m);
/* Corrects one damaged byte (manifest_seal.h). Fails with ERR_NOT_FOUND, ERR_CORRUPT, or
 * ERR_UNSUPPORTED if a later release wrote it. */
int manifest_read(struct location *p, const char *name, struct manifest *m, struct err *err);
int manifest_write(struct location *p, const char *name, const struct manifest *m, struct err *err);
/* Removes MANIFEST_WORK, or leaves a marker there, which manifest_read takes for no file. It stops
 * writ backup of the releases that would not erase from a fallback, or would lose earlier topics.
 */
int manifest_end_work(struct location *p, const struct manifest *m, struct err *err);

struct manifest_topic *manifest_topic(struct manifest *m, const char *name); /* or NULL */
/* Also finds an earlier topic. */
struct manifest_topic *manifest_topic_by_id(struct manifest *m, const char *name, const char *id);
/* These count the topics and then the earlier topics. */
size_t manifest_all_topics_n(const struct manifest *m);
struct manifest_topic *manifest_topic_at(const struct manifest *m, size_t i);
struct manifest_topic *manifest_add_topic(struct manifest *m);
struct manifest_topic *manifest_add_earlier(struct manifest *m);
struct manifest_site *manifest_site(struct manifest *m, const char *name); /* adds a missing one */
struct manifest_chunk *manifest_add_chunk(struct manifest_partition *p);
void manifest_throw(struct manifest *m, const char *file);
/* Empties the partition, with its cut and later histories, and marks their files as garbage. */
void manifest_clear_partition(struct manifest *m, struct manifest_partition *p);
/* The same for a partition's `cut` or `next`, which becomes NULL or is so already. */
void manifest_drop_part(struct manifest *m, struct manifest_partition **part);
/* Removes the forgotten topics, with their files. Pointers to topics become invalid. */
void manifest_sweep(struct manifest *m);
/* Takes the files that the manifest names off the list of garbage. */
void manifest_spare_used(struct manifest *m);
void manifest_add_missing(struct manifest *m, const char *sentence);
void manifest_add_erased(struct manifest *m, const char *key);
/* Calls `visit` once for every file; chunk is NULL unless the file holds record batches. */
typedef void manifest_visit(void *arg, const struct manifest_file *f,
                            const struct manifest_chunk *chunk);
void manifest_each_file(const struct manifest *m, manifest_visit *visit, void *arg);
/* Histories and cuts can share a file. This calls `edit` for each of their entries. */
typedef void manifest_edit(void *arg, struct manifest_file *f);
void manifest_edit_files(struct manifest *m, manifest_edit *edit, void *arg);
bool manifest_file_has_batches(const struct manifest_file *f);
void manifest_digest(struct slice data, char out[DIGEST_TEXT_BYTES]);

/* Writes a file, and describes it in *f, which has its name. */
int manifest_put(struct location *p, struct manifest_file *f, struct slice data, struct err *err);
/* Writes a file of batches for the offsets of *c, and sets c->file. The digest is part of the name,
 * so that no file is ever replaced by other content. */
int manifest_put_chunk(struct location *p, const struct manifest_topic *t, int32_t partition,
                       struct manifest_chunk *c, struct slice batches, struct err *err);
/* Writes a metadata file, such as the catalogue. The name is derived from the content, so the
 * file that the last manifest refers to is not overwritten. */
int manifest_put_own(struct location *p, struct manifest *m, struct manifest_file *f,
                     const char *what, struct slice text, struct err *err);
/* Appends a file to *out. Returns ERR_CORRUPT if it is missing or its digest does not match. In a
 * file without batches, one damaged byte is corrected, or one bit if it is small and has no code.
 */
int manifest_get(struct location *p, const struct manifest_file *f, struct bytes *out,
                 struct err *err);
/* The same, and sets *was_corrected to whether the stored file differs from what is returned. */
int manifest_examine(struct location *p, const struct manifest_file *f, struct bytes *out,
                     bool *was_corrected, struct err *err);

#define SURPLUS_SOURCE "surplus of a site" /* how the source of such a manifest begins */
static inline bool manifest_is_surplus(const struct manifest *m)
{
    return slice_starts(slice_str(m->source), SLICE_LIT(SURPLUS_SOURCE));
}

#endif
