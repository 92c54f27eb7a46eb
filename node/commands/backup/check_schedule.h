/* Which of a backup's files a run reads again to find damage. No I/O. */
#ifndef BACKUP_CHECK_SCHEDULE_H
#define BACKUP_CHECK_SCHEDULE_H

#include "commands/backup/manifest.h"

enum {
    CHECK_PERIOD_MS = 7 * 24 * 3600 * 1000, /* within which every file is read */
    /* The reading is spread over a shorter time, which leaves room for runs that fail. */
    CHECK_SPREAD_MS = 6 * 24 * 3600 * 1000,
    CHECK_LEAST_BYTES = 32 << 20,       /* in one run, so each reads all of a small backup */
    CHECK_FILE_LEAST_BYTES = 256 << 10, /* what a smaller file counts as, for its request */
};

struct check_times {
    int64_t previous_ms; /* when the previous run began; 0: unknown */
    int64_t now_ms;
};

/* Adds the names of the files that are due to *due, which borrows them. A file without a time of
 * its last check gets that of the previous run. */
void check_schedule_select(struct manifest *m, struct check_times times, struct map *due);

#endif
