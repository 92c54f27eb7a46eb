/* The input and output of the placement policy (planner.h): where replicas are, what they weigh,
 * and what should move. Plain data, in which a node is its position in layout.node. */
#ifndef PLACEMENT_LAYOUT_H
#define PLACEMENT_LAYOUT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
    LAYOUT_NODES_MAX = 128,
    LAYOUT_NONE = 255,    /* no node */
    LAYOUT_SEVERAL = 254, /* more than one node */
    LAYOUT_REPLICAS_MAX = 64,
    LAYOUT_MOVES_MAX = 512, /* in one plan */
    /* A move takes this many slots on the node that sends it and on the one that receives it. A
     * replica that is known to be small takes one. */
    LAYOUT_MOVE_SLOTS = 8,
    LAYOUT_SMALL_BYTES = 1 << 20,
};

struct node_mask {
    uint64_t low, high;
};

static inline struct node_mask mask_of(size_t node)
{
    uint64_t bit = UINT64_C(1) << node % 64;
    return (struct node_mask){node < 64 ? bit : 0, node < 64 ? 0 : bit};
}

static inline struct node_mask mask_and(struct node_mask a, struct node_mask b)
{
    return (struct node_mask){a.low & b.low, a.high & b.high};
}

static inline struct node_mask mask_without(struct node_mask a, struct node_mask b)
{
    return (struct node_mask){a.low & ~b.low, a.high & ~b.high};
}

static inline bool mask_is_empty(struct node_mask m)
{
    return !(m.low | m.high);
}

static inline bool mask_has(struct node_mask m, size_t node)
{
    return (node < 64 ? m.low : m.high) >> node % 64 & 1;
}

static inline void mask_add(struct node_mask *m, size_t node)
{
    *(node < 64 ? &m->low : &m->high) |= UINT64_C(1) << node % 64;
}

/* Removes and returns the lowest node of a mask that is not empty. */
static inline uint8_t mask_take(struct node_mask *m)
{
    uint64_t *word = m->low ? &m->low : &m->high;
    int node = __builtin_ctzll(*word) + (m->low ? 0 : 64);
    *word &= *word - 1;
    return (uint8_t)node;
}

struct layout_node {
    uint8_t rack;     /* the first node of its rack; a node that names none is a rack of its own */
    bool is_up;       /* not fenced */
    bool can_receive; /* up, not draining, and its disk accepts records */
    bool is_settled;  /* has been healthy for some time, and takes part in balancing */
    bool is_draining;
    bool is_lost;               /* down for so long that its replicas are rebuilt */
    int32_t sending, receiving; /* slots of the moves in progress */
    int64_t disk_bytes;         /* of its volume, less the file system's reserve; 0: unknown */
    int64_t other_bytes;        /* used on the volume by anything but replicas */
    int64_t leaving_bytes;      /* of replicas that moves in progress will remove */
};

struct layout_partition {
    struct node_mask holders;      /* including those that a move in progress adds or removes */
    int64_t bytes;                 /* of one replica */
    float write_rate, read_rate;   /* bytes per second from producers, and to consumers */
    uint32_t first;                /* of its replicas in layout.replica */
    uint32_t topic_first, topic_n; /* the partitions of its topic */
    uint8_t n;                     /* replicas; during a move, those of the target */
    uint8_t wanted;                /* if above n, replicas are added */
    uint8_t leader;
    uint8_t behind;  /* the replica that is out of sync, LAYOUT_NONE or LAYOUT_SEVERAL */
    uint8_t stalled; /* a node of the target that must be given up, or LAYOUT_NONE */
    bool is_moving, is_small;
    bool needs_room;    /* nobody has asked for `wanted`, so it must not fill a disk */
    bool is_endangered; /* at most one replica is in sync, or too few to accept records */
    bool may_redirect;  /* another node may take the place of `stalled` */
    bool may_give_up;   /* without another node, the replica is dropped or the move is canceled */
};

struct layout {
    struct layout_node node[LAYOUT_NODES_MAX];
    size_t nodes_n;
    struct layout_partition *partition; /* those of a topic are adjacent */
    size_t partitions_n;
    uint8_t *replica; /* the first of a partition is its preferred leader */
    size_t replicas_n;
    int32_t moves_per_node;
    bool has_moves;    /* some are in progress */
    bool is_outage;    /* a rack is away: only endangered partitions are rebuilt */
    bool is_measured;  /* no settled node has yet to report its usage */
    bool may_spread;   /* pursue the goals for racks and disks */
    bool may_balance;  /* pursue the goals for load and counts */
    bool is_balancing; /* balancing has begun, and continues to a lower threshold */
    uint64_t seed;     /* varies the choice among equally good moves */
};

/* In the order of rank. */
enum move_reason {
    MOVE_DRAIN,
    MOVE_REBUILD,
    MOVE_REPLICAS,
    MOVE_RACKS, /* this and the following four wait for rebalance-after */
    MOVE_DISK,
    MOVE_BYTES,
    MOVE_TRAFFIC,
    MOVE_COUNT,
    MOVE_REQUESTED, /* not planned by this controller */
    MOVE_INHERITED, /* in progress when this controller took over */
    MOVE_REASONS,
};

/* Replaces `from` by `to`. If either is LAYOUT_NONE, a replica is added or dropped. If both hold a
 * replica, they change places in the list and nothing is copied. */
struct layout_move {
    uint32_t partition;
    uint8_t from, to;
    bool cancels; /* the move in progress is canceled instead */
    enum move_reason reason;
};

struct layout_plan {
    struct layout_move move[LAYOUT_MOVES_MAX]; /* by rank; at most one for a partition */
    size_t n;
};

#endif
