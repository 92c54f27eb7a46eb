/* The thread for work that reads and writes files at length (work.disk): compaction. It gives the
 * work a disk of its own, which goes in pieces and rests between them while producers sync. */
#ifndef DISK_COMPACTION_THREAD_H
#define DISK_COMPACTION_THREAD_H

#include "broker/work.h"
#include "disk/files.h"
#include "threads/inbox.h"

struct compaction_thread_config {
    struct files_root *root;
    struct watch *watch;
    struct inbox *inbox;
    int worked_kind; /* message: p = work */
};

struct compaction_thread;
int compaction_thread_start(struct compaction_thread **out,
                            const struct compaction_thread_config *config, struct err *err);
void compaction_thread_push(struct compaction_thread *s,
                            struct work *work); /* takes it; one at a time */
void compaction_thread_stop(
    struct compaction_thread *s); /* ends the step under way, joins, frees */

#endif
