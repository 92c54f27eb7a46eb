/* The reader thread: brings ranges of segment files into the page cache, so that a cold disk never
 * holds the data thread. It reads in pieces and rests between them, as long as read_throttle.h
 * says, so that the journal's syncs find the disk free; for who reads on and on it reads ahead.
 * History that it has brought in leaves memory again behind its reader, and so pushes nothing out.
 * The queue is bounded by the Fetch requests that are under way. */
#ifndef DISK_READER_H
#define DISK_READER_H

#include "disk/activity.h"
#include "disk/files.h"
#include "log/store.h"
#include "threads/inbox.h"

struct reader_config {
    struct files_root *root;
    struct inbox *inbox;
    struct watch *watch; /* what the journal's syncs take; borrowed */
    bool yields;         /* to the journal */
};

struct reader_stats {
    _Atomic uint64_t read_bytes[THROTTLE_READERS_N]; /* from the disk, beside the journal */
    _Atomic uint64_t rested_ns;                      /* while somebody waited for records */
    _Atomic uint64_t delayed_ns;                     /* syncs took so much longer for reads */
    atomic_bool yielding;                            /* at the last look */
    _Atomic uint64_t waiting;                        /* ranges that are asked for */
};

struct reader;
int reader_start(struct reader **out, const struct reader_config *config, struct err *err);
/* Completion: done_kind, id, status 0 or -errno. first: for a follower or the node itself.
 * since_ns: from when on somebody waits, 0: now; who waits longest is served first. */
void reader_push(struct reader *r, int done_kind, uint64_t id, const struct plog_range *range,
                 bool first, uint64_t since_ns);
/* This range is being sent, and was in memory: what follows it is read ahead. */
void reader_follow(struct reader *r, const struct plog_range *range);
void reader_note_removals(struct reader *r); /* as files_note_removals, on its thread */
const struct reader_stats *reader_stats(const struct reader *r);
void reader_stop(struct reader *r); /* drops what is queued, joins, frees */

#endif
