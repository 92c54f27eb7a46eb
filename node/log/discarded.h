/* Copies of batches that a replica has given up, although they may have been acknowledged. Each
 * file has the end of one segment, and its name has all that is known about it. The files are not
 * in the replica's directory, because they outlive a replica that is moved away. The broker decides
 * what is saved and for how long (broker/partitions/discard.h). */
#ifndef LOG_DISCARDED_H
#define LOG_DISCARDED_H

#include "log/store.h"

#define DISCARDED_DIR "discarded"

/* TOPIC_ID-PARTITION.FIRST-END-EPOCH-ERASED-NEWEST_MS-SAVED_MS */
struct discarded_name {
    struct plog_id id;
    int64_t first, end; /* the first batch may begin below `first` */
    int64_t epoch;      /* of the last batch */
    int64_t erased;     /* the sequence up to which the log had finished all erasures */
    int64_t newest_ms;  /* from which the topic's retention counts */
    int64_t saved_ms;
};

bool discarded_name_parse(const char *text, struct discarded_name *out);
void discarded_path(const struct discarded_name *name, char out[DISK_PATH_MAX]);

struct discarded_file {
    struct discarded_file *next;
    struct discarded_name name;
    uint64_t size_bytes;
    enum { DISCARDED_UNSAVED, DISCARDED_SAVING, DISCARDED_SAVED, DISCARDED_REMOVING } state;
    int attempts; /* to save it */
};

struct discarded_files {
    struct discarded_file *first; /* owned */
    size_t n;
    uint64_t size_bytes;
};

struct discarded_files *store_discarded(struct store *s);
struct discarded_file *discarded_add(struct discarded_files *all, const struct discarded_name *name,
                                     uint64_t size_bytes);
void discarded_forget(struct discarded_files *all, struct discarded_file *file);
/* Lists the complete files, and removes the others. */
int discarded_load(struct discarded_files *all, struct disk *disk, struct err *err);

struct discarded_copy {
    struct discarded_name name;
    char source[DISK_PATH_MAX];
    uint64_t position, size_bytes, copied_bytes;
};

/* Plans the copy of the offsets [from, end), as far as they are in the last of their segments.
 * `end` is the stable offset or the base of a segment. */
struct discarded_copy plog_plan_discarded(struct plog *p, int64_t from, int64_t end,
                                          int64_t time_ms);

/* ---- On any thread. They return 0 or -errno. ---- */

/* The file is durable when all bytes are copied. Damaged bytes are copied as they are. */
int discarded_copy_step(struct discarded_copy *copy, struct disk *disk);
int discarded_remove(const struct discarded_name *name, struct disk *disk); /* durably */
/* Makes the file a segment of its partition, for store_reconstruct. */
int discarded_to_segment(const struct discarded_name *name, struct disk *disk);

#endif
