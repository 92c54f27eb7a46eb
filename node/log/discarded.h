/* Copies of batches that a replica has removed, although they may have been acknowledged. Each
 * file has the end of one segment, and its name has all that is known about it. The files are not
 * in the replica's directory, because they outlive a replica that is moved away. The broker decides
 * what is saved and for how long (broker/partitions/discard.h). */
#ifndef LOG_DISCARDED_H
#define LOG_DISCARDED_H

#include "base/map.h"
#include "log/store.h"

#define DISCARDED_DIR "discarded"

/* TOPIC_ID-PARTITION.FIRST-END-EPOCH-ERASED-NEWEST_MS-SAVED_MS[.review] */
struct discarded_name {
    struct plog_id id;
    int64_t first, end; /* the first batch may begin below `first` */
    int64_t epoch;      /* of the last batch */
    int64_t erased;     /* the sequence up to which the log had finished all erasures */
    int64_t newest_ms;  /* from which the topic's retention counts */
    int64_t saved_ms;
    bool needs_review; /* it is more than the tail that any crash leaves */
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
    int attempts; /* to save it */
    bool is_busy; /* in the queue or in the running batch */
};

struct discarded_files {
    struct discarded_file *first; /* owned */
    struct map by_end;
    size_t n, review_n; /* only `n` includes the removed ones */
    uint64_t size_bytes, review_bytes;
    bool is_unreadable; /* the directory may have further files */
    /* The rest is maintained by the broker. */
    struct discarded_file *first_queued, *last_queued;
    bool is_working;
    uint64_t saving_bytes;
    uint64_t spare_bytes; /* free space above the watermark */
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
