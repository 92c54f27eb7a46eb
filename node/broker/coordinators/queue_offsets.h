/* The stored progress of queues, at the coordinator of their group (docs/internals/group.md). */
#ifndef BROKER_COORDINATORS_QUEUE_OFFSETS_H
#define BROKER_COORDINATORS_QUEUE_OFFSETS_H

#include "broker/coordinators/groups.h"
#include "queue/types.h"

typedef void queue_progress_visit(void *arg, const struct queue_progress *progress);

/* Visits the queues of one group, or of all (SLICE_NULL), ordered by group, topic and partition.
 * A partition that was added to a topic is included before its queue is first opened.
 * The coordinator must be serving. The names are valid until the queues next change. */
void queue_offsets_each(const struct coordinator *c, struct slice group,
                        queue_progress_visit *visit, void *arg);
/* Likewise for one queue. Returns false if it has stored nothing. */
bool queue_offsets_find(const struct coordinator *c, const struct queue_name *name,
                        struct queue_progress *out);

/* For how much longer the group's HTTP workers on the topic (SLICE_NULL: on any) count as running.
 * Their next take would create a deleted queue again, and get every stored record. */
int64_t queue_offsets_workers_ms(const struct coordinator *c, struct slice group,
                                 struct slice topic);

/* Deletes all queues of the group and tells their leaders, without waiting for either. */
void queue_offsets_forget(struct broker *b, struct coordinator *c, struct slice group);

enum queue_offsets_action { QUEUE_OFFSETS_DESCRIBE, QUEUE_OFFSETS_ALTER, QUEUE_OFFSETS_DELETE };

struct queue_offsets_item {
    struct slice topic;
    int32_t partition;    /* DELETE: -1 for all partitions of the topic */
    int64_t start;        /* ALTER: the new one. DESCRIBE: the result; -1: the group has none */
    int64_t lag;          /* DESCRIBE: -1 if it is not known */
    int32_t leader_epoch; /* DESCRIBE */
    struct slice saved;   /* ALTER: not null: a whole state from a backup, in place of `start` */
    int16_t error;        /* an item that comes with an error is skipped */
};

/* Zero-initialize it. It and its items are borrowed until `done` or queue_offsets_cancel. The
 * caller checks permissions, and that the group has no members. */
struct queue_offsets {
    enum queue_offsets_action action;
    struct slice group;
    struct queue_offsets_item *item;
    uint32_t items_n;
    bool keeps_unfinished; /* ALTER: those before an item's `start` */
    /* Called once, never from within queue_offsets_begin. A change is replicated by then. */
    void (*done)(struct broker *b, struct queue_offsets *request);
    void *owner;
    int16_t error; /* of the whole request: as from groups_find */

    struct queue_offsets_work *work; /* not for the caller */
};

void queue_offsets_begin(struct broker *b, struct queue_offsets *request);
void queue_offsets_cancel(struct broker *b, struct queue_offsets *request); /* pending or not */

struct queue_state;
/* Whether a restore is to give the group this saved queue. */
bool queue_offsets_lacks(const struct broker *b, const struct coordinator *c,
                         const struct queue_state *saved);

#endif
