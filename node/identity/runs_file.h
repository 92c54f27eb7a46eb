/* The file `runs` has a random number for each of the latest runs of a node with a tier store. A
 * copy of the data directory lacks the numbers of the original's later runs. The runs before the
 * first recorded one have the number 0. */
#ifndef IDENTITY_RUNS_FILE_H
#define IDENTITY_RUNS_FILE_H

#include "base/slice.h"

#define RUNS_FILE "runs"

enum { RUNS_MAX = 4096 };

struct runs {
    uint64_t run[RUNS_MAX]; /* oldest first; the last is the current one */
};

/* Adds this run to the file, and returns all numbers combined with `place`, which says where the
 * directory is. A copy in another place therefore shares none with the original. If the file cannot
 * be written, as on a full disk, the previous run continues. */
void runs_file_extend(int dir_fd, struct slice place, struct runs *out);

#endif
