/* Writes the log's lines to a descriptor without waiting for its reader. A line is written at once
 * if the descriptor is ready; otherwise it waits in a bounded queue for a thread, which starts when
 * it is first needed. There is one output for the process. */
#ifndef THREADS_LOG_OUTPUT_H
#define THREADS_LOG_OUTPUT_H

#include "base/slice.h"

/* Takes the descriptor and closes the previous one. Until then, the output is standard error. */
void log_output_set(int fd);
void log_output_write(struct slice line);
/* From now on, the calling thread's lines for a file are queued, so it never waits for the disk. */
void log_output_avoid_disk(void);
/* The disk hangs, so the lines of all threads are queued for this time. */
void log_output_queue_for(int duration_ms);
void log_output_flush(int wait_ms); /* waits at most this long for the queue to empty */
uint64_t log_output_dropped(void);  /* lines that did not fit the queue or could not be written */

#endif
