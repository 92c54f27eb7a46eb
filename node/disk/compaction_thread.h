/* The thread for work with lengthy file I/O (work.disk), such as compaction. It gives the work
 * its own disk, which does I/O in pieces and pauses between them while producers are syncing.
 * A second instance, which does not pause, prepares uploads (work.uploads). A third reads through
 * the page cache, at normal priority (work.is_lookup). */
#ifndef DISK_COMPACTION_THREAD_H
#define DISK_COMPACTION_THREAD_H

#include "broker/work.h"
#include "disk/files.h"
#include "threads/inbox.h"

enum disk_work { DISK_WORK_COMPACTION, DISK_WORK_UPLOADS, DISK_WORK_LOOKUPS };

struct compaction_thread_config {
    struct files_root *root;
    struct watch *watch;
    struct inbox *inbox;
    int worked_kind; /* message: p = work */
    enum disk_work kind;
};

struct compaction_thread;
int compaction_thread_start(struct compaction_thread **out,
                            const struct compaction_thread_config *config, struct err *err);
void compaction_thread_push(struct compaction_thread *s,
                            struct work *work); /* takes ownership; runs one at a time */
void compaction_thread_stop(
    struct compaction_thread *s); /* finishes the current step, joins, frees */

#endif
