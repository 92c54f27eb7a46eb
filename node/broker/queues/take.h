/* Acquiring records from partitions that this node leads (docs/internals/group.md). A take knows
 * nothing of the request or the connection that it serves. The caller checks permissions and
 * quotas. */
#ifndef BROKER_QUEUES_TAKE_H
#define BROKER_QUEUES_TAKE_H

#include "broker/partitions/partition.h"
#include "queue/types.h"

/* Where a group begins on a partition for which it has no state. */
enum queue_start { QUEUE_START_LATEST, QUEUE_START_EARLIEST, QUEUE_START_TIME };

/* All zeros selects the defaults. `lock_ms` and `committed` apply to one take. The other settings
 * of the latest take apply to the whole queue. */
struct queue_settings {
    enum queue_start start;
    int64_t start_ms; /* for QUEUE_START_TIME: milliseconds since 1970 */
    int32_t lock_ms;
    int32_t attempts;    /* share.delivery.count.limit, if the group sets it */
    int32_t held_max;    /* share.partition.max.record.locks, if the group sets it */
    bool committed;      /* read_committed */
    bool ordered;        /* by key; a queue that is created with this keeps it */
    bool keeps_trying;   /* attempts are not limited */
    bool must_exist;     /* the queue is not created; the part's error is then QUEUE_E_NO_STATE */
    int32_t session_ms;  /* for which an HTTP worker counts as running; 0: it is none */
    struct slice client; /* borrowed; the holder's name (usage/account.h); empty: unknown */
};

struct queue_settings queue_settings_of(const struct broker *b, const struct view_share *share);

struct queue_take_part {
    struct topic_id topic;
    int32_t partition;

    /* The result, in the take's arena. */
    int16_t error;
    bool opened;                     /* the queue was not open before, and may be new */
    struct queue_acquired *acquired; /* in the order of offsets */
    int32_t acquired_n;
    int32_t records_n;
    /* Whole batches that contain the acquired ranges and perhaps other records: file ranges, and
     * batches in memory. The caller owns the references to the buffers. */
    struct send_part *piece;
    uint32_t pieces_n;
    uint64_t size_bytes;
    struct partition_version version;
    bool has_dead_letters; /* the queue keeps the records that it gives up */

    /* Not for the caller. */
    struct queue_take *take;
    struct led_queue *queue;
    TAILQ_ENTRY(queue_take_part) link;
};

/* Zero-initialize it. Everything is borrowed until `done` or queue_take_cancel. */
struct queue_take {
    struct slice group;
    struct slice holder; /* a member ID, or any other name that is unique in the group */
    bool is_member;      /* of a share group */
    bool ends_inherited; /* the member will not acknowledge what an earlier leader gave it */
    bool has_records;    /* the holder has taken some from another node */
    bool is_closed;      /* result: its record goes alone, so the holder must take no others */
    struct queue_settings settings;
    int32_t max_records; /* of all parts together; 0 only waits until there may be some */
    bool strict;         /* otherwise max_records may be exceeded to the end of a batch */
    int32_t max_bytes;   /* the first batch may exceed it */
    bool only_waits;     /* it opens its queues and waits, but acquires nothing */
    int32_t wait_ms;     /* for the first record; a queue that is loading may add a few seconds */
    struct queue_take_part *part; /* no partition twice */
    uint32_t parts_n;
    struct arena *arena;
    /* Called once, never from within queue_take: when there are records, a part has an error or
     * the wait is over. Send the pieces in the same step. */
    void (*done)(struct broker *b, struct queue_take *take);
    void *owner;

    /* Not for the caller. */
    struct broker_timer timer;
    int64_t until_ms, load_until_ms;
    bool pending, marked;
    TAILQ_ENTRY(queue_take) marked_link;
};

/* The errors of a part are those of partition_find, and:
 *   UNKNOWN_TOPIC_ID, KAFKA_STORAGE_ERROR
 *   GROUP_ID_NOT_FOUND          a consumer group has this name
 *   COORDINATOR_NOT_AVAILABLE   the queue's state could not be loaded in time; try again */
void queue_take(struct broker *b, struct queue_take *take);
/* Nothing has been acquired, and `done` is not called. The take need not be pending. */
void queue_take_cancel(struct broker *b, struct queue_take *take);

#endif
