/* The control thread: Raft, the catalogue, the link to the other nodes and, on the controller, its
 * clockwork (placement/controller.h), on one libuv loop. A request goes
 *
 *   decide -> propose -> (durable) -> apply -> publish the view -> every data thread has switched
 *
 * and only then is it answered: what an answer says is in force (design 4). On the controller a
 * change of governance is answered when every node that may act has switched; other changes when
 * this node has. Requests are decided one after the other, each over everything that was applied
 * before; waiting for the switch holds nobody else up. A node that is not the controller sends its
 * requests there. Audit records are written to their file at apply. */
#ifndef CONTROL_CONTROL_H
#define CONTROL_CONTROL_H

#include "alarm/alarms.h"
#include "base/metrics.h"
#include "catalogue/catalogue.h"
#include "identity/cluster_file.h"
#include "link/link.h"
#include "placement/controller.h"
#include "placement/moves.h"
#include "raft/node.h"

struct control;
struct broker;
struct runtime_health;

/* Hooks come on the control thread and must not wait. */
struct control_hooks {
    void *arg;
    /* A new view is in force on this thread; the reference is the hook's. Leads to control_enforced
     * once the data thread runs. */
    void (*view)(void *arg, const struct view *v);
    /* This life of the node is registered: the data thread may run, with this view (borrowed) and
     * broker epoch; control_runs follows. Once. Views that come later are for the data thread too.
     */
    void (*registered)(void *arg, const struct view *v, uint64_t broker_epoch);
    /* This life was registered once more, with this broker epoch. */
    void (*epoch)(void *arg, uint64_t broker_epoch);
    /* The controller lets the node serve (it is not fenced any more). Once. */
    void (*serving)(void *arg);
    /* This node's view counts as confirmed until then, on CLOCK_BOOTTIME. */
    void (*lease)(void *arg, int64_t until_boot_ms);
    void (*isolated)(void *arg, bool is_isolated); /* MEMBER_DO_ISOLATED */
    void (*health)(void *arg, struct runtime_health *out);
    /* Asks for the broker's facts, to be given to control_report. */
    void (*want_report)(void *arg);
    /* Runs call(call_arg) on the data thread with the broker (runtime_ask_broker). */
    void (*with_broker)(void *arg, void (*call)(void *call_arg, struct broker *b), void *call_arg);
    /* Runs task(task_arg) on a thread that may wait for files. false: too much waits. */
    bool (*background)(void *arg, void (*task)(void *task_arg), void *task_arg);
    /* The node's certificate, or whom it trusts, is another one from now on, and its file has it.
     * Borrowed; on the thread of `background`. NULL: nobody wants to know. */
    void (*renewed)(void *arg, const struct link_identity *id);
    /* An admin API call that another node passes on. `call` is borrowed; give `to` to
     * control_http_answer, exactly once, from any thread. */
    void (*http)(void *arg, int32_t from, struct slice call, struct link_answer *to);
    /* control_leave has come to its end: leaderships are elsewhere, or time is up. */
    void (*left)(void *arg);
    /* The node must stop in order: it was removed, or its folder was emptied. Once. */
    void (*ended)(void *arg, const char *why, const char *what_to_do);
    /* The process must end at once. */
    void (*fatal)(void *arg, const char *why);
};

struct control_config {
    struct logstore *logs; /* NULL: log lines are not copied */
    const char *data;      /* path of the data folder */
    int dir_fd;            /* of it; borrowed */
    /* Who this node is: borrowed for the control's life. voters: one (this node alone) or the first
     * voters of the cluster; none: it joined and follows as an observer until it is promoted. */
    const struct link_bundle *bundle;
    const struct cluster_peers *peers;     /* known from before; borrowed during control_open */
    const char *peer_listen;               /* "": no link, a node that stays alone */
    const char *peer_advertise;            /* "": peer_listen with the port that was bound */
    bool plain;                            /* the link without TLS: loopback only */
    bool governance_off;                   /* for the first start of the cluster */
    bool governance_optional;              /* with governance_off: but contracts count */
    const char *admin_token_file;          /* the setting; may be NULL */
    bool has_tier_store;                   /* the node has the setting tier-store */
    const struct development *development; /* of writ dev, or NULL */
    const char *kafka_host;                /* what the node registers as */
    int kafka_port;
    const char *replica_host;
    int replica_port;
    const char *admin_url, *rack;
    const char *listeners; /* view_node.listeners */
    int64_t liveness_ms, lease_ms, election_ms;
    int64_t rebalance_ms;    /* placement/controller.h; 0: never */
    int64_t replace_ms;      /* likewise */
    int64_t group_lag_ms;    /* between two looks at how far groups are behind; 0: none */
    int64_t renew_before_ms; /* the node's certificate is renewed so long before its end; 0: five
                              * years */
    struct control_hooks hooks;
};

/* Opens the link, Raft and the catalogue and restores what the folder has. Then control_run: the
 * thread finds the cluster (or makes it) and registers the node when control_recovered was called.
 */
int control_open(struct control **out, const struct control_config *config, struct err *err);
int control_run(struct control *c, struct err *err);
const struct view *control_view(struct control *c); /* before control_run; a reference */
/* "host:port" of this node's link listener as others dial it; "" without one. */
const char *control_peer_address(const struct control *c);

/* From any thread. The log is recovered; clean: store_was_clean. */
void control_recovered(struct control *c, bool clean);
void control_runs(struct control *c); /* the data thread runs */
/* Orderly stop: leaderships of partitions and of Raft go to others, at most for grace_ms; then the
 * hook `left`. */
void control_leave(struct control *c, int64_t grace_ms);

typedef void (*control_answer)(void *arg,
                               struct result *result); /* takes it; on the control thread */

/* From any thread. control_ask takes the request. */
void control_ask(struct control *c, struct request *request, control_answer answer, void *arg);
void control_enforced(struct control *c, uint64_t version);
void control_report(struct control *c, const struct report *r); /* copied */
/* Runs `call` on the control thread with the catalogue. */
void control_call(struct control *c, void (*call)(void *arg, struct catalogue *catalogue),
                  void *arg);
/* Only within such a call. False if the other nodes may have made changes that this one lacks. */
bool control_catalogue_is_current(const struct control *c);

/* ---- The cluster: for the API. All from any thread; done() comes on the control thread, exactly
 * once, also when the thread ends; what it is given is borrowed for the call. ---- */

/* The node that this one takes for the controller, itself included, or -1. */
int32_t control_controller(struct control *c);

/* Passes an admin API call (bytes of the API's own form, copied) to another node. The answer is
 * what its hook `http` gave to control_http_answer. ERR_UNAVAILABLE: no answer in time, or the node
 * is unknown; whether it acted is not known then. */
void control_http(struct control *c, int32_t node, struct slice call, int64_t timeout_ms,
                  link_done done, void *arg);
void control_http_answer(struct control *c, struct link_answer *to, enum err_code code,
                         struct slice body /* copied */);

/* What only the controller knows of the nodes, as of now. On another node: controller_here is false
 * and there are only the members. */
struct control_cluster {
    int32_t controller;   /* -1: none known */
    bool controller_here; /* this node is it */
    const struct controller_node *node;
    size_t nodes_n;
    const struct controller_job *job;
    size_t jobs_n;
    const struct controller_move *move;
    size_t moves_n;
    const struct raft_node_member *member;
    size_t members_n;
    const int32_t *member_node; /* the node number of each member, -1: unknown */
    uint64_t term, commit_index, applied_index;
};
void control_cluster(struct control *c,
                     void (*done)(void *arg, const struct control_cluster *cluster), void *arg);

typedef void (*control_done)(void *arg, const struct err *err, struct slice text);
/* Changes of Raft's membership, on the controller. err NULL: done.
 * promote: an observer becomes a voter: when it has caught up; then its role is told to the
 * catalogue, in the name of the principal (both texts are copied).
 * forget: its Raft id goes: its folder was emptied, a join token for its number follows. Nothing to
 * do for a node without one.
 * The vote of a node that is being removed goes without being asked for, when it holds no replica
 * any more. */
void control_promote(struct control *c, int32_t node, struct slice principal,
                     struct slice correlation_id, control_done done, void *arg);
void control_forget(struct control *c, int32_t node, control_done done, void *arg);
/* The body of POST /v1/join (copied), on the controller: checks the proof, signs the certificate,
 * enters the node. text: the answer, a JSON object that proves itself by the token. err:
 * ERR_INVALID (form), ERR_DENIED (unknown, used or expired token, or a wrong proof), ERR_CONFLICT,
 * ERR_UNAVAILABLE (not the controller). */
void control_join(struct control *c, struct slice body, control_done done, void *arg);

/* A consumer group with its members, and how far it is behind, if this node coordinates it: its
 * leaders are asked. From any thread; done() comes once, on the control thread, with the object as
 * JSON (borrowed) or an error; not when the data thread ends meanwhile. */
enum control_group_error {
    CONTROL_GROUP_FOUND,
    CONTROL_GROUP_UNKNOWN,
    CONTROL_GROUP_ELSEWHERE, /* another node coordinates it, or none does */
    CONTROL_GROUP_LOADS,
    CONTROL_GROUP_BUSY,
    CONTROL_GROUP_STARTS, /* the node does not serve yet, or not any more */
};
typedef void (*control_group_done)(void *arg, enum control_group_error error, struct slice json);
void control_group(struct control *c, struct slice group_id, control_group_done done, void *arg);
/* Borrowed until done() is called. Slices with a NULL pointer do not filter. */
struct control_groups_query {
    struct slice after, prefix, state, protocol_type;
    size_t limit;
    bool (*sees)(const void *arg, struct slice id); /* called on the control thread */
    const void *sees_arg;
    /* Asked about each group that the caller sees; a lag of -1 is not known. NULL: all. */
    bool (*wants)(void *arg, struct slice id, int64_t lag, int64_t lag_ms, bool has_problem);
    void *wants_arg;
};
/* The first matching groups that this node coordinates, in the order of their ids, as a JSON array;
 * how far they are behind as of the last look. */
void control_groups(struct control *c, const struct control_groups_query *query,
                    control_group_done done, void *arg);
/* Of all groups, as of the last look. From any thread. */
void control_lag_metrics(struct control *c, struct metric_set *out);
/* Reports a queue that has just lost records or soon will, even if its leader has not opened it.
 * From any thread. */
void control_lag_alarms(struct control *c, struct alarms *out);
void control_metrics(struct control *c, struct metric_set *out); /* the others; from any thread */

/* The audit file does not fit the chain: shown in status until the next start. From any thread. */
void control_audit_damaged(struct control *c);

/* Numbers for status and metrics; a consistent enough copy, from any thread. */
enum control_phase {
    CONTROL_SEEKS,      /* no majority of the voters, no controller */
    CONTROL_FOLLOWS,    /* a controller is known, the catalogue or the registration is not there */
    CONTROL_REGISTERED, /* the data thread starts, or the node is fenced */
    CONTROL_SERVES,
};
/* Whether a wrong clock would be recognized after a restart of the process. */
enum control_clock_guard {
    CONTROL_GUARD_WORKS,
    CONTROL_GUARD_NO_BOOT_ID,
    CONTROL_GUARD_NOT_WRITTEN
};
/* The connections of the link to and from a peer. */
struct control_peer {
    int32_t node;
    struct control_lasting {
        bool is_open, lasts; /* lasts: it has been open, or closed, for several seconds */
        int64_t since_ms;
    } out, in;
};
struct control_facts {
    enum control_phase phase;
    char waits_for[160];            /* why it does not serve, or has no controller; else "" */
    bool ready;                     /* this node is the controller and may decide */
    int32_t controller;             /* -1: none known */
    int64_t no_controller_since_ms; /* thread_boot_ms; 0: there is one */
    bool majority_lost;             /* this node is a voter and is connected to no majority */
    bool is_unreachable;            /* it reaches a majority, but no majority reaches it */
    int32_t unreached_controller;   /* one that only other nodes reach; -1: none */
    int64_t serves_since_ms;        /* with a controller; thread_boot_ms; 0: it does not */
    bool voter;
    uint64_t version, enforced_version;
    uint8_t digest[32];
    uint64_t applied_index; /* of the catalogue */
    uint64_t broker_epoch;
    int64_t lease_left_ms;
    int64_t clock_ahead_ms; /* of the controller's */
    struct {
        bool sure, wrong, jumped;    /* placement/clock.h */
        int64_t off_ms;              /* the machine's clock less the time that is used */
        int64_t doubted_ms, left_ms; /* for how long; until it is believed with nobody to ask */
        enum control_clock_guard guard;
    } clock;
    uint64_t audit_seq;
    bool audit_damaged;  /* the file does not continue the catalogue's chain */
    bool digests_differ; /* on the controller: after the same changes */
    uint64_t requests, waiting, forwarded;
    uint64_t longest_step_ns; /* of this thread: decide, apply, snapshot */
    uint64_t state_bytes;
    struct raft_node_metrics raft;
    struct raft_node_member member[RAFT_NODE_MEMBERS_MAX];
    int32_t member_node[RAFT_NODE_MEMBERS_MAX];
    size_t members_n;
    struct controller_node node[LINK_PEERS_MAX]; /* on the controller */
    size_t nodes_n;
    /* Ends of validity, milliseconds since the epoch: of the certificate in use, of the
     * authority's, and of the one that the node got since its start (0: none). */
    int64_t cert_expires_ms, authority_expires_ms, cert_renewed_ms;
    bool linked; /* there is a link */
    struct link_stats link;
    struct control_peer peer[LINK_PEERS_MAX];
    size_t peers_n;
};
void control_facts(struct control *c, struct control_facts *out);

/* Answers what waits with ERR_UNAVAILABLE and joins; what is asked later is refused at
 * control_free. */
void control_stop(struct control *c);
void control_free(struct control *c);

#endif
