/* Enforces the `storage` of teams' Quotas. A team's bytes are those of its partitions' logs, each
 * counted once, on the node that leads it.
 *
 * A node asks all others for their bytes in a *round*, once a second and whenever it has used half
 * of a team's *allowance*: what it may append for the team until the next round has ended. Batches
 * beyond the allowance wait. The first round that begins after a team has reached its limit shows
 * this, so at any rate the team exceeds the limit by at most one allowance and one batch on each
 * node. Nothing is stored, and the controller has no part in it.
 *
 * The same rounds count each team's kept records (kept_records.h), which retention does not delete.
 * They have a *room*, also without a Quota. What a node has added since it last counted is taken
 * into account, and a fiftieth of the room begins a new round. */
#ifndef BROKER_PARTITIONS_TEAM_STORAGE_H
#define BROKER_PARTITIONS_TEAM_STORAGE_H

#include "broker/partitions/partition.h"

struct storage_count {
    bool is_here; /* this node counts some of the partitions */
    int64_t own_bytes;
    int64_t own_single_bytes;        /* of those, in partitions that have no other replica */
    int64_t least_bytes, most_bytes; /* on all nodes, as far as they are known */
};

struct team_storage {
    struct slice team;   /* owned */
    int64_t limit_bytes; /* -1: it has no Quota, and only its kept records are counted */
    bool is_full;
    int64_t kept_bytes, kept_room_bytes; /* as of the last round; the room is 0 until it is known */

    /* Private. */
    bool is_named;            /* while a view is read: by a Quota or a topic */
    int64_t next_limit_bytes; /* likewise */
    struct storage_count stored, kept;
    int64_t kept_added_bytes;   /* here, and perhaps not yet in kept_bytes */
    int64_t kept_counted_bytes; /* of those, the ones that the current round counts */
    int64_t allowance_bytes, renew_below_bytes;
    int64_t admitted_bytes; /* since the last round began */
};

enum storage_decision { STORAGE_ADMIT, STORAGE_WAIT, STORAGE_FULL };

/* Decides on the batch at the head of a partition's queue. With STORAGE_FULL, it has been rejected.
 * With STORAGE_WAIT, the partition gets CHANGED_HEAD when the round has ended. */
enum storage_decision team_storage_check(struct broker *b, struct produce_part *part);
/* May records be added to this quarantine, retry or dead-letter topic? Any node can ask. */
bool team_storage_can_keep(const struct topic_row *t);
/* Call when they are sent there. */
void team_storage_add_kept(struct broker *b, const struct topic_row *t, size_t bytes);

enum kept_room { KEPT_ROOM_FREE, KEPT_ROOM_NEARLY_FULL, KEPT_ROOM_FULL };
enum kept_room team_storage_kept_room(const struct team_storage *t); /* as of the last round */

void team_storage_view_moved(struct broker *b);
void team_storage_serve(struct broker *b, struct peer_incoming *in);
void team_storage_free(struct broker *b);
/* Iterates over the teams that have a Quota or can have kept records. Zero-initialize *it. */
const struct team_storage *team_storage_next(const struct broker *b, struct map_iter *it);

/* Is this the one replica whose bytes count for the partition? */
static inline bool partition_is_counted_here(const struct broker *b, const struct partition *p)
{
    return (p->view->leader >= 0 ? p->view->leader : p->view->last_leader) == b->config.node_id;
}

#endif
