/* One node's membership in the cluster: controller discovery, catalogue requests, leases,
 * registration, Raft membership and applying committed entries. A pure core with the usual
 * interface:
 *
 *   member_step(state, event, current conditions) -> effects
 *
 * The shell turns input from Raft, the link to other nodes, the data thread and files into
 * events, and executes the effects in order. A request passes through
 *
 *   decide -> MEMBER_DO_PROPOSE -> (durable) -> MEMBER_ON_ENTRY -> MEMBER_DO_VIEW -> enforced
 *
 * and the response is sent once the change is enforced. Owned by one thread.
 * See docs/internals/raft.md. */
#ifndef MEMBER_MEMBER_H
#define MEMBER_MEMBER_H

#include "catalogue/catalogue.h"
#include "placement/controller.h"

enum {
    MEMBER_TICK_MS = 50,         /* interval of MEMBER_ON_TICK */
    MEMBER_REQUESTS_MAX = 10000, /* waiting requests; more get ERR_UNAVAILABLE */
    MEMBER_SERVERS_MAX = 16,
    MEMBER_NODES_MAX = 128,
    MEMBER_BLOCK_BYTES = 1 << 20, /* size limit of one feed response */
    MEMBER_IMAGE_MAX_BYTES = 256 << 20,
};

struct member;

/* ---- Conditions at the time of an event ---- */

enum member_raft_state {
    MEMBER_FOLLOWER, /* or candidate */
    MEMBER_LEADER,   /* elected, but earlier commits are not applied yet */
    MEMBER_READY,    /* may decide */
};

/* A server of Raft's configuration. */
struct member_server {
    uint64_t raft_id;
    int32_t node; /* see member_node_of */
    bool self, votes;
    /* On the leader only: how far its log matches, and the time since its last response (-1:
     * none yet). */
    uint64_t match_index;
    int64_t silent_ms;
};

struct member_raft {
    enum member_raft_state state;
    bool open;    /* Raft is running; false during shutdown */
    bool belongs; /* in Raft's configuration: follows the log, not the feed */
    uint64_t term;
    uint64_t leader_id; /* 0: none is known */
    int32_t leader;     /* node ID of leader_id */
    uint64_t commit_index, last_index;
    struct member_server server[MEMBER_SERVERS_MAX];
    size_t servers_n;
};

struct member_now {
    int64_t boot_ms;      /* CLOCK_BOOTTIME: leases are compared with it */
    int64_t time_ms;      /* time of day that the node trusts */
    int64_t wall_ms;      /* time of day on the machine's clock */
    bool is_time_doubted; /* time_ms may be wrong, so nothing expires */
    struct member_raft raft;
    uint32_t data_age_ms, disk_age_ms; /* as in a heartbeat */
    bool full;
    struct vitals_report vitals;
    uint32_t address, write_delay_ms; /* likewise */
};

/* ---- Events ---- */

enum member_message {
    MEMBER_HEARTBEAT,
    MEMBER_HEARTBEAT_ANSWER,
    MEMBER_MOVED,
    MEMBER_STOPPING,
    MEMBER_USAGE /* a response that the shell has requested (placement/moves.h) */
};
enum member_call { MEMBER_REQUEST, MEMBER_FEED };

enum member_outcome {
    MEMBER_APPLIED,
    MEMBER_NOT_APPLIED, /* safe to try again anywhere */
    MEMBER_UNKNOWN,     /* leadership was lost: it may be applied later, or never */
    MEMBER_REFUSED,     /* rejected immediately; see code and why */
};

enum member_event_kind {
    MEMBER_ON_TICK,
    MEMBER_ON_TURN,      /* while member_is_busy: do the next slice of work */
    MEMBER_ON_RAFT,      /* Raft's state has changed */
    MEMBER_ON_ENTRY,     /* index, term, body: a committed entry */
    MEMBER_ON_PROPOSED,  /* id, outcome, index: if applied, follows ON_ENTRY */
    MEMBER_ON_CHANGED,   /* id, outcome: of ADD, REMOVE or TRANSFER */
    MEMBER_ON_PEER,      /* node, yes: connected (false: it closed the connection) */
    MEMBER_ON_ABSENT,    /* node: nothing listens at its address */
    MEMBER_ON_MESSAGE,   /* node, message, body */
    MEMBER_ON_CALL,      /* node, call, body, to: reply is MEMBER_DO_RETURN */
    MEMBER_ON_RETURN,    /* id, code, body: the response to MEMBER_DO_CALL */
    MEMBER_ON_ASK,       /* request (taken), to: reply is MEMBER_DO_ANSWER */
    MEMBER_ON_REPORT,    /* id, report */
    MEMBER_ON_ENFORCED,  /* index: version that the data thread enforces */
    MEMBER_ON_RECOVERED, /* yes: the log was clean */
    MEMBER_ON_RUNS,      /* the data thread has started */
    MEMBER_ON_LEAVE,     /* within_ms */
    MEMBER_ON_PROMOTE,   /* node, body: principal, text: correlation ID, to */
    MEMBER_ON_FORGET,    /* node, to */
    MEMBER_ON_GONE,      /* yes: removed; false: another directory has this ID */
    MEMBER_ON_ENDED,     /* the shell is terminating the node */
    MEMBER_ON_STOP,      /* fails waiting requests and rejects later ones */
};

struct member_event {
    enum member_event_kind kind;
    uint64_t id; /* ID of the effect that caused this event */
    int32_t node;
    bool yes;
    enum member_message message;
    enum member_call call;
    struct slice body, text; /* borrowed */
    const char *why;         /* message for MEMBER_REFUSED and other failures */
    uint64_t index, term;
    enum member_outcome outcome;
    enum err_code code;
    void *to; /* opaque handle, returned with the response */
    struct request *request;
    const struct report *report; /* borrowed */
    int64_t within_ms;
};

/* ---- Effects ---- */

enum member_effect_kind {
    MEMBER_DO_PROPOSE,     /* id, body */
    MEMBER_DO_ADD,         /* id, raft_id, text: address */
    MEMBER_DO_REMOVE,      /* id, raft_id */
    MEMBER_DO_TRANSFER,    /* id, node: the successor; 0: any voter */
    MEMBER_DO_LEADER_LOST, /* raft_id: the leader's process has exited */
    MEMBER_DO_SEND,        /* node (0: all others in the view), message, body */
    MEMBER_DO_CALL,        /* id, node, call, body, within_ms */
    MEMBER_DO_RETURN,      /* to, code, body */
    MEMBER_DO_ANSWER,      /* to, request, result */
    MEMBER_DO_TOLD,        /* to, code, text: result of PROMOTE or FORGET */
    MEMBER_DO_RECORD,      /* index: sequence number, body: audit line, text: copied audit page */
    MEMBER_DO_VIEW,        /* view, yes: the catalogue has changed, not only the controller */
    MEMBER_DO_LEASE,       /* until_ms: this node's view counts as confirmed */
    MEMBER_DO_REPORT,      /* id: collect what the brokers store */
    MEMBER_DO_KEEP_EPOCH,  /* index: persist this epoch first, or exit */
    MEMBER_DO_REGISTERED,  /* view, index: broker epoch; start the data thread. Once */
    MEMBER_DO_EPOCH,       /* index: new broker epoch after registering again */
    MEMBER_DO_SERVE,       /* the controller has unfenced the node. Once */
    MEMBER_DO_LEFT,        /* leaderships have moved, or timed out. Once */
    MEMBER_DO_END,      /* text, advice: shut down gracefully; yes: and never start again. Once */
    MEMBER_DO_ISOLATED, /* yes: the node has no lease, and reaches no majority of the voters */
};

struct member_effect {
    enum member_effect_kind kind;
    uint64_t id, raft_id, index;
    int32_t node;
    bool yes;
    enum member_message message;
    enum member_call call;
    struct bytes body, text;
    const char *advice; /* static */
    int64_t within_ms, until_ms;
    enum err_code code;
    void *to;
    struct request *request;
    struct result *result;
    const struct view *view;
};

struct member_effects {
    struct member_effect *effect;
    size_t n, cap;
};
/* Zero-initialize the list. The shell takes ownership of a field by zeroing it;
 * member_effects_clear releases the rest. */
void member_effects_clear(struct member_effects *fx);
void member_effects_free(struct member_effects *fx);

/* ---- Creation and stepping ---- */

struct member_voter {
    int32_t node;
    uint64_t raft_id;
};

struct member_config {
    /* The node to register; role, state and epochs are filled in by this module. Its data must
     * outlive the member. */
    struct view_node self;
    uint64_t last_epoch; /* as stored in the data directory; 0: none */
    bool lost_unsynced;  /* the last run may have lost what it had written but not synced */
    bool linked;         /* there is a link to other nodes */
    bool has_tier_store; /* the node has the setting tier-store */
    const struct development *development; /* of writ dev, or NULL */
    int64_t liveness_ms, lease_ms, rebalance_ms, replace_ms;
    const struct member_voter *voter; /* initial voters; must outlive the member */
    size_t voters_n;
    struct request *bootstrap; /* creates the cluster, has its entropy; taken */
    uint8_t seed[32];          /* secret; IDs and tokens are derived from it */
};

struct member *member_new(const struct member_config *config);
void member_free(struct member *m);

/* Appends effects to `out`. Before the first MEMBER_ON_TICK, it only applies entries. */
void member_step(struct member *m, const struct member_event *ev, const struct member_now *now,
                 struct member_effects *out);
/* True while long work remains. The shell drives it with MEMBER_ON_TURN at its own pace. */
bool member_is_busy(const struct member *m);
void member_check_invariants(const struct member *m);

/* Sets the nodes to probe while the controller is unknown. */
void member_set_known(struct member *m, const int32_t *node, size_t n);

/* ---- Images (snapshots of the state) ---- */

void member_image(struct member *m, struct bytes *out); /* appends; not while applying */
void member_image_of(struct catalogue *c, struct bytes *out);
/* Splits an image into its applied index and the input for catalogue_restore. */
int member_image_read(struct slice image, uint64_t *index, struct slice *state, struct err *err);
/* Restores an image, unless it is no newer than the entries already received. */
int member_restore(struct member *m, struct slice image, const struct member_now *now,
                   struct member_effects *out, struct err *err);

/* ---- Accessors ---- */

/* True while a received entry is not fully applied. The catalogue must not be read then. */
bool member_is_applying(const struct member *m);
struct catalogue *member_catalogue(struct member *m);
const struct view *member_view(const struct member *m); /* borrowed until the next step */
int32_t member_controller(const struct member *m);      /* node ID, possibly ours; -1: unknown */
const struct controller *member_clockwork(const struct member *m); /* NULL unless controller */
/* As the controller last reported them; borrowed until the next step. */
const struct diagnoses *member_diagnoses(const struct member *m);
/* Returns the node ID of a Raft server, or -1 if unknown. address may be NULL. */
int32_t member_node_of(const struct member *m, uint64_t raft_id, const char *address);

struct member_facts {
    bool recovered, registered, data_runs, serving, leaving;
    uint64_t enforced, broker_epoch;
    uint8_t digest[32];
    int64_t lease_until_ms, clock_ahead_ms;
    uint64_t requests, forwarded;
    size_t waiting;
    int32_t reported_controller; /* by another node, while this one gets no lease; -1: none */
    int32_t stuck;               /* a removed node that still has its vote; 0: none */
    const char *stuck_why;
};
void member_facts(const struct member *m, struct member_facts *out);

#endif
