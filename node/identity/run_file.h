/* The file `run` tells a starting node whether it may have lost writes that it had not synced.
 *
 * While the node runs, the file has the ID of the machine's boot. A process that finds the same ID
 * also finds the page cache of the previous one. After a stop with everything synced, the file says
 * so. Any other content, and a missing file, mean that writes may be lost. */
#ifndef IDENTITY_RUN_FILE_H
#define IDENTITY_RUN_FILE_H

#include "base/err.h"

#include <stdbool.h>

#define RUN_FILE "run"

bool run_file_shows_loss(int dir_fd);
/* Call when the catalogue has recorded that result, and before the node defers any sync. It fails
 * with ERR_IO only if the file might go on denying a loss. */
int run_file_begin(int dir_fd, struct err *err);
/* Everything is synced, and nothing more will be written. */
void run_file_end(int dir_fd);
/* A write or a sync may have failed, so the page cache proves nothing. */
void run_file_fail(int dir_fd);

#endif
