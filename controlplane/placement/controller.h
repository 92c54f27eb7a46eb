/* The controller's clockwork: who is alive, who may lead, where leases stand, what is enforced
 * everywhere, which replica should move. Pure: heartbeats, views and time in; requests to the
 * catalogue out. It exists on the node that leads Raft while it leads (made when its barrier is
 * applied, freed when it loses leadership); all that must survive is in the catalogue.
 *
 * Times are this node's CLOCK_BOOTTIME in milliseconds. The invariants 30 to 39
 * (docs/internals/invariants.md) are the rules. */
#ifndef PLACEMENT_CONTROLLER_H
#define PLACEMENT_CONTROLLER_H

#include "catalogue/request.h"
#include "placement/heartbeat.h"

struct controller;

struct controller_config {
    int32_t node_id;
    uint64_t term;
    int64_t liveness_ms;    /* not heard for so long: fenced, unless it is late. Default 3000 */
    int64_t lease_ms;       /* default 2000 */
    int64_t slow_ms;        /* data thread or disk stuck for so long: the node is ill */
    int64_t balance_ms;     /* how often leaders are balanced; 0: never */
    int32_t moves_per_node; /* large replicas that a node receives, and sends, at one time */
    int64_t rebalance_ms;   /* an imbalance that lasts this long is corrected; 0: never */
    int64_t replace_ms; /* the replicas of a node that is down this long are rebuilt; 0: never */
    int64_t former_lease_ms; /* the longest lease that an earlier controller is known to grant */
    uint64_t seed;
};

struct controller *controller_new(const struct controller_config *config, const struct view *view,
                                  int64_t now_ms);
void controller_free(struct controller *c);

void controller_view(struct controller *c, const struct view *view, int64_t now_ms);
/* A heartbeat, this node's own included. Fills the answer. */
void controller_heard(struct controller *c, const struct heartbeat *h, int64_t now_ms,
                      struct heartbeat_answer *out);
/* May this node register now? Who registers leaves every ISR that somebody else stays in. After all
 * nodes have died that somebody must be one that has come back, and has not lost its disk. So a new
 * controller lets those with whole folders wait until every other node has asked as well, was
 * heard, or is fenced. */
bool controller_admits(struct controller *c, const struct request *r);
/* The node has closed its connections, so its process has probably ended. It is fenced after 125 ms
 * of silence, or after a quarter of liveness_ms if that is less. */
void controller_lost(struct controller *c, int32_t node, int64_t now_ms);
/* Nothing listens at the node's address. If it has also closed its connections, it is not merely
 * busy, and gets no more time than a prompt node. */
void controller_absent(struct controller *c, int32_t node);

/* The next thing to ask of the catalogue, or NULL: fence, unfence, demote, elect (balance),
 * reassign, remove. At most CONTROLLER_ASKS_MAX are out; each is reported back by controller_asked
 * (also when it failed: it is then tried again after a pause). */
struct request *controller_next(struct controller *c, int64_t now_ms);
void controller_asked(struct controller *c, const struct result *r, int64_t now_ms);

/* Is this version enforced by every node that may still act on an older one? True when each node
 * that is not gone has reported it, or its lease has lapsed. governance: false for placement
 * changes, which wait for nobody. */
bool controller_enforced(const struct controller *c, uint64_t version, int64_t now_ms);

/* No lease of the node lasts longer, whichever controller has granted it. */
int64_t controller_lease_end_ms(const struct controller *c, int32_t node);

/* As others see the cluster: per node, for status, /v1/nodes and metrics. */
struct controller_node {
    int32_t id;
    bool alive, fenced;
    bool slow, full; /* it has a symptom; its disk takes no records. Or so until lately */
    bool on_probation[PROBATION_CAUSES];
    int64_t probation_left_ms; /* of the longest term */
    enum fitness_rank rank;
    struct symptom evidence; /* if slow */
    int64_t heard_ago_ms;    /* -1: never */
    int64_t lease_left_ms;
    uint64_t applied_version, enforced_version;
    bool digest_differs; /* at the same version or Raft index: an alarm */
};
size_t controller_nodes(const struct controller *c, int64_t now_ms, struct controller_node *out,
                        size_t cap);

/* Long work (drain, removal, moves) for /v1/jobs: replicas to move and moved. */
struct controller_job {
    char id[32];   /* "drain-3" */
    char kind[16]; /* "drain", "remove", "rebuild", "reassign", "rebalance" */
    int32_t node;
    uint32_t total, done;
    bool ended;
    bool stuck; /* it does not go on by itself: the message says what is needed */
    char message[1024];
};
size_t controller_jobs(const struct controller *c, struct controller_job *out, size_t cap);
/* The nodes that are on probation, for catalogue_set_unfit. Returns how many. */
size_t controller_unfit(const struct controller *c, int32_t *out, size_t cap);
/* With their ranks and records. */
void controller_diagnoses(const struct controller *c, struct diagnoses *out);
void controller_exclusions(const struct controller *c, struct exclusions *out);
/* Starts a new controller from what its predecessor said age_ms ago. */
void controller_inherit(struct controller *c, const struct diagnoses *from, int64_t age_ms);
/* This node is ill, so a fit voter should become the controller. */
bool controller_should_resign(const struct controller *c);
/* The nodes that have not reported support for this level or, if the cluster has yet to reach it,
 * that are not running. Returns how many. */
size_t controller_below_level(const struct controller *c, enum view_level level, int32_t *out,
                              size_t cap);
/* No partition has a replica on it any more. */
bool controller_is_drained(const struct controller *c, int32_t node);

void controller_check_invariants(const struct controller *c);

#endif
