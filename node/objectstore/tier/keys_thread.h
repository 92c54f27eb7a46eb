/* The thread that keeps a bucket's credentials current, because files and STS may block. */
#ifndef TIERSTORE_KEYS_THREAD_H
#define TIERSTORE_KEYS_THREAD_H

#include "objectstore/s3/keys.h"
#include "threads/inbox.h"

struct keys_report {
    struct s3_keys keys;
    struct err failure; /* code 0: the keys can be used */
};
void keys_report_free(struct keys_report *r); /* NULL is allowed */

struct keys_thread;
/* Sends a report, which the receiver frees, at first and after each change. */
int keys_thread_start(struct keys_thread **out, const char *file, const char *region,
                      struct inbox *inbox, int kind, struct err *err);
/* False: the thread hangs, and may still use the inbox. */
bool keys_thread_stop(struct keys_thread *t, int timeout_s);

#endif
