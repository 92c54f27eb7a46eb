/* The broker: composes wire, admit, log, replica, group and txn. One shape: state, event, now ->
 * effects. It owns whole connections and partitions; a step runs to its end, cannot fail and cannot
 * re-enter. What is done with each of Kafka's requests is handed in (broker_config.handlers). */
#ifndef BROKER_BROKER_H
#define BROKER_BROKER_H

#include "admit/admit.h"
#include "base/buf.h"
#include "base/metrics.h"
#include "broker/listener.h"
#include "broker/unused.h"
#include "broker/work.h"
#include "catalogue/report.h"
#include "catalogue/request.h"
#include "catalogue/view.h"
#include "group/group.h"
#include "log/store.h"
#include "policy/access/access.h"
#include "tier/config.h"

struct broker;
struct handler;
struct issuer_groups;
struct tier_op;

/* Tokens of OAUTHBEARER. check: called on any thread; true, and whom the token is of, and until
 * when (of the day, 0: for ever). NULL: that mechanism is not offered. */
struct broker_tokens {
    bool (*check)(const void *arg, struct slice token, int64_t now_ms, char user[128],
                  int64_t *expires_ms, struct issuer_groups *groups);
    const void *arg;
};

struct broker_config {
    int32_t node_id;
    struct slice advertised_host; /* copied */
    int32_t advertised_port;
    enum after_handover after_handover;     /* of the first listener */
    const struct broker_listener *listener; /* further ones, borrowed while the broker lives */
    size_t listeners_n;
    struct slice log_dir;    /* path of the data folder, for DescribeLogDirs; copied */
    bool auto_create_topics; /* only where governance is off */
    int32_t default_partitions;
    int32_t default_replicas;  /* 0: as many as there are nodes, at most 3 */
    int64_t max_request_bytes; /* a frame; enforced by the runtime, told in errors */
    int64_t fetch_max_bytes;
    int64_t max_connections;       /* of clients; 0: no limit */
    int64_t request_memory_bytes;  /* the runtime's budget for clients' requests; 0: none */
    uint64_t replay_memory_bytes;  /* bound of the replay memory of signed topics */
    uint64_t once_memory_bytes;    /* ... and of the ids that are stored once; 0: 256 MiB */
    uint32_t once_flush_ids;       /* for tests: so many IDs are written to a file; 0: by memory */
    bool saves_flows;              /* in the data directory */
    int64_t telemetry_interval_ms; /* at most 5 minutes; 0: telemetry is off */
    int64_t idempotency_window_ms; /* how long idempotency keys are remembered; 0: 15 min */
    uint64_t broker_epoch;         /* of this life's registration; EVENT_EPOCH changes it */
    int64_t replica_lag_ms;        /* a follower that has not caught up for so long leaves the ISR;
                                    * 0: 10 s */
    int64_t replica_wait_ms;       /* of a follower's long poll; 0: 500 ms */
    int64_t replica_fetch_max_bytes; /* of one answer to a follower; 0: 16 MiB */
    /* Of a round of compaction (log/clean.h); 0: 128 MiB, 4 MiB. */
    uint64_t compaction_memory_bytes, compaction_step_bytes;
    /* The background scrub reads so many bytes a second (0: there is none), and begins this often.
     */
    int64_t scrub_bytes, scrub_interval_ms;
    int64_t copy_bytes; /* a second, fetched for replicas that a move adds here; 0: no limit */
    /* Writes to governed topics need a lease (EVENT_LEASE). Off for a node that decides alone. */
    bool lease_checked;
    /* It serves a temporary copy of a data directory: its own replica is enough for every
     * partition, and nothing is deleted or compacted. */
    bool borrowed;
    bool spans;                 /* emit EFFECT_SPAN */
    struct group_config groups; /* all zero: group_config_default; the seed is the broker's */
    int32_t groups_partitions;  /* of __consumer_offsets, when this cluster makes it; 0: 16 */
    int32_t transaction_timeout_max_ms; /* 0: 15 minutes */
    uint64_t seed;
    /* Who answers Kafka's requests: by WIRE_SLOT, WIRE_API_SLOTS places (kafka/handlers.h). */
    const struct handler *const *handlers;
    access_function *access;  /* who may do what; NULL: the view's rules */
    uint8_t login_secret[32]; /* random, of this process: for nonces and what is remembered */
    int64_t login_session_ms; /* who has logged in does it again within this time; 0: never */
    struct broker_tokens tokens;
    uint64_t verify_in_pool_above_bytes; /* for the ranges of fetches; 0: never */
    struct tier_config tier;
};

enum event_kind {
    EVENT_TICK,
    EVENT_CONN_OPEN,
    EVENT_REQUEST,
    EVENT_CONN_CLOSED,
    EVENT_DISK_DONE,
    EVENT_JUDGED,
    EVENT_WORKED,
    EVENT_VIEW,
    EVENT_CATALOGUE,
    EVENT_READ_DONE,
    EVENT_SPACE,
    EVENT_PEER_RESPONSE, /* node, frame: one answer of that node's replica port */
    EVENT_PEER_CLOSED,  /* node: the connection could not be made, or has ended; what was sent on it
                         * gets no answer */
    EVENT_LEASE,        /* lease_until_ms: how long this node's view counts as confirmed */
    EVENT_EPOCH,        /* id: the broker epoch of this life's registration */
    EVENT_GROUP_DELETE, /* group: an operator deletes it; id, below 2^63, comes back with the effect
                         */
    EVENT_RESET,        /* empties a node of writ dev (reset.h); id as for GROUP_DELETE */
    EVENT_STOP,         /* the node is stopping: what is stored late is stored now */
    EVENT_TIER_DONE,    /* tier_op, with its result */
    EVENT_ISOLATION,    /* id: 1 if the node has no lease and reaches no majority, else 0 */
    EVENT_PEER_RECEIVING, /* node: more of a long response has arrived */
};

/* Who is at the other end of a connection (EVENT_CONN_OPEN, event.node). */
enum {
    PEER_CLIENT = -1,   /* the client port */
    PEER_UNPROVEN = -2, /* the replica port in plain mode: the id in its Fetch is believed */
    /* 0 and above: the replica port; the node whose certificate it showed */
};

static inline bool peer_is_node(int32_t node)
{
    return node != PEER_CLIENT;
}

struct event {
    enum event_kind kind;
    uint64_t conn;                 /* CONN_*, REQUEST: never reused */
    struct slice peer;             /* CONN_OPEN: "127.0.0.1:5000" */
    struct broker_visitor visitor; /* CONN_OPEN: of clients; borrowed during the step */
    int64_t connections_left; /* CONN_OPEN: that descriptors allow, with this one; 0: no limit */
    struct buf *frame;        /* REQUEST: one frame without its length; the reference is taken */
    uint64_t id;              /* DISK_DONE, JUDGED, READ_DONE: the effect's id */
    int status;               /* DISK_DONE, READ_DONE: 0 or -errno */
    struct admit_job *job;    /* JUDGED: comes back */
    struct work *work;        /* WORKED: likewise */
    struct tier_op *tier_op;  /* TIER_DONE: taken */
    const struct view *view;  /* VIEW: the reference is taken */
    struct result *result;    /* CATALOGUE: taken */
    struct slice group;       /* GROUP_DELETE: borrowed during the step */
    struct broker_unused *unused; /* GROUP_DELETE, in place of `group`; borrowed until the effect */
    struct broker_deletion *deletion; /* GROUP_DELETE, with `group`; likewise, and may be NULL */
    uint64_t free_bytes, total_bytes, watermark_bytes; /* SPACE: of the volume */
    uint64_t reserved_bytes;                           /* SPACE: see struct volume_space */
    uint64_t sync_ns;                                  /* SPACE: store_set_sync_ns */
    int32_t node;    /* CONN_OPEN: PEER_*; PEER_*: the other node */
    int64_t boot_ms; /* CLOCK_BOOTTIME of this step, read right before it: leases are compared
                      * with it, because it goes on while a process is stopped */
    int64_t lease_until_ms; /* LEASE, on the same clock */
    /* What time of the day it is. 0: it is now_ms, as in tests. */
    struct {
        int64_t ms;
        int64_t or_ms; /* 0: sure of it. Else the clock is in doubt, and this may be the time as
                        * well: nothing is deleted because of its age, and who is in time by one of
                        * the two is in time */
    } time;
    const struct batch_notes *notes; /* with frame: from broker_inspect, or NULL; borrowed */
    /* DISK_DONE: the results that follow `id` and `status`, in order; borrowed. Those who wait
     * learn of all at once, so that one response carries the records of several partitions. */
    const struct disk_result *later;
    size_t later_n;
    /* Another step follows at once, if only a tick. This one leaves its writes and its requests to
     * leaders to it, so that what arrives together shares a sync and a message. */
    bool more_follow;
};

/* Checks the batches in the frame of an EVENT_REQUEST or EVENT_PEER_RESPONSE in advance, on any
 * thread (admit/batch_notes.h). The result may be NULL, and is freed with mem_free. */
struct batch_notes *broker_inspect(struct slice frame, bool is_response);

enum effect_kind {
    EFFECT_SEND,       /* parts, in order, on conn; whole responses with their length prefix, in the
                        * order of the connection's requests */
    EFFECT_CLOSE,      /* after what was sent before has gone */
    EFFECT_DISK,       /* op */
    EFFECT_JUDGE,      /* job to the pool; comes back as EVENT_JUDGED */
    EFFECT_ADMIT,      /* conn has logged in, as its listener wants */
    EFFECT_WORK,       /* work to the pool; comes back as EVENT_WORKED */
    EFFECT_CATALOGUE,  /* request to the catalogue; comes back as EVENT_CATALOGUE */
    EFFECT_READ,       /* bring `range` into the page cache (a reader thread, at its own pace);
                        * READ_DONE with read_id. The broker then checks its CRCs: a cold disk never
                        * holds the loop */
    EFFECT_REJECTION,  /* an entry for the ledger */
    EFFECT_SPAN,       /* a produced batch that may be traced has its result */
    EFFECT_TRACE_NOTE, /* note, for the ledger */
    EFFECT_VIEW_ENFORCED, /* this broker has switched to the view version */
    EFFECT_FATAL,         /* message: the process must end (failed journal) */
    EFFECT_PEER_SEND,  /* part, in order, to the replica port of `node` at host:port; dialled when
                        * there is no connection to it. One request with its length prefix.
                        * no_answer: it has none */
    EFFECT_GROUP_DONE, /* id of the event; error: 0, NON_EMPTY_GROUP, GROUP_ID_NOT_FOUND,
                        * NOT_COORDINATOR (not here), or one that asks to try again */
    EFFECT_PEER_CLOSE, /* the connection to `node`: it broke the protocol, or is not needed */
    EFFECT_RESUME,     /* conn: its pause is over, it may be read from again */
    EFFECT_TIER,       /* tier_op to the object store; comes back as EVENT_TIER_DONE */
};

/* A piece of a response: bytes, or a range of a segment file for sendfile. */
struct send_part {
    struct buf *buf; /* owned reference, or NULL: file range */
    struct slice bytes;
    struct plog_range range;
};

/* What became of a record that broke its contract: by the contract's mode. */
enum rejection_outcome {
    REJECTION_REFUSED,
    REJECTION_SHADOW,      /* stored all the same */
    REJECTION_QUARANTINED, /* stored in the topic's quarantine */
};

struct rejection {
    int64_t time_ms;
    struct slice topic;
    int64_t topic_created_ms; /* 0: not known */
    int32_t partition;
    int32_t batch_index;
    enum rejection_outcome outcome;
    enum verdict_code code;
    struct slice path, rule, detail;
    struct slice key_id, principal, client_id, correlation_id, trace_id;
    struct slice id_keys; /* an array of uint64_t: correlation_key of its other IDs */
    uint64_t contract_version;
    uint8_t digest[32]; /* SHA-256 of the value */
    uint32_t count;     /* 1; more when like ones of a batch are folded */
    uint32_t
        neighbours; /* other records rejected with its batch; in the first entry of the batch */
    bool login;     /* no record: a login that failed. principal, client_id; detail: why; path: from
                     * which address; rule: by which mechanism */
    int16_t error;  /* with `request`: what the client was answered */
    const char *request; /* static. No record: a change by this request was refused. As a login, and
                          * topic: what it was about, "Topic/shop.orders". With error 0 an anonymous
                          * client has made the change, and this is its action in the audit log */
};

struct effect {
    enum effect_kind kind;
    uint64_t conn;
    struct send_part *part; /* SEND: array in the effects' arena */
    size_t parts_n;
    struct disk_op op;             /* DISK: taken */
    struct admit_job *job;         /* JUDGE: taken until it comes back */
    struct work *work;             /* WORK: the same */
    struct tier_op *tier_op;       /* TIER: the same */
    struct request *request;       /* CATALOGUE: taken */
    struct rejection rejection;    /* REJECTION: slices in the effects' arena */
    const struct batch_span *span; /* SPAN: in the effects' arena */
    const struct trace_note *note; /* TRACE_NOTE: in the effects' arena */
    uint64_t version;              /* VIEW_ENFORCED */
    uint64_t read_id;              /* READ */
    bool read_first;               /* READ: others of this node's readers may wait for it */
    struct plog_range range;       /* READ */
    uint64_t id;                   /* GROUP_DONE */
    int16_t error;                 /* GROUP_DONE: Kafka's code */
    const char *message;           /* CLOSE, FATAL: why; in the effects' arena */
    int32_t node;                  /* PEER_* */
    struct slice host;             /* PEER_SEND: in the effects' arena */
    int32_t port;
    bool no_answer; /* PEER_SEND */
    bool at_once;   /* CLOSE: at a limit; what has not been sent is dropped */
};

struct effects {
    struct effect *effect;
    size_t n, cap;
    struct arena arena; /* reset by effects_clear */
};
/* Zero-initialise. The shell takes a thing by clearing its place: part[i].buf = NULL, op.part =
 * NULL with parts_n = 0, job = NULL, work = NULL, tier_op = NULL, request = NULL. effects_clear
 * releases what was not taken and empties the list; memory is kept for the next step. effects_free
 * gives it back. */
void effects_clear(struct effects *fx);
void effects_free(struct effects *fx);

int broker_new(struct broker **out, const struct broker_config *config, struct disk *disk,
               const struct store_config *store_config, int64_t now_ms, struct err *err);
void broker_free(struct broker *b);
bool broker_was_clean(const struct broker *b);    /* its log at open: log/store.h */
bool broker_has_deferred(const struct broker *b); /* store_has_deferred */

/* Pre: an EVENT_VIEW comes before any connection. now_ms is a clock that only runs, as that of
 * broker_new: for sessions, time-outs, retries and all that waits. What time of the day it is says
 * the event. Effects are appended to *out; carry them out in their order. */
void broker_step(struct broker *b, const struct event *ev, int64_t now_ms, struct effects *out);
int64_t broker_deadline_ms(const struct broker *b); /* when the next EVENT_TICK is needed */
void broker_check_invariants(const struct broker *b);

/* Requests of a connection that are not answered yet: the shell reads no further beyond a limit.
 * BROKER_CONN_PAUSED: it has used up its quota or its share of the request memory, and is not read
 * from at all, until EFFECT_RESUME. */
#define BROKER_CONN_PAUSED UINT32_MAX
uint32_t broker_conn_pending(const struct broker *b, uint64_t conn);
/* The client has closed its side, so a pause no longer stops reading. Between steps. */
void broker_conn_hung_up(struct broker *b, uint64_t conn);
/* Would closing it end locks of a share consumer? Then it is not idle. */
bool broker_conn_holds_locks(const struct broker *b, uint64_t conn);
/* A request of it has held the thread for so long (of its quota). Between steps. */
void broker_conn_took(struct broker *b, uint64_t conn, uint64_t took_ns);

/* All responses are on their way: time for work that nobody waits for yet. Between steps. */
void broker_idle(struct broker *b);

/* What clients have done lately (access/seen.h). */
const struct access_seen *broker_seen(struct broker *b);
/* At an orderly end: writes it, for the next start. */
void broker_keep_seen(struct broker *b);

/* Who writes and reads (flows/flows.h), and what clients report. Others on the broker's thread may
 * add to the tables. */
struct flows *broker_flows(struct broker *b);
struct telemetry *broker_telemetry(struct broker *b);
void broker_save_flows(struct broker *b); /* at a clean shutdown */

/* Facts for report, status and metrics; called on the broker's thread. time_ms: of the day. */
void broker_report(const struct broker *b, int64_t time_ms, struct arena *a, struct report *out);
void broker_metrics(const struct broker *b, struct metric_set *out);
/* What retention takes later, because a release before this one kept it: log/store.h. */
void broker_spared(const struct broker *b, struct store_spared *out);
/* The disk takes no records, and waiting does not help: who leads here cannot be written to. */
bool broker_is_full(const struct broker *b);
const struct store *broker_store(const struct broker *b); /* for log/tail.h */
bool broker_is_pressed(const struct broker *b);           /* store_is_pressed */
/* ---- groups and their lag (lag.c) ---- */

/* The shard that coordinates the group here, or the Kafka error (as FindCoordinator and the
 * coordinators' own APIs say it). */
int16_t broker_group(struct broker *b, struct slice group_id, const struct group_shard **out);
/* All groups here with what they have committed (group_walk), a step of at most `rows` at a time.
 * Zero-initialise the place. False: through. One such walk at a time. */
struct broker_walk {
    int32_t partition; /* of the internal topic: the next one, or the one that is being walked */
    bool inside;
};
bool broker_groups_walk(struct broker *b, struct broker_walk *w, size_t rows,
                        void (*group)(void *arg, const struct group_fact *g),
                        void (*offset)(void *arg, const struct group_offset_fact *o), void *arg);
/* The progress of a share group that is coordinated here, in the place of committed offsets. */
void broker_group_queues(struct broker *b, struct slice group_id,
                         void (*offset)(void *arg, const struct group_offset_fact *o), void *arg);
/* The groups here in the order of their ids, from one id on, until visit returns false. */
void broker_groups_in_order(const struct broker *b, struct slice from, bool inclusive,
                            bool (*visit)(void *arg, const struct group_fact *g), void *arg);
const struct view *broker_view(const struct broker *b); /* borrowed; NULL before the first */
/* Id and leader (-1: none) of a partition by this node's view. False: there is none. */
bool broker_lag_place(const struct broker *b, struct slice topic, int32_t partition,
                      uint8_t topic_id[16], int32_t *leader);
struct broker_lag {
    bool known;         /* this node leads it, and knows how far it is */
    int64_t start, end; /* of what consumers can read: log start, and high watermark or first retry
                         * that is not due (or `first`, when no record is left below that) */
    int64_t first;   /* the first offset that is not read: `offset`, or the start; -1: time_ms may
                      * still change, and is not to be remembered */
    int64_t time_ms; /* since when the next record waits; -1: not known, or nothing is left */
};
/* A group stands at `offset`; -1: nobody knows where. The time is not looked up for time_of, whose
 * time the caller has, and where may_look is false. True: it was looked up (may read the disk). */
bool broker_lag_look(struct broker *b, const uint8_t topic_id[16], int32_t partition,
                     int64_t offset, int64_t time_of, bool may_look, struct broker_lag *out);

/* The consumer groups that this node coordinates. Facts are valid during the call. */
void broker_groups_each(const struct broker *b,
                        void (*visit)(void *arg, const struct group_fact *g), void *arg);

#endif
