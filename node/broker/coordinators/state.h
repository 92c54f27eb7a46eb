/* The state of group and transaction coordinators. They know a request only by its ID. */
#ifndef BROKER_COORDINATORS_STATE_H
#define BROKER_COORDINATORS_STATE_H

#include "group/group.h"
#include "txn/coordinator.h"

#include <sys/queue.h>

struct broker;

/* Hands a group's reply to the request whose ID it carries. */
typedef void group_reply_function(struct broker *b, const struct group_reply *reply);

/* See waiting_groups.h. */
struct waiting_groups {
    struct waiting_index *index;   /* owned; made when it is needed */
    struct waiting_survey *survey; /* owned; the regular one, while it is pending */
    int64_t survey_ms;             /* when the next one is due */
    uint64_t surveys_n;
    LIST_HEAD(, group_deletion) deletions; /* owned */
    size_t deletions_n;
};

struct coordinators {
    group_reply_function *deliver;
    struct coordinator *first; /* owned list */
    bool dirty;                /* some have something to do */
    /* When to ask the catalogue for min.insync.replicas 2 on their topic; INT64_MAX: never. */
    int64_t require_ms;
    struct group_out replies;       /* of one call into a shard; empty between calls */
    struct group_stats groups_gone; /* counters of coordinators that have ended */
    struct group_evictions evictions;
    struct txn_stats txns_gone;
    int64_t committed_send_ms; /* when committed_send next does so */
    struct unused_scan *scans; /* owned list */
    struct waiting_groups waiting;
};

#endif
