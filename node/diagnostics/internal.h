/* Shared by the files of this module. */
#ifndef DIAGNOSTICS_INTERNAL_H
#define DIAGNOSTICS_INTERNAL_H

#include "diagnostics/logstore.h"
#include "threads/worker.h"

/* The lines of one node, in the order of their sequence numbers, each ending in a newline. */
struct stream {
    int32_t node;
    int64_t newest;
    struct bytes lines;
    struct bytes unsaved;
};

/* A stored line begins {"seq":1,"node":1,"time":"...","level":"...", */
struct line {
    struct slice text; /* without the newline */
    int64_t seq;
    int32_t node;
    struct slice time;
    enum log_level level;
};

struct logstore {
    int32_t node; /* 0: not started */
    int dir_fd;
    _Atomic uint64_t dropped;
    _Atomic int64_t saved, sent; /* sequence numbers of this node */

    pthread_mutex_t lock; /* protects the streams; taken before worker.lock */
    struct stream stream[LOGSTORE_NODES];
    size_t streams_n;

    struct worker worker; /* its lock protects these queues; never held during I/O or a search */
    struct bytes own;     /* for each line: its time in microseconds, then its object */
    struct bytes copies;  /* whole lines */

    pthread_mutex_t sender_lock; /* held while `wake` runs; taken before the others */
    void (*wake)(void *arg, bool urgent);
    void *wake_arg;
};

/* stream.c. The functions that take the store require its lock. */
struct slice line_take(struct slice *rest); /* the first complete line; NULL at the end */
bool line_parse(struct slice text, struct line *out);
size_t stream_limit(const struct logstore *s, int32_t node);
struct stream *stream_of(struct logstore *s, int32_t node); /* created if necessary */
size_t stream_after(const struct stream *t, int64_t seq);   /* offset of the first later line */
/* Ignores lines that are invalid or not newer than their stream. */
void streams_add(struct logstore *s, struct slice lines, bool save);
void streams_take_queue(struct logstore *s);

/* files.c */
void log_files_load(struct logstore *s);
bool log_files_append(const struct logstore *s, int32_t node, struct slice lines);

#endif
