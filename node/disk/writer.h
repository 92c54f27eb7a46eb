/* A writer thread: executes disk operations strictly in the order of its queue and posts each
 * completion to an inbox (id, status). */
#ifndef DISK_WRITER_H
#define DISK_WRITER_H

#include "disk/activity.h"
#include "disk/files.h"
#include "disk/remover.h"
#include "disk/sync_order.h"
#include "threads/histogram.h"
#include "threads/inbox.h"

struct writer_config {
    const char *name; /* of the thread, at most 15 characters */
    struct files_root *root;
    unsigned cache_max; /* 0: it keeps no file open */
    bool on_demand;     /* writer_ensure starts the thread */
    struct inbox *inbox;
    int done_kind; /* message kind of a completion */
    bool direct;   /* DISK_WRITE_SYNC past the page cache where that is possible */
    /* Called on the writer's thread when an operation of the journal's queues failed, before the
     * completion is posted; the runtime ends the process here (design 6.7). May be NULL. */
    void (*failed)(void *arg, const struct disk_op *op, int status);
    void *failed_arg;
    struct watch *watch; /* is told what each sync took; borrowed; may be NULL */
    bool yields; /* nobody waits for its syncs: they go by the watch instead of telling it */
    struct remover *remover;  /* takes large files that are to go; borrowed; may be NULL */
    struct sync_order *order; /* of its DISK_SYNCs; borrowed; may be NULL */
    struct histogram *syncs;  /* times DISK_WRITE_SYNC and DISK_SYNC; borrowed; may be NULL */
};

struct writer_stats {
    _Atomic uint64_t journal_bytes; /* written_bytes has those of the other queues */
    _Atomic uint64_t written_bytes, bypassed_bytes, ops, failures;
    _Atomic uint64_t queued;   /* operations that wait or run */
    _Atomic uint64_t since_ns; /* when the one that runs was begun (thread_clock_ns); 0: none */
};

struct writer;
int writer_start(struct writer **out, const struct writer_config *config, struct err *err);
bool writer_ensure(struct writer *w); /* false: its thread cannot be started now */
void writer_push(struct writer *w, const struct disk_op *op, size_t n); /* takes the parts */
void writer_note_removals(struct writer *w); /* files_note_removals, on its thread */
const struct writer_stats *writer_stats(const struct writer *w);
void writer_stop(struct writer *w); /* does what is queued, joins */
void writer_free(struct writer *w); /* when nobody looks at its statistics any more */

#endif
