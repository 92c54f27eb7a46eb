/* The state of one run of the planner. planner.c calls planner_repair.c and planner_balance.c, and
 * those call planner_state.c. */
#ifndef PLACEMENT_PLANNER_STATE_H
#define PLACEMENT_PLANNER_STATE_H

#include "placement/planner.h"

enum {
    DISK_LIMIT_PERCENT = 80,
    DISK_BALANCE_PERCENT = 75, /* moves for balance stop here, so that they cause no shedding */
};

enum load_kind { LOAD_BYTES, LOAD_TRAFFIC, LOAD_KINDS };

struct weight {
    double of[LOAD_KINDS];
};

/* A node as it will be when all moves have ended. */
struct planned_node {
    int32_t replicas, firsts;
    int32_t sending, receiving;
    int64_t used_bytes;    /* of its volume */
    int64_t leaving_bytes; /* used in addition until then */
    struct weight load;
};

struct planner {
    const struct layout *l;
    struct layout_plan *plan;
    struct planned_node node[LAYOUT_NODES_MAX];
    struct node_mask rack[LAYOUT_NODES_MAX]; /* by layout_node.rack */
    struct node_mask receivers, settled;
    struct node_mask open[2]; /* nodes with slots to receive, by layout_partition.is_small */
    uint8_t *replica;         /* layout.replica, with the planned replacements */
    bool *is_planned;         /* by partition */
    int32_t settled_n;
    double mean_replicas, mean_firsts; /* of the settled nodes, as is `mean` */
    struct weight mean;
    struct weight light; /* a replica that weighs less counts as weightless */
    struct weight limit; /* load above this is excess */
    bool has_room;       /* some settled node is below DISK_BALANCE_PERCENT */
};

void planner_open(struct planner *s, const struct layout *l, struct layout_plan *plan);
void planner_close(struct planner *s);

static inline bool planner_is_full(const struct planner *s)
{
    return s->plan->n == LAYOUT_MOVES_MAX;
}

/* What a replica adds to its node's load. The first also serves the consumers and the followers. */
struct weight planner_weight(const struct planner *s, const struct layout_partition *p,
                             bool is_first);
/* The part of that which depends on being the first. */
struct weight planner_leader_weight(const struct planner *s, const struct layout_partition *p);
/* Is it led, neither moving nor planned, and in sync except perhaps on the node `except`? */
bool planner_is_movable(const struct planner *s, size_t partition, uint8_t except);
bool planner_can_send(const struct planner *s, const struct layout_partition *p);
/* Does the node's disk stay within the percentage if it receives the replica? */
bool planner_fits(const struct planner *s, const struct layout_partition *p, uint8_t to,
                  int percent);
/* The same, but a small replica also fits if no node has room. Nodes that share a nearly full
 * volume can then still be balanced. */
bool planner_may_fill(const struct planner *s, const struct layout_partition *p, uint8_t to,
                      int percent);
/* The number of the partition's replicas in the rack of `node`, not counting the one on `except`.
 */
int planner_in_rack(const struct planner *s, const struct layout_partition *p, uint8_t node,
                    uint8_t except);
/* The nodes without a replica whose rack has at most `most` replicas besides the one on `from`. */
struct node_mask planner_racks_within(const struct planner *s, const struct layout_partition *p,
                                      uint8_t from, int most);
/* Adds a move to the plan, which must not be full, and accounts for it. */
void planner_add(struct planner *s, struct layout_move m);

/* planner_repair.c */
void planner_evacuate(struct planner *s);
void planner_add_replicas(struct planner *s);
void planner_spread_racks(struct planner *s);

/* planner_balance.c */
void planner_balance(struct planner *s);

#endif
