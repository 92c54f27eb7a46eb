/* The insides of a survey, shared by survey*.c, scrub.c and repair_step.c. */
#ifndef LOG_SURVEY_H
#define LOG_SURVEY_H

#include "log/internal.h"

/* A place between two batches. */
struct log_place {
    uint32_t position;
    int64_t offset;
};

struct survey {
    uint32_t plog_no, plog_generation, generation, hole;
    int64_t base;
    int64_t suspect_from, suspect_to; /* of the segment when it began */
    char path[DISK_PATH_MAX];
    struct log_epoch *epoch; /* owned */
    uint32_t epochs_n;
    struct log_index *anchors; /* owned: places at which batches are known to begin; may be NULL */
    struct log_place from, at, limit;
    int64_t until; /* it ends at the first intact batch at or above this offset */
    uint64_t step_bytes;
    bool locates; /* else it stops at the first damage */

    bool finished, stopped;
    int status;                /* -errno of a failure that is no damage */
    struct plog_damage *found; /* owned */
    size_t found_n, found_cap;
};

/* Of the bytes [at, limit) of a segment. */
struct survey *log_survey_new(const struct plog *p, const struct log_segment *g,
                              struct log_place at, struct log_place limit);
/* The end of what is below the mark. */
struct log_place log_place_below(const struct plog *p, const struct log_segment *g,
                                 const struct log_mark *m);
/* The segment of a survey, unless that has gone, was cut or has got a hole. */
struct log_segment *log_survey_segment(struct store *s, const struct survey *v, struct plog **p);

/* A disk for reading on which missing and unreadable bytes look like changed ones. */
struct lenient_disk {
    struct disk disk;
    struct disk *real;
    int status; /* -errno of the first failure that says nothing about the file */
};
void log_lenient_init(struct lenient_disk *d, struct disk *real);

#endif
