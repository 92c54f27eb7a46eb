/* Accidents in the simulated cluster, and the rule that nothing destroys the last copy of an
 * acknowledged record (invariant 65).
 *
 * `--snapshots` puts a disk back to an earlier moment while all nodes are down and another replica
 * has everything. Nothing may be lost, so it goes with the clients of any mode.
 *
 * `--losses` has clients of its own. Disks are put back or emptied at any moment, replicas are
 * moved, and an operator holds unclean elections. Records are lost, but never by a node's doing. */
#ifndef HARNESS_ACCIDENT_H
#define HARNESS_ACCIDENT_H

#include "harness/exact.h"

#include "catalogue/history/history_chain.h"

enum accident_plant {
    PLANT_ACCIDENT_FIRST = 500,
    PLANT_LEADS_AT_ONCE = PLANT_ACCIDENT_FIRST,
    PLANT_LOSS_FIRST,
    PLANT_FOLLOWS_ANY_LEADER = PLANT_LOSS_FIRST,
    PLANT_ONLY_WATERMARK_COUNTS,
    PLANT_CONFLICT_NOT_SEEN,
    PLANT_ELECTION_NOT_ACCEPTED,
    PLANT_HISTORY_BEGINS_LATE,
    PLANT_CHANGE_KEEPS_ID,
    PLANT_ACCIDENT_END,
};

/* Rows of cluster_plants. */
/* clang-format off */
#define ACCIDENT_PLANTS \
    {PLANT_LEADS_AT_ONCE, "safety 65", "a restarted node leads before its log is compared"}, \
    {PLANT_FOLLOWS_ANY_LEADER, "safety 65", "a follower truncates below its high watermark"}, \
    {PLANT_ONLY_WATERMARK_COUNTS, "safety 65", "a longer log counts only below its watermark"}, \
    {PLANT_CONFLICT_NOT_SEEN, "safety 65", "a leader yields although it has records of its own"}, \
    {PLANT_ELECTION_NOT_ACCEPTED, "safety 66", "an unclean election raises the alarm"}, \
    {PLANT_HISTORY_BEGINS_LATE, "safety 67", "a change of history has too high an offset"}, \
    {PLANT_CHANGE_KEEPS_ID, "safety 177", "a change of history has the ID of its parent"}
/* clang-format on */

struct accidents {
    struct sim_disk *disk; /* the snapshot; NULL: there is none */
    int node;
    uint64_t incarnation, last_epoch, image_index;
    struct bytes image;
    struct seen seen[PARTITIONS];
    int64_t due_us;      /* of putting it back */
    bool recovers;       /* with --snapshots: no other fault until everything is in sync again */
    int64_t operator_us; /* of the operator's next look */
};

/* ---- accident.c. All may be called in every mode. ---- */

void accidents_open(struct cluster *c);
void accidents_free(struct cluster *c);
/* Returns true while no other fault may happen. */
bool accidents_tick(struct cluster *c, int64_t step_us);
void accidents_check(struct cluster *c, struct sim_node *n); /* after each step of a node */
/* An operator's requests at the controller, which must run. */
void accidents_ask(struct cluster *c, enum request_kind kind, struct request_partition item);
/* The node is to replace one of the replicas. False: that is not possible now. */
bool accidents_move(struct cluster *c, const struct view_topic *t, int32_t index, int32_t node);

/* ---- loss.c: the clients of --losses ---- */

enum { LOSS_PLACES = 4 }; /* two partitions with min_insync_replicas 1, and two with 2 */

struct loss_record {
    int32_t epoch;    /* of its batch, once a log has it */
    int32_t saved_by; /* the node that has discarded its last copy; 0: none */
    int64_t acked;    /* the offset that the producer was told; -1: none */
};

struct loss_log { /* what a node's disk holds of a partition: the number of each record */
    int32_t *record;
    int64_t n, cap;
    int64_t high_watermark;
    uint64_t life;
};

enum { LOSS_COPIES_MAX = 32 };

struct loss_copy {       /* what was committed under one history */
    int32_t first_epoch; /* of its last change; -1: it has none */
    struct history_chain chain;
    struct loss_log log;
};

struct loss_place {
    struct line line; /* the first member */
    int32_t sent;
    bool acked_last; /* since all faults have ended */
    struct loss_record *record;
    size_t records_n, records_cap;
    struct loss_log log[CLUSTER_NODES_MAX], tiered;
    struct loss_copy copy[LOSS_COPIES_MAX];
    int copies_n;
    struct loss_log served; /* what is committed according to the latest leader */
    int32_t served_epoch;
    int64_t unnoticed_from; /* the lowest offset that a snapshot has taken unnoticed */
    int32_t accepted_epoch; /* the operator has given up the records of earlier epochs */
};

struct losses {
    int64_t setup_us;
    bool made;
    struct loss_place place[LOSS_PLACES];
};

/* The topic of a place as it is committed, and the partition's number. Borrowed, as by truth(). */
const struct view_topic *loss_topic(const struct cluster *c, int place, int32_t *index);

/* ---- loss_check.c ---- */

void loss_follow(struct cluster *c, struct sim_node *n); /* after each step of a node */
/* The node's disk was replaced, so its old records are no copies any more. */
void loss_forget(struct cluster *c, const struct sim_node *n);
bool loss_is_whole(struct cluster *c, char *why, size_t size);
void loss_check_end(struct cluster *c);

/* ---- loss_history.c ---- */

/* Updates unnoticed_from if `p`, which may be NULL, leads with `log`. */
void loss_watch_leader(const struct cluster *c, struct loss_place *place, const struct partition *p,
                       const struct loss_log *log);
/* Copies the committed records of `log` if `p`, which may be NULL, leads. */
void loss_copy_leader(struct loss_place *place, const struct partition *p,
                      const struct loss_log *log);
/* 177: two copies have the same records as far as their histories agree. */
void loss_check_copies(struct cluster *c, int at);

#endif
