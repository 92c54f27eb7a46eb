/* Copies of batches that a replica has removed, although they may have been acknowledged. Each
 * file has the end of one segment, and its name has all that is known about it. The files are not
 * in the replica's directory, because they outlive a replica that is moved away. The broker decides
 * what is saved and for how long (broker/partitions/discard.h). */
#ifndef LOG_DISCARDED_H
#define LOG_DISCARDED_H

#include "base/map.h"
#include "log/store.h"

#define DISCARDED_DIR "discarded"

enum discarded_kind {
    DISCARDED_TAIL,   /* not acknowledged, or its loss is accepted; only it is evicted */
    DISCARDED_KEEP,   /* a crash's tail, unless a disk was put back without the cluster's knowing */
    DISCARDED_REVIEW, /* more than the tail that any crash leaves */
    DISCARDED_KINDS
};

/* TOPIC_ID-PARTITION.FIRST-END-EPOCH-ERASED-NEWEST_MS-SAVED_MS[.keep|.review] */
struct discarded_name {
    struct plog_id id;
    int64_t first, end; /* the first batch may begin below `first` */
    int64_t epoch;      /* of the last batch */
    int64_t erased;     /* the sequence up to which the log had finished all erasures */
    int64_t newest_ms;  /* from which the topic's retention counts */
    int64_t saved_ms;
    enum discarded_kind kind;
};

bool discarded_name_parse(const char *text, struct discarded_name *out);
void discarded_path(const struct discarded_name *name, char out[DISK_PATH_MAX]);

enum discarded_state {
    DISCARDED_UNSAVED,
    DISCARDED_SAVING,
    DISCARDED_SAVED,
    DISCARDED_REMOVING,
    DISCARDED_REMOVED, /* remembered, so that its replica does not begin the copy again */
};

struct discarded_file {
    struct discarded_file *next, *previous, *next_queued;
    struct discarded_name name;
    struct discarded_copy *copy; /* owned; while it is being saved */
    uint64_t size_bytes;
    enum discarded_state state;
    int attempts;        /* to save it */
    int64_t retry_at_ms; /* once the attempts are used up */
    bool is_busy;        /* in the queue or in the running batch */
};

struct discarded_amount {
    int64_t files, bytes;
};

/* The replica that last had to keep records in its log, because they could not be saved. */
struct discarded_wait {
    struct plog_id id;
    int64_t from;
    uint64_t size_bytes;
    const char *why;  /* static */
    int64_t until_ms; /* it no longer waits then, unless it has tried again */
};

struct discarded_files {
    struct discarded_file *first; /* owned */
    struct map by_end;
    size_t n; /* only `n` includes the removed ones */
    uint64_t size_bytes;
    struct discarded_amount of_kind[DISCARDED_KINDS];
    bool is_unreadable; /* the directory may have further files */
    /* The rest is maintained by the broker. */
    struct discarded_file *first_queued, *last_queued;
    bool is_working;
    uint64_t saving_bytes;
    uint64_t spare_bytes;   /* free space above the watermark */
    uint64_t reserve_bytes; /* what copies may use of the free space below it */
    struct discarded_wait wait;
    int64_t forget_at_ms, check_at_ms, warn_at_ms;
};

struct discarded_files *store_discarded(struct store *s);
/* The file with this partition, end and epoch that was added last, or NULL. */
struct discarded_file *discarded_find(const struct discarded_files *all,
                                      const struct discarded_name *name);
struct discarded_file *discarded_add(struct discarded_files *all, const struct discarded_name *name,
                                     uint64_t size_bytes);
void discarded_set_removed(struct discarded_files *all, struct discarded_file *file);
void discarded_forget(struct discarded_files *all, struct discarded_file *file);
/* Lists the complete files, and removes the partial ones. A failure sets is_unreadable. */
void discarded_load(struct discarded_files *all, struct disk *disk);

struct discarded_copy {
    struct discarded_name name;
    char source[DISK_PATH_MAX];
    uint64_t position, size_bytes, copied_bytes;
};

/* Plans the copy of the offsets [from, end), as far as they are in the last of their segments.
 * `end` is the stable offset or the base of a segment. */
struct discarded_copy plog_plan_discarded(struct plog *p, int64_t from, int64_t end,
                                          int64_t time_ms);

/* ---- on any thread ---- */

enum { DISCARDED_STEP_BYTES = 4 << 20, DISCARDED_BATCH_MAX = 256 };

/* SAVING copies one step, with damaged bytes as they are, and the last step makes the file durable.
 * REMOVING removes it durably. SAVED checks that it exists. */
struct discarded_task {
    enum discarded_state state;
    struct discarded_copy copy; /* only the name, unless it is being saved */
    int status;                 /* 0 or -errno */
};

/* The tasks of a batch share their syncs. */
void discarded_run(struct discarded_task *task, size_t n, struct disk *disk);
/* Makes the file a segment of its partition, for store_reconstruct. Returns 0 or -errno. */
int discarded_to_segment(const struct discarded_name *name, struct disk *disk);

#endif
