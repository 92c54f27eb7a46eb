/* The inside of the room: only its own files include it. */
#ifndef PLACEMENT_INTERNAL_H
#define PLACEMENT_INTERNAL_H

#include "placement/controller.h"
#include "placement/delays.h"
#include "placement/loop.h"

enum {
    ASKS_MAX = 8,
    NODES_MAX = 128,
    VERSIONS_MAX = 64,       /* of the catalogue, remembered with the time they came */
    TICK_MS = 50,            /* the controller is called at least this often, unless it stalls */
    GRACE_MS = 500,          /* see grace_of */
    RETRY_MS = 200,          /* after a request that was refused or lost */
    DRAIN_SCAN_MS = 50,      /* after a view that may have ended moves of a drain */
    SCAN_MS = 1000,          /* how often partitions are looked at for moves and balance */
    LIVENESS_FACTOR_MAX = 3, /* of the timeout of a node that is late */
    UNFIT_BEATS = 2,         /* heartbeats in a row that say so */
};

/* diagnoses.c */
struct member_fitness {
    enum fitness_rank rank;
    struct symptom evidence; /* the last one that counted */
    unsigned beats;          /* heartbeats in a row with a symptom, */
    int64_t lasted_ms;       /* and the time that they span */
    bool has_shared_symptom;
    int64_t ill_since_ms, ill_ms; /* the first and the last symptom of this episode */
    int64_t worst_at_ms, unsteady_ms;
    int64_t scan_ms; /* of the next search for its roles */
};

/* What is known of one node. */
struct member {
    int32_t id;
    int64_t heard_ms;  /* -1: not by this controller */
    int64_t lost_ms;   /* its connection broke then; 0: no */
    bool is_absent;    /* and since then, a connection to it was refused */
    bool whole;        /* a new process of it has asked to register, and has all its records */
    int64_t fenced_ms; /* since then, as far as this controller knows; -1: it is not */
    int64_t lease_until_ms;
    uint64_t broker_epoch; /* of the life that was heard */
    uint64_t applied_version, enforced_version, applied_index;
    uint8_t digest[32];
    bool digest_differs;
    bool ready, stopping;
    uint32_t level; /* the highest cluster level that it supports */
    unsigned full_beats;
    struct member_fitness fitness;
    struct probation probation;
    bool is_known;                    /* this controller or its predecessor has heard it */
    uint32_t address, write_delay_ms; /* as in a heartbeat */
    int64_t lateness_ms, healthy_since_ms;
    bool asking; /* a request about it is under way */
    int64_t retry_ms;
    uint32_t drain_total; /* replicas that it had when its draining began */
};

struct asked {
    uint64_t id; /* 0: free */
    enum request_kind kind;
    int32_t node;
};

struct controller {
    struct controller_config config;
    const struct view *view; /* owned reference */
    int64_t start_ms, now_ms, grace_ms;
    struct member member[NODES_MAX];
    size_t members_n;
    struct {
        uint64_t version;
        int64_t since_ms;
    } seen[VERSIONS_MAX]; /* oldest first */
    size_t seen_n;
    struct {
        struct symptom_node node[NODES_MAX]; /* in the order of `member` */
        struct symptom symptom[NODES_MAX];
        int64_t compare_ms, probes_until_ms;
    } fitness;
    int64_t lateness_ms, delays_ms; /* that most nodes have; when to update it and the pace */
    struct move_pace pace;
    struct asked asked[ASKS_MAX];
    uint64_t next_id;
    int64_t scan_ms; /* next */
    /* Until then it trusts nobody's silence: it stood still itself, and what came meanwhile is not
     * read yet. */
    int64_t pause_until_ms;
    int64_t resumed_ms;           /* when its last stall ended */
    int32_t moving, moving_total; /* reassignments under way; and since there were none */
    struct placement_loop loop;
};

struct member *controller_member(struct controller *c, int32_t id); /* NULL: not in the view */
const struct member *controller_member_of(const struct controller *c, int32_t id);
/* Registers the request as under way; NULL when too many are. */
struct request *controller_request(struct controller *c, enum request_kind kind, int32_t node);
static inline bool member_is_slow(const struct member *m)
{
    return m->probation.term[PROBATION_SLOW].is_running;
}
static inline bool member_is_full(const struct member *m)
{
    return m->probation.term[PROBATION_FULL].is_running;
}

/* diagnoses.c. gap_ms is the time since the node's previous heartbeat. */
void diagnoses_hear(struct controller *c, struct member *m, const struct heartbeat *h,
                    int64_t gap_ms);
void diagnoses_forget(struct controller *c, struct member *m); /* another process has registered */
void diagnoses_note_fenced(struct controller *c, struct member *m, const struct view_node *n);
void diagnoses_note_unfenced(struct controller *c, struct member *m);
/* Is the node on probation, with a role that a better node could fill? */
bool diagnoses_find_role(struct controller *c, struct member *m);
/* Without has_all, only the nodes that are on probation get a record. */
void diagnoses_list(const struct controller *c, bool has_all, struct diagnoses *out);
void diagnoses_describe(const struct controller *c, const struct member *m,
                        struct controller_node *out);

/* Fit to lead by choice: heard, not fenced, not on probation, not on its way out. */
bool controller_prefers(const struct controller *c, int32_t node);

#endif
