/* The thread that keeps a bucket's credentials current, because their source may block. */
#ifndef TIERSTORE_KEYS_THREAD_H
#define TIERSTORE_KEYS_THREAD_H

#include "objectstore/s3/keys.h"
#include "threads/inbox.h"

struct keys_report {
    struct s3_keys keys;
    struct err failure; /* code 0: the keys can be used */
};
void keys_report_free(struct keys_report *r); /* NULL is allowed */

struct keys_source {
    const char *file, *command, *region; /* borrowed; the first two may be "" */
    bool for_node;                       /* it has a log, and other work that comes first */
};

struct keys_thread;
/* Sends a report, which the receiver frees, at first and after each change. */
int keys_thread_start(struct keys_thread **out, const struct keys_source *source,
                      struct inbox *inbox, int kind, struct err *err);
/* False: the thread hangs, and may still use the inbox. */
bool keys_thread_stop(struct keys_thread *t, int timeout_s);

#endif
