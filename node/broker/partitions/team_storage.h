/* Enforces the `storage` of teams' Quotas. A team's bytes are those of its partitions' logs, each
 * counted once, on the node that leads it.
 *
 * A node asks all others for their bytes in a *round*, once a second and whenever it has used half
 * of a team's *allowance*: what it may append for the team until the next round has ended. Batches
 * beyond the allowance wait. The first round that begins after a team has reached its limit shows
 * this, so at any rate the team exceeds the limit by at most one allowance and one batch on each
 * node. Nothing is stored, and the controller has no part in it. */
#ifndef BROKER_PARTITIONS_TEAM_STORAGE_H
#define BROKER_PARTITIONS_TEAM_STORAGE_H

#include "broker/partitions/partition.h"

struct team_storage {
    struct slice team; /* owned */
    int64_t limit_bytes;
    bool is_full;

    /* Private. */
    int64_t next_limit_bytes; /* while a view is read */
    bool is_here;             /* this node counts some of its partitions */
    int64_t own_bytes;
    int64_t own_single_bytes;        /* of those, in partitions that have no other replica */
    int64_t least_bytes, most_bytes; /* on all nodes, as far as they are known */
    int64_t allowance_bytes, renew_below_bytes;
    int64_t admitted_bytes; /* since the last round began */
};

enum storage_decision { STORAGE_ADMIT, STORAGE_WAIT, STORAGE_FULL };

/* Decides on the batch at the head of a partition's queue. With STORAGE_FULL, it has been rejected.
 * With STORAGE_WAIT, the partition gets CHANGED_HEAD when the round has ended. */
enum storage_decision team_storage_check(struct broker *b, struct produce_part *part);
void team_storage_view_moved(struct broker *b);
void team_storage_serve(struct broker *b, struct peer_incoming *in);
void team_storage_free(struct broker *b);
/* Iterates over the teams that have a limit. Zero-initialize *it. */
const struct team_storage *team_storage_next(const struct broker *b, struct map_iter *it);

/* Is this the one replica whose bytes count for the partition? */
static inline bool partition_is_counted_here(const struct broker *b, const struct partition *p)
{
    return (p->view->leader >= 0 ? p->view->leader : p->view->last_leader) == b->config.node_id;
}

#endif
