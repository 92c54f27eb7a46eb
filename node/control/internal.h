/* The inside of the room: what its files share, all of it on the control thread. The rules are the
 * core's (member/member.h); these bring it what happens and carry out what it says. None calls
 * one that stands above it here.
 *
 *   control.c     life, messages from other threads, the turns of the loop
 *   link.c        the link to the other nodes, and who answers what comes over it
 *   effects.c       what the core says is carried out
 *   begin.c       what the core begins with
 *   status.c       what status, metrics and the API are told
 *   raft.c        the state machine under Raft, Raft's messages over the link
 *   peers.c       who the other nodes are
 *   report.c      facts of the brokers, from all nodes
 *   lag_poll.c     how far consumer groups are behind (lag.c, group_list.c, group_describe.c)
 *   audit.c       audit records that a snapshot skipped
 *   join.c        nodes that join: what the cluster answers
 *   renew.c       the node's certificate
 *   clock.c       what time of the day it is
 *   step.c        a step of the core
 *   post.c        messages to this thread */
#ifndef CONTROL_INTERNAL_H
#define CONTROL_INTERNAL_H

#include "control/control.h"

#include "auditstore/auditlog.h"
#include "member/member.h"
#include "placement/clock.h"
#include "threads/inbox.h"
#include "threads/thread.h"

#include <pthread.h>

enum {
    CONTROL_SLICE_NS = 10000000, /* long work goes on for so long in each turn of the loop */
};

struct answered;
struct auditing;
struct call;
struct gathering;
struct lagging;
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
    bool show; /* what others are told has changed */

    struct member *member;
    struct member_voter voter[LINK_VOTERS_MAX]; /* the first ones, for the core */
    struct member_effects effects;              /* to be carried out at the end of this turn */
    bool carrying;
    struct answered *answered; /* requests to be freed */
    struct call *calls;        /* that wait until no entry is being applied; the last first */

    struct link *link;      /* NULL: a node that stays alone */
    char peer_address[300]; /* as others dial it; "" without a link */

    struct raft_node *raft;
    enum raft_node_state raft_state;
    struct member_raft raft_seen; /* at the last step */
    bool raft_moves;              /* it calls back from inside */
    char raft_address[320];       /* "<node>@<address>", as Raft's configuration has it */
    struct transfers *transfers;

    struct clock clock;
    struct auditlog audit;
    struct auditing *auditing;
    struct gathering *gathering;
    struct lagging *lagging;
    struct peering *peering;
    uint64_t kept_version; /* catalogue_image.c */
    int64_t keep_again_ms;
    struct renewing *renewing;
    struct telling *telling;

    pthread_mutex_t lock; /* of `shown` */
    struct control_facts shown;
};

static inline int32_t control_self(const struct control *c)
{
    return c->config.bundle->identity.node_id;
}

/* post.c: what other threads send; receive (control.c) takes it. */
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
/* What comes with a message. */
struct call {
    struct call *next; /* of those that wait */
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
    size_t principal_n; /* of body: then comes the correlation id */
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
/* From any thread: runs task on the control thread; when that has ended, in control_free. */
void control_task(struct control *c, void (*task)(struct control *c, void *arg), void *arg);

/* step.c */
/* The core hears of it; what it says to that is carried out at the end of this turn of the loop. */
void control_step(struct control *c, const struct member_event *ev);
/* Long work, for one slice; before the thread runs: to its end. */
void control_turns(struct control *c);
int control_restore(struct control *c, struct slice image, struct err *err);
void control_measure(struct control *c, uint64_t start_ns);
/* A request of this thread's own; the answer comes on it. */
void control_own(struct control *c, struct request *r, control_answer answer, void *arg);

/* raft.c */
int state_open(struct control *c, struct err *err);
void state_message(struct control *c, int32_t from, struct slice body, bool chunk);
void state_free(struct control *c);
void state_tick(struct control *c, int64_t now_ms);
void state_ask(struct control *c, struct member_effect *e); /* PROPOSE, ADD, ... */

/* status.c */
void control_show(struct control *c);
void control_give_cluster(struct control *c,
                          void (*done)(void *arg, const struct control_cluster *cluster),
                          void *arg);

/* effects.c */
/* The node cannot go on as this node: it stops in order and says why. */
void control_end(struct control *c, const char *why, const char *what_to_do);
void control_carry(struct control *c);
bool control_free_some(struct control *c); /* requests that were answered; false: all are free */

/* begin.c */
void begin_core(struct control *c);

/* link.c */
int link_begin(struct control *c, struct err *err);

/* peers.c */
void peers_open(struct control *c); /* those known from before */
void peers_free(struct control *c);
void peers_view(struct control *c, const struct view *now);
void keep_tick(struct control *c, int64_t now_ms); /* catalogue_image.c */
void peers_tick(struct control *c, int64_t now_ms);
bool peers_is_gone(const struct control *c, int32_t node);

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
/* Of one group at the last look. False: it was not measured. */
struct lag_sums;
bool lag_last_sums(struct control *c, struct slice group_id, struct lag_sums *out);

/* join.c */
void join_begin(struct control *c, struct slice body, control_done done, void *arg);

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
void audit_damaged(struct control *c); /* as somebody found who compared it with the catalogue */
void audit_check_end(struct control *c);

/* clock.c */
void clock_open(struct control *c);
void clock_free(struct control *c);
enum control_clock_guard clock_guard(const struct control *c);
void clock_tick(struct control *c, int64_t now_ms);
void clock_asked(struct control *c, struct link_answer *to);
/* The controller's time, as its answer to a heartbeat has it. */
void clock_answered(struct control *c, int32_t controller, int64_t time_ms);

#endif
