/* The thread for work that reads and writes files at length (work.disk): compaction. It gives the
 * work a disk of its own, which goes in pieces and rests between them while producers sync. */
#ifndef RUNTIME_SLOW_H
#define RUNTIME_SLOW_H

#include "broker/work.h"
#include "runtime/files.h"
#include "runtime/inbox.h"

struct slow_config {
    struct files_root *root;
    struct watch *watch;
    struct inbox *inbox;
    int worked_kind; /* message: p = work */
};

struct slow;
int slow_start(struct slow **out, const struct slow_config *config, struct err *err);
void slow_push(struct slow *s, struct work *work); /* takes it; one at a time */
void slow_stop(struct slow *s);                    /* ends the step under way, joins, frees */

#endif
