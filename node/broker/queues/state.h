/* The state of the queues on partitions that this node leads. Takes and acknowledgements belong to
 * their callers, and are linked into the lists of queues while they wait. */
#ifndef BROKER_QUEUES_STATE_H
#define BROKER_QUEUES_STATE_H

#include "broker/pending.h"
#include "queue/queue.h"

#include <sys/queue.h>

struct led_queue;
struct queue_listing;
struct queue_reservation;
struct queue_take;
struct wire_codec_scratch;

struct queues {
    LIST_HEAD(, led_queue) led; /* owned list */
    size_t n;
    struct share *open; /* owned; counts them by client */
    /* What has something to do before the step ends. */
    struct led_queue *marked;
    TAILQ_HEAD(, queue_take) takes;
    /* The queues that keep a decoded batch, the least recently used first. */
    TAILQ_HEAD(, led_queue) decoded;
    size_t decoded_bytes;
    struct queue_reservation *reservation; /* owned; see alone.c */
    size_t reservations_n, reservations_cap;
    struct bytes last_saves;       /* of closed queues, each after its length (4 bytes) */
    struct queue_listing *listing; /* owned; NULL: none is under way (listing.c) */
    int64_t listing_again_ms;

    uint32_t turn;                    /* rotates the partition with which a take begins */
    int64_t ask_ms;                   /* earliest time to ask for the coordinators' topic again */
    struct wire_codec_scratch *codec; /* owned; created on demand */

    struct queue_counters counters;
    uint64_t saves, fenced, lost;
};

#endif
