/* The state of the placement loop, and the declarations that its files share. No file calls one
 * that is listed above it.
 *
 *   jobs.c     progress, for the API
 *   moves.c    when to plan, and the requests that result
 *   leaders.c  the return of leaders to their preferred replicas
 *   survey.c   the planner's input, from the view and the usage
 *   stalls.c   moves that cannot finish
 *   absence.c  what the absence of a node means */
#ifndef PLACEMENT_LOOP_H
#define PLACEMENT_LOOP_H

#include "placement/moves.h"
#include "placement/usage.h"

struct watched_node {
    int32_t id;
    uint64_t broker_epoch;
    uint64_t stopped_epoch; /* of the last process that stopped in order */
    int64_t serving_ms;     /* it has not been fenced since then */
    int64_t outage_ms;      /* the last time that it was down as part of an outage */
    int32_t replicas;       /* the most that it has held since it was fenced */
    /* At the last plan. */
    double planned_held_bytes, planned_used_bytes, planned_disk_bytes, planned_rate;
};

struct placement_loop {
    struct usage usage;
    struct watched_node node[LAYOUT_NODES_MAX];
    size_t nodes_n;
    bool is_outage;

    /* What the last plan was based on. It is repeated only if some of this has changed. */
    uint64_t planned_mark, planned_version;
    int64_t planned_ms;
    bool has_planned, is_due;
    bool has_lagging; /* a partition could not move, because it was not in sync */

    int64_t uneven_ms;       /* moves for balance have been wanted since then; -1: they are not */
    uint64_t uneven_nodes;   /* which nodes were serving then */
    enum move_reason reason; /* of the first of those moves */
    uint32_t asked;          /* moves since then */
    int64_t paced_until_ms;  /* the moves for balance so far have used up the time until then */
    int64_t slowed_until_ms; /* likewise all moves, while they delay writes */
    int64_t held_until_ms;   /* the pace has held moves back, and admits none before then */

    struct {
        int64_t round_ms; /* of the next periodic check */
        int64_t again_ms; /* earliest time of another check */
        uint64_t version; /* at the last check */
        struct node_mask ready;
        bool is_due;     /* the last check found leaders to move */
        bool is_waiting; /* for a preferred replica to catch up */
    } leaders;

    struct {
        uint64_t version; /* no contract of this version awaits its new replicas */
        size_t next;      /* the topic at which the search continues */
    } growth;
};

/* absence.c */
enum absence {
    ABSENCE_NONE,
    ABSENCE_RESTART, /* it has stopped in order, and is expected back */
    ABSENCE_SHORT,
    ABSENCE_OUTAGE, /* with its whole rack, or with half of all nodes */
    ABSENCE_LOST,   /* its replicas are rebuilt */
};
void absence_update(struct controller *c);
enum absence absence_of(const struct controller *c, const struct view_node *n);
/* When the replicas of a fenced node are rebuilt; INT64_MAX: never. */
int64_t absence_rebuild_ms(const struct controller *c, const struct view_node *n);
bool absence_is_planned(const struct controller *c, const struct view_node *n);
int32_t absence_replicas(const struct controller *c, int32_t node); /* watched_node.replicas */
/* Down for longer than a restart takes, so that a move does not count on it. */
bool absence_is_long(const struct controller *c, int32_t node);
/* Has it been healthy for long enough to take part in balancing? */
bool node_is_settled(const struct controller *c, int32_t node);
bool node_can_receive(const struct controller *c, const struct view_node *n);
/* Has it been healthy for long enough to get its leaderships back? */
bool node_may_lead(const struct controller *c, int32_t node);
struct watched_node *node_watched(struct controller *c, int32_t node); /* NULL: unknown */

/* stalls.c */
struct stall {
    int32_t node;      /* without which the move cannot finish; -1: none */
    bool may_redirect; /* another node may take its place */
    bool may_cancel;   /* if none can */
};
/* `reason` is that of the move. */
struct stall stall_of(const struct controller *c, const struct view_topic *t,
                      const struct view_partition *p, enum move_reason reason);
bool replica_is_added(const struct view_partition *p, int32_t node); /* by the move in progress */
/* May a drain drop a replica for which there is no other node? */
bool replica_may_drop(const struct view *v, const struct view_topic *t,
                      const struct view_partition *p);

/* survey.c */
struct survey {
    struct layout layout;
    const struct view_topic **topic; /* of each partition */
    bool has_lagging;
};
void survey_open(struct survey *s, struct controller *c);
void survey_close(struct survey *s);
size_t survey_position(const struct view *v, int32_t node); /* LAYOUT_NONE: not in the view */
/* Records that a move to this target begins. */
void survey_begin_move(struct usage_partition *u, const int32_t *target, int32_t n,
                       enum move_reason reason, int64_t now_ms);
/* Is `u`, which may be NULL, about the partition's move in progress? */
bool survey_knows_move(const struct usage_partition *u, const struct view_partition *p);

/* leaders.c */
struct request *leaders_next(struct controller *c);

/* moves.c */
void moves_open(struct controller *c);
void moves_close(struct controller *c);
struct request *moves_next(struct controller *c); /* NULL: nothing is wanted now */

#endif
