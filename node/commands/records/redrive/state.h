/* The state of one run of writ redrive, and the functions that its files share. Unless stated
 * otherwise, they return 0 or an error code with a message in `err`. */
#ifndef COMMANDS_REDRIVE_STATE_H
#define COMMANDS_REDRIVE_STATE_H

#include "commands/client/records.h"
#include "commands/records/redrive/queue.h"
#include "commands/records/redrive/superseded.h"
#include "policy/delivery/retry.h"

struct redrive {
    struct cli *c;
    struct kafka k;     /* its `stop` is set by a signal */
    struct slice topic; /* destination */
    char *source;       /* owned; the quarantine or dead-letter topic */
    const char *group;  /* NULL: redrive the topic's quarantine */
    char rung[LADDER_NAME_SIZE];
    enum redrive_route route;
    struct key_layout layout; /* of the destination; zero for dead letters */
    bool to_queue;   /* the group reads no retry topics, or a queue got some of the letters */
    bool is_dry_run; /* --dry-run */
    uint64_t seen, total;
    uint64_t left_out, repeats; /* among `seen`: superseded; dropped by `once` */
    struct superseded superseded;
    struct superseded letters; /* the same for a queue's dead letters, from the first of them on */
    struct queue_return queue;
    uint64_t undecided; /* offsets held back by an open transaction */
    struct redrive_refusals refused;
    struct progress progress;
    struct bytes batch; /* the batch being submitted */
    bool is_cut;        /* its first records have been deleted */
};

static inline bool redrive_is_stopped(const struct redrive *r)
{
    return r->k.stop != NULL && *r->k.stop != 0;
}

/* ---- source.c: reading and deleting ---- */

/* Like kafka_again, but fails at once if a switchover or a failover has overtaken the redrive. */
bool redrive_write_again(struct redrive *r, int *rc, int64_t *since_ms, struct err *err);
int redrive_delete_before(struct redrive *r, int32_t partition, int64_t offset, struct err *err);

/* Gets each batch that has committed records, or NULL for any other. `first` is the first of its
 * offsets that has not been visited, and `end` follows its last. It sets *waits to leave this batch
 * and the following ones for a later run. */
typedef int (*redrive_visit)(struct redrive *r, int32_t partition, const struct wire_batch *batch,
                             int64_t first, int64_t end, bool *waits, struct err *err);
/* Visits the batches that have offsets in [*next, end), and advances *next past them. */
int redrive_read(struct redrive *r, int32_t partition, int64_t *next, int64_t end,
                 redrive_visit visit, struct err *err);

/* ---- whole.c ---- */

/* Redrives all records in [*next, end), which begins at the log start. */
int redrive_whole_range(struct redrive *r, int32_t partition, int64_t *next, int64_t end,
                        struct err *err);

/* ---- result.c ---- */

void redrive_print_result(const struct redrive *r);
int redrive_fail_if_incomplete(const struct redrive *r); /* returns the exit code */

#endif
