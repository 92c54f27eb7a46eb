/* The controller's knowledge of sizes and traffic, from the reports of the nodes. It is not
 * replicated: a new controller requests it again. */
#ifndef PLACEMENT_USAGE_H
#define PLACEMENT_USAGE_H

#include "base/bytes.h"
#include "catalogue/usage_report.h"
#include "placement/layout.h"

void usage_encode(const struct usage_report *r, struct bytes *out);
/* out->replica must have room for USAGE_REPLICAS_MAX. False: the input is malformed. */
bool usage_decode(struct slice in, struct usage_report *out);

/* Bytes transferred, of which older ones count less. */
struct usage_traffic {
    float written, read;
    uint32_t period; /* up to which the sums have been aged */
};

struct usage_partition {
    int64_t bytes;
    struct usage_traffic traffic;
    bool is_known; /* its leader has reported it */
    /* The move in progress. */
    uint8_t reason;       /* enum move_reason */
    uint32_t target_mark; /* identifies its target; 0: none */
    int64_t copied_bytes;
    int64_t sampled_ms, sampled_left_bytes; /* an earlier point, from which the rate is measured */
};

struct usage_node {
    int32_t id;
    uint64_t cursor;
    bool is_complete; /* it has reported all its replicas */
    int64_t due_ms, refresh_ms;
    int64_t disk_bytes, held_bytes, other_bytes;
    struct usage_traffic traffic; /* of the partitions that it leads */
};

struct usage {
    struct map topics; /* by ID */
    struct usage_node node[LAYOUT_NODES_MAX];
    size_t nodes_n;
    int64_t start_ms, period_ms;
};

/* Traffic is averaged over about eight periods. */
void usage_open(struct usage *u, int64_t period_ms, uint64_t seed, int64_t now_ms);
void usage_close(struct usage *u);
void usage_take(struct usage *u, const struct view *v, int32_t node, const struct usage_report *r,
                int64_t now_ms);
/* Forgets the topics that the view does not have. */
void usage_sweep(struct usage *u, const struct view *v);

const struct usage_node *usage_node_of(const struct usage *u, int32_t node); /* NULL: no report */
/* One for each partition of the topic. Valid until the next call for the same topic. */
struct usage_partition *usage_partitions(struct usage *u, const struct view_topic *t);
const struct usage_partition *usage_find(const struct usage *u, const struct view_topic *t,
                                         int32_t partition); /* NULL: unknown */

/* Converts sums of traffic to bytes per second at one point in time. */
struct usage_clock {
    uint32_t period;
    float per_second;
};
struct usage_clock usage_clock_at(const struct usage *u, int64_t now_ms);
struct usage_traffic usage_rates(struct usage_traffic t, struct usage_clock clock);

#endif
