/* The recent log lines of this node, and copies of those of its peers, for `writ logs`. They are
 * searched in memory and mirrored to files by a thread of this module. Nothing here logs, and all
 * functions may be called from any thread. */
#ifndef DIAGNOSTICS_LOGSTORE_H
#define DIAGNOSTICS_LOGSTORE_H

#include "base/bytes.h"
#include "base/err.h"
#include "base/log.h"

enum {
    LOGSTORE_OWN_BYTES = 8 << 20,     /* kept of this node, in memory and on disk */
    LOGSTORE_COPY_BYTES = 1 << 20,    /* kept of each other node */
    LOGSTORE_NODES = 128,             /* whose lines are kept */
    LOGSTORE_QUEUE_BYTES = 2 << 20,   /* waiting to be stored; further lines are dropped */
    LOGSTORE_BATCH_BYTES = 256 << 10, /* sent to a peer at once */
    LOGSTORE_PAGE_BYTES = 2 << 20,
    LOGSTORE_TEXT_BYTES = 4096, /* of one field; the rest is cut off */
};

struct logstore;

/* Lines are only queued until logstore_start. */
struct logstore *logstore_new(void);
/* Loads the files below the data directory, which is duplicated, and starts the thread. */
int logstore_start(struct logstore *s, int dir_fd, int32_t node, struct err *err);
void logstore_free(struct logstore *s); /* saves what is queued */

/* A logger_tap. Never waits for a search or the disk. */
void logstore_add(void *store, int64_t time_ms, enum log_level level, const char *room,
                  const char *event, const struct log_field *fields, size_t n);
/* Waits at most wait_ms until this node's lines are in its file and at a peer, if it has one. */
void logstore_flush(struct logstore *s, int wait_ms);
uint64_t logstore_dropped(struct logstore *s); /* lines that were not stored or not saved */

/* `wake` is called when there are lines to send; `urgent` if the process is about to end. It must
 * not block or log. After a call with NULL it is not running and is not called again. */
void logstore_set_sender(struct logstore *s, void (*wake)(void *arg, bool urgent), void *arg);
/* Appends this node's lines after that sequence number, and returns the number of the last one.
 * Appends nothing while a search is running. */
int64_t logstore_batch(struct logstore *s, int64_t after, struct bytes *out);
/* A peer has all lines up to `seq`. INT64_MAX: there is no peer to wait for. */
void logstore_sent(struct logstore *s, int64_t seq);
/* Takes a peer's batch. Lines that are already here are ignored. False: the queue is full. */
bool logstore_receive(struct logstore *s, struct slice batch);

struct logstore_position {
    int32_t node;
    int64_t seq;
};

struct logstore_query {
    enum log_level least;
    int32_t node;                /* 0: all */
    struct slice correlation_id; /* or a whole traceparent; empty: all */
    int64_t since_ms, until_ms;  /* 0: open */
    bool ascending;
    /* Ascending: the last line seen of each node. Descending: one position, the last line seen. */
    const struct logstore_position *after;
    size_t after_n;
    int32_t limit;
};
/* Appends {"items": [...], "more": bool, "newest": [[node, seq], ...]}. Items are ordered by
 * (seq, node). A sequence number is the line's time in microseconds, raised to be unique. */
void logstore_find(struct logstore *s, const struct logstore_query *q, struct bytes *out);

#endif
