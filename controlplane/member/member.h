/* One node's part in the cluster: who the controller is, requests to the catalogue, what a lease
 * allows, registration, who votes, and the entries that the node follows. Pure, in the one shape:
 *
 *   member_step(state, event, what is so now) -> effects
 *
 * Beside it stand Raft, the link to the other nodes, the data thread and files; the shell brings
 * what they say as events, and carries the effects out in their order. A request goes
 *
 *   decide -> MEMBER_DO_PROPOSE -> (durable) -> MEMBER_ON_ENTRY -> MEMBER_DO_VIEW -> enforced
 *
 * and is answered when what it says is in force. One owner thread. docs/internals/member.md tells
 * which file has which rule. */
#ifndef MEMBER_MEMBER_H
#define MEMBER_MEMBER_H

#include "catalogue/catalogue.h"
#include "placement/controller.h"

enum {
    MEMBER_TICK_MS = 50,         /* between two MEMBER_ON_TICK */
    MEMBER_REQUESTS_MAX = 10000, /* waiting; further ones are answered ERR_UNAVAILABLE */
    MEMBER_SERVERS_MAX = 16,
    MEMBER_NODES_MAX = 128,
    MEMBER_BLOCK_BYTES = 1 << 20, /* of one answer to who follows */
    MEMBER_IMAGE_MAX_BYTES = 256 << 20,
};

struct member;

/* ---- What is so as an event comes ---- */

enum member_raft_state {
    MEMBER_FOLLOWER, /* or candidate */
    MEMBER_LEADER,   /* elected, but what was committed before is not applied yet */
    MEMBER_READY,    /* may decide */
};

/* A server of Raft's configuration. */
struct member_server {
    uint64_t raft_id;
    int32_t node; /* member_node_of */
    bool self, votes;
    /* On the leader: how far its log is, and since when it has not answered; -1: it has not yet. */
    uint64_t match_index;
    int64_t silent_ms;
};

struct member_raft {
    enum member_raft_state state;
    bool open;    /* Raft runs; not so when the node stops */
    bool belongs; /* this node is in its configuration: follows its log, not the feed */
    uint64_t term;
    uint64_t leader_id; /* 0: none is known */
    int32_t leader;     /* its node */
    uint64_t commit_index, last_index;
    struct member_server server[MEMBER_SERVERS_MAX];
    size_t servers_n;
};

struct member_now {
    int64_t boot_ms; /* CLOCK_BOOTTIME: leases are compared with it */
    int64_t time_ms; /* of the day, as the node believes it */
    int64_t wall_ms; /* as its machine has it */
    struct member_raft raft;
    uint32_t data_age_ms, disk_age_ms; /* as in a heartbeat */
    bool full;
};

/* ---- Events ---- */

enum member_message { MEMBER_HEARTBEAT, MEMBER_HEARTBEAT_ANSWER, MEMBER_MOVED };
enum member_call { MEMBER_REQUEST, MEMBER_FEED };

enum member_outcome {
    MEMBER_APPLIED,
    MEMBER_NOT_APPLIED, /* safe to try again anywhere */
    MEMBER_UNKNOWN,     /* leadership was lost: it may be applied later, or never */
    MEMBER_REFUSED,     /* at once: code and why */
};

enum member_event_kind {
    MEMBER_ON_TICK,
    MEMBER_ON_TURN,      /* while member_is_busy: the next piece of long work */
    MEMBER_ON_RAFT,      /* Raft's state has changed */
    MEMBER_ON_ENTRY,     /* index, term, body: committed */
    MEMBER_ON_PROPOSED,  /* id, outcome, index: after the entry itself, when it was applied */
    MEMBER_ON_CHANGED,   /* id, outcome: of ADD, REMOVE or TRANSFER */
    MEMBER_ON_PEER,      /* node, yes: connected, or lost */
    MEMBER_ON_MESSAGE,   /* node, message, body */
    MEMBER_ON_CALL,      /* node, call, body, to: answered by MEMBER_DO_RETURN */
    MEMBER_ON_RETURN,    /* id, code, body: the answer to a call of this node */
    MEMBER_ON_ASK,       /* request (taken), to: answered by MEMBER_DO_ANSWER */
    MEMBER_ON_REPORT,    /* id, report */
    MEMBER_ON_ENFORCED,  /* index: this version, by the data thread */
    MEMBER_ON_RECOVERED, /* yes: the log was clean */
    MEMBER_ON_RUNS,      /* the data thread runs */
    MEMBER_ON_LEAVE,     /* within_ms */
    MEMBER_ON_PROMOTE,   /* node, body: who asks, text: correlation id, to */
    MEMBER_ON_FORGET,    /* node, to */
    MEMBER_ON_GONE,      /* yes: the node was removed; else another folder has its number */
    MEMBER_ON_ENDED,     /* the node ends, for a reason of the shell's */
    MEMBER_ON_STOP,      /* answers what waits; what comes later is refused */
};

struct member_event {
    enum member_event_kind kind;
    uint64_t id; /* of the effect that this answers */
    int32_t node;
    bool yes;
    enum member_message message;
    enum member_call call;
    struct slice body, text; /* borrowed */
    const char *why;         /* REFUSED, and what did not come about: a sentence */
    uint64_t index, term;
    enum member_outcome outcome;
    enum err_code code;
    void *to; /* the shell's: comes back with the answer */
    struct request *request;
    const struct report *report; /* borrowed */
    int64_t within_ms;
};

/* ---- Effects ---- */

enum member_effect_kind {
    MEMBER_DO_PROPOSE,     /* id, body */
    MEMBER_DO_ADD,         /* id, raft_id, text: address */
    MEMBER_DO_REMOVE,      /* id, raft_id */
    MEMBER_DO_TRANSFER,    /* id */
    MEMBER_DO_LEADER_LOST, /* raft_id: its process has ended */
    MEMBER_DO_SEND,        /* node (0: to all others of the view), message, body */
    MEMBER_DO_CALL,        /* id, node, call, body, within_ms */
    MEMBER_DO_RETURN,      /* to, code, body */
    MEMBER_DO_ANSWER,      /* to, request, result */
    MEMBER_DO_TOLD,        /* to, code, text: of PROMOTE and FORGET */
    MEMBER_DO_RECORD,      /* index: its number, body: a line of the audit log */
    MEMBER_DO_VIEW,        /* view, yes: the catalogue has changed, not only the controller */
    MEMBER_DO_LEASE,       /* until_ms: this node's view counts as confirmed */
    MEMBER_DO_TIME,        /* node, until_ms: the controller's time of the day */
    MEMBER_DO_REPORT,      /* id: what do the brokers hold? */
    MEMBER_DO_KEEP_EPOCH,  /* index: on the disk before anything else; else the process ends */
    MEMBER_DO_REGISTERED,  /* view, index: the broker epoch. The data thread may run. Once */
    MEMBER_DO_EPOCH,       /* index: registered once more */
    MEMBER_DO_SERVE,       /* the controller lets the node serve. Once */
    MEMBER_DO_LEFT,        /* leaderships are elsewhere, or time is up. Once */
    MEMBER_DO_END,         /* text, advice: the node must stop in order. Once */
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
/* Zero-initialise. The shell takes a thing by clearing its place; clear releases what was not
 * taken. */
void member_effects_clear(struct member_effects *fx);
void member_effects_free(struct member_effects *fx);

/* ---- Life ---- */

struct member_voter {
    int32_t node;
    uint64_t raft_id;
};

struct member_config {
    /* As it is registered; role, state and epochs are filled in here. Borrowed for the life. */
    struct view_node self;
    uint64_t last_epoch; /* as the folder has it; 0: none */
    bool linked;         /* others can be reached */
    int64_t liveness_ms, lease_ms, rebalance_ms;
    const struct member_voter *voter; /* the first ones; borrowed for the life */
    size_t voters_n;
    struct request *bootstrap; /* what makes the cluster, with its entropy; taken */
    uint8_t seed[32];          /* secret: ids and tokens come of it */
};

struct member *member_new(const struct member_config *config);
void member_free(struct member *m);

/* Before the first MEMBER_ON_TICK entries are applied, and nothing else happens. Effects are
 * appended. */
void member_step(struct member *m, const struct member_event *ev, const struct member_now *now,
                 struct member_effects *out);
/* Long work goes on with MEMBER_ON_TURN, as much at a time as the shell likes. */
bool member_is_busy(const struct member *m);
void member_check_invariants(const struct member *m);

/* The nodes that this one may ask for the controller, while it knows none. */
void member_set_known(struct member *m, const int32_t *node, size_t n);

/* ---- The state as an image ---- */

void member_image(struct member *m, struct bytes *out); /* appended; not while applying */
void member_image_of(struct catalogue *c, struct bytes *out);
/* The index that it had applied, and the part for catalogue_restore. */
int member_image_read(struct slice image, uint64_t *index, struct slice *state, struct err *err);
/* One that is not newer than what was applied is skipped. */
int member_restore(struct member *m, struct slice image, const struct member_now *now,
                   struct member_effects *out, struct err *err);

/* ---- Questions ---- */

/* Some entry has come and is not applied yet: nobody may look into the catalogue. */
bool member_is_applying(const struct member *m);
struct catalogue *member_catalogue(struct member *m);
const struct view *member_view(const struct member *m); /* borrowed until the next step */
int32_t member_controller(const struct member *m);      /* node, this one included; -1: unknown */
const struct controller *member_clockwork(const struct member *m); /* NULL: it is not here */
/* The node number of a Raft server; -1 unknown; address may be NULL. */
int32_t member_node_of(const struct member *m, uint64_t raft_id, const char *address);

struct member_facts {
    bool recovered, registered, data_runs, serving, leaving;
    uint64_t enforced, broker_epoch;
    uint8_t digest[32];
    int64_t lease_until_ms, clock_ahead_ms;
    uint64_t requests, forwarded;
    size_t waiting;
    int32_t stuck; /* a node that is removed, and keeps its vote; 0: none */
    const char *stuck_why;
};
void member_facts(const struct member *m, struct member_facts *out);

#endif
