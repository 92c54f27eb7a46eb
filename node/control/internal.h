/* Private declarations of the control module, all used on the control thread. The core
 * (member/member.h) makes the decisions. These files feed it events and execute its effects. No
 * file calls one listed above it.
 *
 *   control.c    lifecycle, messages from other threads, the event loop
 *   link.c       the link to other nodes, and dispatch of what arrives on it
 *   effects.c    execution of the core's effects
 *   begin.c      initial input of the core
 *   status.c     data for status, metrics and the API
 *   raft.c       the state machine under Raft, and Raft's messages over the link
 *   peers.c      the list of other nodes
 *   report.c     reports from the brokers of all nodes
 *   lag_poll.c   consumer group lag (lag.c, group_list.c, group_describe.c)
 *   usage_poll.c sizes and traffic of replicas, for the controller
 *   audit.c      audit records that a snapshot skipped
 *   join.c       responses to joining nodes
 *   renew.c      the node's certificate
 *   log_copies.c copies of log lines for other nodes
 *   clock.c      wall-clock time
 *   step.c       a step of the core
 *   fitness.c    measurements for heartbeats (disk_probe.c)
 *   post.c       messages to this thread */
#ifndef CONTROL_INTERNAL_H
#define CONTROL_INTERNAL_H

#include "catalogue/access/node_keys.h"
#include "control/control.h"

#include "auditstore/auditlog.h"
#include "member/member.h"
#include "placement/clock.h"
#include "threads/inbox.h"
#include "threads/thread.h"

#include <pthread.h>

enum {
    CONTROL_SLICE_NS = 10000000, /* time for long work in each loop iteration */
};

struct answered;
struct auditing;
struct call;
struct fitness_watch;
struct gathering;
struct lagging;
struct log_copies;
struct peer_releases;
struct peering;
struct renewing;
struct telling;
struct transfers;

struct control {
    struct control_config config;
    uv_loop_t loop;
    uv_timer_t tick, pump;
    uv_idle_t idle; /* runs while there is long work */
    uv_prepare_t before_poll;
    uv_check_t after_poll;
    struct inbox inbox;
    pthread_t thread;
    bool running, stopping, ended;
    bool data_runs, serving;
    bool show; /* `shown` needs updating */

    struct member *member;
    struct member_voter voter[LINK_VOTERS_MAX]; /* the initial voters, for the core */
    struct member_effects effects;              /* executed at the end of this iteration */
    bool carrying;
    struct answered *answered; /* requests to be freed */
    struct call *calls;        /* waiting until no entry is being applied; newest first */

    struct link *link;      /* NULL: a standalone node */
    char peer_address[300]; /* as others dial it; "" without a link */

    struct raft_node *raft;
    enum raft_node_state raft_state;
    struct member_raft raft_seen; /* at the last step */
    bool raft_moves;              /* Raft is calling back from within a state change */
    uint64_t raft_missed_term;    /* the highest one in a message that a stuck disk kept out */
    char raft_address[320];       /* "<node>@<address>", as Raft's configuration has it */
    struct transfers *transfers;

    struct clock clock;
    struct auditlog audit;
    struct auditing *auditing;
    struct copy_files *copies;
    struct fitness_watch *fitness;
    struct gathering *gathering;
    struct lagging *lagging;
    struct log_copies *log_copies;
    struct peering *peering;
    struct peer_releases *releases;
    uint64_t kept_version; /* catalogue_image.c */
    int64_t keep_again_ms;
    enum view_level marked_level;     /* of the data directory's format */
    struct node_keys registered_keys; /* the member borrows them */
    struct own_request {
        bool is_pending;
        int64_t again_ms;
    } keys_request, secrets_request; /* node_keys.c */
    struct renewing *renewing;
    struct telling *telling;
    struct {
        bool is_pending[MEMBER_NODES_MAX]; /* by position in the view */
        int64_t next_ms;
        unsigned collecting; /* reports that this node's data thread is making */
    } usage;

    pthread_mutex_t lock; /* protects `shown` */
    struct control_facts shown;
};

static inline int32_t control_self(const struct control *c)
{
    return c->config.bundle->identity.node_id;
}

/* Raft does not tell a voter that it was removed, so the catalogue is consulted too. */
static inline bool control_is_voter(const struct control *c)
{
    const struct view_node *n = view_node_by_id(member_view(c->member), control_self(c));
    return c->raft && raft_node_role(c->raft) == RAFT_NODE_VOTER &&
           !(n && slice_eq_str(n->role, "observer"));
}

/* post.c: messages from other threads, handled by receive() in control.c. */
enum message {
    MESSAGE_ASK,
    MESSAGE_ENFORCED,
    MESSAGE_REPORT,
    MESSAGE_CALL,
    MESSAGE_DAMAGED,
    MESSAGE_RECOVERED,
    MESSAGE_RUNS,
    MESSAGE_LEAVE,
    MESSAGE_HTTP,
    MESSAGE_HTTP_ANSWER,
    MESSAGE_CLUSTER,
    MESSAGE_MEMBER,
    MESSAGE_JOIN,
    MESSAGE_TASK,
    MESSAGE_STOP
};
/* The payload of a message. */
struct call {
    struct call *next; /* in control.calls */
    void (*call)(void *arg, struct catalogue *catalogue);
    void (*cluster)(void *arg, const struct control_cluster *cluster);
    void (*task)(struct control *c, void *arg);
    link_done answered;
    control_done done;
    control_answer answer; /* of a request */
    struct request *request;
    void *arg;
    int32_t node;
    bool forget;
    size_t principal_n; /* length of the principal in body; the correlation ID follows */
    int64_t timeout_ms;
    struct link_answer *to;
    enum err_code code;
    struct bytes body;
};
struct report_copy {
    struct report report;
    struct arena arena;
};
void control_post(struct control *c, enum message kind, uint64_t id, void *p);
/* Runs task on the control thread, or in control_free if that thread has ended. May be called
 * from any thread. */
void control_task(struct control *c, void (*task)(struct control *c, void *arg), void *arg);

/* fitness.c */
void fitness_open(struct control *c);
void fitness_free(struct control *c);
void fitness_tick(struct control *c, int64_t now_ms);
void fitness_look(const struct control *c, struct member_now *now);
bool fitness_is_disk_stuck(const struct control *c);

/* step.c */
/* Passes an event to the core. Its effects are executed at the end of this loop iteration. */
void control_step(struct control *c, const struct member_event *ev);
/* Runs long work for one time slice, or to completion if the thread has not started. */
void control_turns(struct control *c);
int control_restore(struct control *c, struct slice image, struct err *err);
void control_measure(struct control *c, uint64_t start_ns);
/* Submits a request from the control thread itself. The callback also runs on that thread. */
void control_own(struct control *c, struct request *r, control_answer answer, void *arg);

/* raft.c */
int state_open(struct control *c, struct err *err);
void state_message(struct control *c, int32_t from, struct slice body, bool chunk);
void state_free(struct control *c);
void state_tick(struct control *c, int64_t now_ms);
void state_ask(struct control *c, struct member_effect *e); /* PROPOSE, ADD, ... */

/* status.c */
void connections_show(const struct control *c, struct control_facts *f, int64_t now_ms);
void control_show(struct control *c);
void control_give_cluster(struct control *c,
                          void (*done)(void *arg, const struct control_cluster *cluster),
                          void *arg);

/* effects.c */
/* Shuts the node down cleanly and reports why, when it cannot continue under its identity. */
void control_end(struct control *c, const char *why, const char *what_to_do);
void control_carry(struct control *c);
bool control_free_some(struct control *c); /* frees completed requests; false: done */

/* begin.c */
void begin_core(struct control *c);

/* link.c */
int link_begin(struct control *c, struct err *err);

/* peers.c */
void peers_open(struct control *c); /* loads previously known peers */
void peers_free(struct control *c);
void peers_view(struct control *c, const struct view *now);
void keep_tick(struct control *c, int64_t now_ms); /* catalogue_image.c */
void peers_tick(struct control *c, int64_t now_ms);
bool peers_is_gone(const struct control *c, int32_t node);

/* peer_releases.c */
void peer_releases_open(struct control *c);
void peer_releases_tick(struct control *c, int64_t now_ms);
void peer_releases_connected(struct control *c, int32_t node);
void peer_releases_heard(struct control *c, int32_t node, struct slice heartbeat);
void peer_releases_forget(struct control *c, int32_t node);
bool peer_is_supported(const struct control *c, int32_t node);
int32_t
peer_releases_older(const struct control *c); /* a connected one that is rejected; -1: none */

/* report.c */
void report_want(struct control *c, uint64_t id);            /* of all nodes, for the core */
void report_ready(struct control *c, struct report_copy *r); /* this node's */
void report_asked(struct control *c, struct link_answer *to);
void report_tick(struct control *c, int64_t now_ms);
void report_free(struct control *c);

/* lag_poll.c */
void lagging_open(struct control *c);
void lag_asked(struct control *c, struct slice body, struct link_answer *to);
void lag_tick(struct control *c, int64_t now_ms);
void lagging_free(struct control *c);
/* Gets one group's last measured lag. Returns false if it was not measured. */
struct lag_sums;
bool lag_last_sums(struct control *c, struct slice group_id, struct lag_sums *out);

/* usage_poll.c */
void usage_poll_tick(struct control *c, int64_t now_ms);
void usage_poll_asked(struct control *c, struct slice body, struct link_answer *to);

/* join.c */
void join_begin(struct control *c, struct slice body, control_done done, void *arg);

/* format_mark.c */
void format_mark_tick(struct control *c);

/* node_keys.c */
/* This node's keys, with its token for that admin token. */
void keys_make(const struct control *c, const uint8_t admin_sha256[32], struct node_keys *out);
/* Has the catalogue recorded them for the current admin token? */
bool keys_are_recorded(const struct control *c);
/* Must the admin token that is in `b` be kept in ADMIN_TOKEN_FILE when `b` gives it up? */
bool keys_must_keep_admin_token(const struct control *c, const struct link_bundle *b);
void keys_tick(struct control *c, int64_t now_ms);

/* renew.c */
void renew_open(struct control *c);
void renew_free(struct control *c);
void renew_tick(struct control *c, int64_t now_ms);
void renew_asked(struct control *c, int32_t from, struct slice body, struct link_answer *to);
void renew_facts(const struct control *c, struct control_facts *out);

/* audit.c */
int audit_open(struct control *c, struct err *err);
void audit_free(struct control *c);
void audit_record(struct control *c, uint64_t seq, struct slice line);
void audit_asked(struct control *c, struct slice body, struct link_answer *to);
void audit_tick(struct control *c, int64_t now_ms);
void audit_damaged(struct control *c); /* a comparison with the catalogue failed */
int32_t audit_next_node(struct control *c, size_t *turn); /* -1: none is connected */
void audit_check_end(struct control *c);

/* log_copies.c */
void log_copies_open(struct control *c);
void log_copies_stop(struct control *c); /* no further message is posted */
void log_copies_tick(struct control *c);
void log_copies_asked(struct control *c, struct slice body, struct link_answer *to);

/* clock.c */
void clock_open(struct control *c);
void clock_free(struct control *c);
enum control_clock_guard clock_guard(const struct control *c);
void clock_tick(struct control *c, int64_t now_ms);
void clock_asked(struct control *c, struct link_answer *to);

#endif
