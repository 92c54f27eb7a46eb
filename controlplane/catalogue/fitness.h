/* What brokers, the controller and its decisions share about ill nodes: which roles an excluded
 * node keeps, and how a follower describes a bad connection. See docs/internals/raft.md. */
#ifndef CATALOGUE_FITNESS_H
#define CATALOGUE_FITNESS_H

#include "catalogue/limits.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* A node gives up a role only to nodes of a lower rank. The numbers are on the wire. */
enum fitness_rank {
    FITNESS_FIT,
    FITNESS_RECOVERING, /* was ill, and has not been without symptoms for long enough */
    FITNESS_ILL,
    FITNESS_HUNG, /* its disk has completed nothing for the liveness timeout */
};

/* The nodes that are on probation (placement/probation.h). Those without a symptom have the rank
 * FITNESS_FIT. Zero-initialize it. */
struct exclusions {
    size_t n;
    struct exclusion {
        int32_t node;
        enum fitness_rank rank;
        bool has_new_address, is_full;
    } item[CATALOGUE_NODES_MAX];
};

enum fitness_rank exclusions_rank(const struct exclusions *e, int32_t node);
/* The rank as a leader. Every probation counts at least as a recovery, and a full disk as an
 * illness. */
static inline enum fitness_rank probation_leader_rank(enum fitness_rank rank, bool is_full)
{
    enum fitness_rank least = is_full ? FITNESS_ILL : FITNESS_RECOVERING;
    return rank > least ? rank : least;
}
enum fitness_rank exclusions_leader_rank(const struct exclusions *e, int32_t node);
bool exclusions_equal(const struct exclusions *a, const struct exclusions *b);
/* Should the node be outside this ISR? It may or may not be a member. One rule decides both
 * leaving and joining, so the two cannot alternate. */
bool exclusions_keep_out(const struct exclusions *e, int32_t node, const int32_t *isr,
                         int32_t isr_n, int32_t min_insync);

enum { MOVE_SLOWDOWN_MAX = 4 }; /* halvings of the pace of moves */

enum { RECENT_SECONDS = 10 };

/* In which of the last RECENT_SECONDS something happened. Zero-initialize it. */
struct recent_seconds {
    int64_t last_s;
    uint32_t bits; /* bit i stands for the second last_s - i */
};

void recent_seconds_mark(struct recent_seconds *r, int64_t now_ms);
uint32_t recent_seconds_count(const struct recent_seconds *r, int64_t now_ms);

enum { LINK_FAULTS_MAX = 16 }; /* that one node reports */

/* A follower's connection to a leader on which responses are missing or late. */
struct link_fault {
    int32_t leader;
    uint32_t overdue_ms; /* since a response was due, also across reconnections */
    uint32_t late_s;     /* of the last RECENT_SECONDS, those with a late round trip */
};

struct link_faults {
    size_t n;
    struct link_fault item[LINK_FAULTS_MAX];
};

#endif
