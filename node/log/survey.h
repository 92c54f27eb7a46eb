/* Internal state of a survey, shared by survey*.c, scrub.c and repair_step.c. */
#ifndef LOG_SURVEY_H
#define LOG_SURVEY_H

#include "log/internal.h"

/* A boundary between two batches. */
struct log_place {
    uint32_t position;
    int64_t offset;
};

struct survey {
    uint32_t plog_no, plog_generation, generation, hole;
    int64_t base;
    int64_t suspect_from, suspect_to; /* the segment's values when the survey began */
    char path[DISK_PATH_MAX];
    struct log_epoch *epoch; /* owned */
    uint32_t epochs_n;
    struct log_index *anchors; /* owned: known batch boundaries; may be NULL */
    struct log_place from, at, limit;
    int64_t until; /* end at the first intact batch from this offset on */
    uint64_t step_bytes;
    bool locates; /* false: stop at the first damage */

    bool finished, stopped;
    int status;                /* -errno of a failure other than damage */
    struct plog_damage *found; /* owned */
    size_t found_n, found_cap;
};

/* Creates a survey of the bytes [at, limit) of a segment. */
struct survey *log_survey_new(const struct plog *p, const struct log_segment *g,
                              struct log_place at, struct log_place limit);
/* Returns the end of the segment's data below the mark. */
struct log_place log_place_below(const struct plog *p, const struct log_segment *g,
                                 const struct log_mark *m);
/* Returns the survey's segment, or NULL if it was removed, truncated or hole-punched since. */
struct log_segment *log_survey_segment(struct store *s, const struct survey *v, struct plog **p);

/* A read-only disk wrapper that makes missing and unreadable bytes look like corrupted ones. */
struct lenient_disk {
    struct disk disk;
    struct disk *real;
    int status; /* -errno of the first failure unrelated to the file */
};
void log_lenient_init(struct lenient_disk *d, struct disk *real);

#endif
