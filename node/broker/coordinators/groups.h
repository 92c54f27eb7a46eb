/* Consumer groups in the broker. Each partition of __consumer_offsets that this node leads has a
 * *coordinator*: a shard of the group room, loaded from the partition's log in bounded steps. What
 * the shard writes is appended like a leader's acks=all and answered when the high watermark has
 * passed it. Leadership ends: whoever waits is told 16, and the shard is gone; the next leader
 * loads it from its own log. */
#ifndef BROKER_COORDINATORS_GROUPS_H
#define BROKER_COORDINATORS_GROUPS_H

#include "broker/catalogue_wait.h"
#include "broker/partitions/partition.h"
#include "txn/coordinator.h"

#include <sys/queue.h>

enum coordinator_state {
    COORDINATOR_LOADS,
    COORDINATOR_SERVES,
    COORDINATOR_FAILED, /* the log could not be read, or does not fit: tried again at again_ms */
};

struct coordinator {
    struct coordinator *next; /* in the broker's list */
    struct partition *partition;
    struct group_shard *shard;            /* owned; NULL: failed */
    struct txn_coordinator *transactions; /* owned; while it serves (txn_shard.h) */
    struct txn_coordinator *loading_ids;  /* owned; the same, while it loads */
    struct queue_store *queues;           /* owned; while it serves (queue_shard.h) */
    TAILQ_HEAD(, queue_wait) queue_waits;
    struct {
        struct broker_timer timer;
        size_t at;         /* the next stored queue */
        bool repeats;      /* another pass follows this one */
        bool asks_all;     /* in the first pass: a single node keeps its epochs across a restart */
    } reopening;           /* queue_shard_reopen */
    struct broker *broker; /* for what that one asks */
    int64_t trim_offset, trim_by_ms; /* a log start that waits for the standby; 0: none */
    enum coordinator_state state;
    bool dirty; /* looked at before the step ends */
    /* While it loads: */
    int64_t began_ms, again_ms;
    int64_t at, end;      /* next offset to be read; the log end when this node was elected */
    int32_t loaded_epoch; /* of the last batch that was read */
    struct broker_read read;
    struct plog_range range;
    /* A batch that was taken from the shard and waits for room in the store. */
    struct buf *held;
    int32_t held_records;
    int64_t held_timestamp_ms;
    bool waits_room;
    uint64_t since_rewrite_bytes; /* of the log, since all that lives was last written anew */
};

/* ---- coordinator.c: one of them ---- */

void coordinator_begin(struct broker *b, struct coordinator *c); /* to load */
void coordinator_end(struct broker *b, struct coordinator *c);   /* who waits is answered 16 */
void coordinator_drop_shard(struct broker *b, struct coordinator *c);
void coordinator_mark(struct broker *b, struct coordinator *c); /* it has something to do */
void coordinator_load(struct broker *b, struct coordinator *c); /* one bounded step */
void coordinator_serve(struct broker *b,
                       struct coordinator *c); /* what was committed, what is new */
/* False: the batch that it holds waits for room, or never fits. */
bool coordinator_append_held(struct broker *b, struct coordinator *c);
void groups_add_stats(struct group_stats *to, const struct group_stats *from); /* counters only */

/* group_topics.c: a shard with this configuration sees the topics of the broker's view. */
void groups_show_topics(const struct broker *b, struct group_config *config);

/* ---- all of them ---- */

void groups_lead(struct broker *b, struct partition *p);   /* of the internal topic */
void groups_resign(struct broker *b, struct partition *p); /* who waits is answered 16 */
void groups_moved(struct broker *b, struct partition *p);  /* offsets or the ISR have moved */
void groups_room(struct broker *b);                        /* the store may have room again */
void groups_topic_gone(struct broker *b, struct slice topic);
void groups_topic_back(struct broker *b, struct slice topic);
void groups_view_moved(struct broker *b);
void groups_tick(struct broker *b);
void groups_step(struct broker *b); /* before the end of each step */
int64_t groups_deadline_ms(const struct broker *b);
void groups_free_all(struct broker *b);
void groups_check_invariants(const struct broker *b);
void groups_metrics(const struct broker *b, struct metric_set *out);

/* ---- for the handlers ---- */

/* The coordinator of this group, which serves; or the Kafka error: 24 no possible id, 15 the topic
 * is not there or nobody leads the partition, 16 another node does, 14 it loads. */
int16_t groups_find(struct broker *b, struct slice group_id, bool may_be_empty,
                    struct coordinator **out);
/* May another node coordinate by now, and have newer offsets? Not while this one's lease holds, nor
 * while the replicas in sync, one of which would lead, follow this one. */
bool groups_may_be_old(const struct broker *b, const struct coordinator *c);
bool groups_id_valid(struct slice group_id, bool may_be_empty);
/* Makes the topic if it is not there: true when `done` will be called for the row. */
bool groups_ask_topic(struct broker *b, struct request_row *row, catalogue_done done);
/* After every call into a shard: sends its answers, and has its records written. */
void groups_called(struct broker *b, struct coordinator *c);
/* For whom a shard answers that asks not by a request: EFFECT_GROUP_DONE. */
#define GROUPS_ASKED_BY_EVENT ((uint64_t)1 << 63)
void groups_reply(struct broker *b, const struct group_reply *reply); /* as if a shard had */
/* Does it have members, or does a webhook deliver with it? Then it cannot be deleted. */
bool groups_is_in_use(const struct broker *b, const struct coordinator *c, struct slice group_id);
/* Deletes a group of any kind, with its queues, whatever waits for it (group_deletion_begin).
 * Returns 0 if the reply of group_delete follows, possibly during this call, and otherwise the
 * error. */
int16_t groups_delete_at(struct broker *b, struct coordinator *c, const struct group_call *call,
                         struct slice group_id);
void groups_done(struct broker *b, uint64_t id, int16_t error);
/* Items are named by topics and partitions: those that the view does not have are refused (3). */
int16_t groups_check_partition(const struct broker *b, struct slice topic, int32_t partition);

/* Returns the webhook that delivers with this group, or NULL. */
const struct webhook *groups_webhook(const struct broker *b, struct slice group_id);

#endif
