/* The file `clock` in the data directory, which holds a note of placement/clock_note.h. A thread of
 * its own writes it, so that a slow disk cannot delay heartbeats. Only the control thread calls
 * these functions. */
#ifndef CONTROL_CLOCK_FILE_H
#define CONTROL_CLOCK_FILE_H

#include "placement/clock.h"

struct clock_file;

/* Applies the last trusted time to a clock that has just begun. Borrows dir_fd. Cannot fail. */
struct clock_file *clock_file_open(int dir_fd, struct clock *clock);
/* Waits for a write in progress. */
void clock_file_free(struct clock_file *f);
/* Starts a write if the stored note is no longer current. */
void clock_file_update(struct clock_file *f, const struct clock *clock);

/* Has somebody deleted the file while it recorded a jump that is in doubt? */
bool clock_file_was_deleted(const struct clock_file *f);
bool clock_file_has_failed(const struct clock_file *f); /* the last write */
bool clock_file_knows_boot(const struct clock_file *f);

#endif
