/* The inside of the simulated cluster, shared by its files. */
#ifndef HARNESS_CLUSTER_IMPL_H
#define HARNESS_CLUSTER_IMPL_H

#include "harness/cluster.h"
#include "harness/sim_disk.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/map.h"
#include "base/mem.h"
#include "broker/partitions/partition.h" /* the logs, to be compared */
#include "catalogue/access/node_keys.h"
#include "catalogue/catalogue.h"
#include "member/member.h"
#include "placement/clock.h"

struct cluster;

enum {
    TOPICS = 4,
    PARTITIONS = 6,  /* three of the topic t.data, one of the governed g.notes, and: */
    GOVERNED = 3,    /* its place among them */
    SPLIT = 4,       /* of q.data, in mode quarantine: some records break its contract, */
    QUARANTINED = 5, /* and go here */
    DELETED = 2,     /* its records are deleted from the beginning now and then */
    WRITERS = 6,     /* of t.data: two on partition 0; one of g.notes; one of q.data */
    READERS = 6,
    COMMITTERS = 3,      /* groups that commit offsets */
    GROUPS = 3,          /* that have members */
    MIXED_GROUP = 2,     /* of both protocols; the others are classic */
    MEMBERS = 10,        /* of all */
    CLASSIC_MEMBERS = 7, /* of the classic ones */
    ASSIGNED = 3,        /* partitions that they share: those of t.data */
    GENERATIONS_MAX = 1024,
    MEMBER_SESSION_MS = 1500,
    MEMBER_REBALANCE_MS = 2000,
    MEMBER_WRITE_MS = 1500, /* until a coordinator gives up on a write */
    VALUES_MAX = 6000,      /* of one writer */
    WINDOW = 5,             /* batches under way */
    REPLICATION = 3, /* of t.data; g.notes has one replica, so that a leader that is cut off could
                      * still accept: only its lease keeps it from doing so */
    MIN_INSYNC = 2,
    ENTRIES_MAX = 20000,
    EPOCHS_MAX = 1024, /* of a leader: log starts told under later ones are not compared */
    LIVENESS_MS = 500,
    LEASE_MS = 2000,
    ELECTION_MS = 500,
};

enum item_kind {
    ITEM_DISK,
    ITEM_JUDGE,
    ITEM_WORK,
    ITEM_READ,
    ITEM_TIER, /* the response of a plain store */
    ITEM_TICK,
    ITEM_PUMP,    /* a connection has something to deliver, or its end to notice */
    ITEM_APPLY,   /* the next committed entry reaches a node */
    ITEM_COMMIT,  /* what a leader has proposed is committed, or waits for a majority */
    ITEM_CHANGE,  /* Raft's membership */
    ITEM_CONTROL, /* the control plane's tick */
    ITEM_TURN,    /* a piece of its long work */
    ITEM_CLOCK,   /* a look at the machine's clock */
    ITEM_VIEW,    /* reaches the data thread */
    ITEM_LETTER,  /* from another node's control plane */
    ITEM_RESULT,
    ITEM_RAFT, /* elections, catching up */
    ITEM_CLIENT,
    ITEM_FAULT,
    ITEM_START,
    ITEM_TIMER, /* cluster_after */
};

/* A request to the catalogue, with whoever waits for its answer. */
struct ask {
    struct ask *next; /* of the same node */
    enum ask_kind {
        ASK_BROKER,
        ASK_OPERATOR,
        ASK_JOIN,
        ASK_SCHEMA,
        ASK_GATEWAY,
        ASK_UNHEARD,
        ASK_ADMIN,
    } kind;
    int node; /* JOIN: who wants to join; SCHEMA: the registrar; GATEWAY, ADMIN: the call */
    struct request *request; /* owned, as soon as it is answered */
    struct result *result;
};

/* Between the control planes of two nodes. */
struct letter {
    enum { LETTER_MESSAGE, LETTER_CALL, LETTER_RETURN, LETTER_LOST } kind;
    int from;
    enum member_message message;
    enum member_call call;
    uint64_t number; /* CALL, RETURN, LOST: of the call */
    enum err_code code;
    struct bytes body;
};

/* Under way. */
struct sim_call {
    uint64_t number, id; /* id: the caller's */
    int from;
    uint64_t life; /* of the caller */
};

struct item {
    int64_t at_us;
    uint64_t order;
    enum item_kind kind;
    int node;
    uint64_t life;
    uint64_t id;
    struct admit_job *job;
    struct work *work;
    struct ask *ask;
    struct letter *letter;
    const struct view *view;
    struct tier_op *tier_op;
    void (*fire)(struct cluster *c, uint64_t id);
};

/* Bytes of one direction of a connection, in order. */
struct piece {
    int64_t at_us;
    struct buf *frame; /* without its length */
    struct piece *next;
};

struct sim_conn {
    uint64_t id;
    int server;
    uint64_t server_life;
    int client;                    /* node, or -1 */
    uint64_t client_life;          /* of that node */
    int writer, reader;            /* or -1 */
    struct sim_caller *caller;     /* or NULL */
    struct broker_visitor visitor; /* may be set before the first request */
    const char *address;           /* likewise; NULL: the one that most clients share */
    struct upstream *upstream;     /* of the node's gateway; NULL: the client is no gateway */
    struct caller forwarded;       /* for whom the gateway acts */
    struct sim_node *remote;       /* the gateway's node, if that is at the other site */
    bool greeted, server_open, client_open;
    bool client_told;                           /* of the end */
    int64_t server_closes_us, client_closes_us; /* 0: not; when the other end hears of it */
    int64_t last_us[2]; /* arrival of the last piece: to the server, to the client */
    struct piece *first[2], *last[2];
    int64_t stuck_us; /* since when a cut holds it up, 0: not */
};

struct seen {        /* what the checks remember of one replica */
    int64_t checked; /* the log was compared up to here */
    int64_t high_watermark;
    int32_t led_epoch; /* the watermark was seen as leader of this epoch */
    int64_t durable;   /* stable offset; what a crash leaves */
    int64_t start;     /* log start, durable too */
    int64_t lost;      /* what it was when the data folder was lost, */
    int64_t lost_us;   /* and when that was */
};

struct phase { /* of a group, as its coordinator has it */
    const char *state;
    int32_t generation;
    int64_t since_us;
};

/* Raft as this node has it. */
struct sim_raft {
    enum member_raft_state state;
    uint64_t term;
    int leader;       /* -1: none is known */
    uint64_t applied; /* entries that it was given */
    bool applying;
    int64_t heard_us[CLUSTER_NODES_MAX]; /* as leader, of each node; 0: never */
    int64_t lost_us;                     /* since when it has not heard its leader; 0: it does */
    int64_t steps_down_us;
    struct sim_proposal {
        struct sim_proposal *next;
        uint64_t id; /* 0: the barrier of its term */
        struct bytes entry;
    } * first;
    uint64_t change_id; /* of the change of membership under way */
    int change_node;
    uint64_t change_remove, change_add; /* Raft ids; 0: no */
};

struct sim_node {
    int at; /* place; its id is at + 1 */
    bool up, serving, wiped;
    uint64_t life, incarnation, broker_epoch;
    uint64_t last_epoch;   /* the last one of its folder */
    struct node_keys keys; /* its core borrows them */
    bool lost_unsynced;    /* it has lost power since it last registered (identity/run_file.h) */
    int64_t stalled_until_us;
    int64_t still_us; /* until when it was down or stood still */
    int32_t drift_ppm;
    int64_t clock_off_ms; /* of the machine's clock of the day */
    int64_t began_off_ms; /* the same when it started */
    struct clock clock;
    struct sim_disk *disk;
    struct broker *broker;
    struct effects fx;

    struct member *core; /* of the control plane; NULL: it does not run */
    struct member_effects does;
    bool carrying, turns; /* turns: one is on its way */
    struct sim_raft raft;
    struct bytes image;   /* the last snapshot on its disk, */
    uint64_t image_index; /* and what it holds */
    uint64_t compared;    /* entry whose digest was compared */
    struct ask *asks;
    uint64_t connected[CLUSTER_NODES_MAX]; /* to which life of each node; 0: not */
    int64_t ticked_us, heard_us;           /* cluster_contact.c */
    struct sim_contact {
        int64_t since_us;
        uint64_t version; /* that the other node had then */
    } contact[CLUSTER_NODES_MAX];
    int64_t joins_us; /* until when it waits to be let in again */
    char token[96];   /* with which it joins */
    int tokens;       /* asked for; each takes the place of those before */
    uint64_t enforced;
    uint64_t outdated_leaders; /* its broker's metric after the last step */
    uint64_t viewed;           /* the last view that reached the data thread */
    int64_t view_us;           /* when the next one may come */
    int64_t tick_us;
    struct seen seen[PARTITIONS];
    struct phase phase[GROUPS];
    struct topic_row *row[TOPICS]; /* of its broker, as found in this life and view: */
    uint64_t rows_life, rows_version;
};

struct value {     /* one record as the world saw it */
    uint64_t what; /* writer and number + 1; 0: nobody has seen this offset */
    bool acked, read;
};

struct history { /* of one partition */
    struct value *value;
    int64_t n, cap;
    struct map batches;             /* (base offset, epoch) -> digest */
    int64_t told_start[EPOCHS_MAX]; /* the highest that a client has heard, by leader epoch */
};

struct flight { /* a batch without an answer */
    int number;
    uint64_t conn;
    int64_t sent_us;
};

/* A request that a producer makes beside its batches; each on a connection of its own. */
struct probe {
    enum probe_kind {
        PROBE_NONE,
        PROBE_IDS,    /* InitProducerId */
        PROBE_ZOMBIE, /* a batch of an epoch that is fenced */
        PROBE_GAP,    /* a batch far ahead */
        PROBE_DELETE, /* DeleteRecords */
    } kind;
    uint64_t conn;
    int64_t sent_us;
};

struct writer {
    int partition;
    int64_t producer_id; /* -1: it has to ask for one */
    int16_t epoch;
    int base;         /* sequence 0 of this epoch is this number */
    int next, acked;  /* numbers: all below acked are acknowledged, next is to be made next */
    bool got[WINDOW]; /* acknowledged although one before it is not */
    int sent;         /* to be sent next */
    struct flight flight[WINDOW]; /* in the order of sending */
    int flights_n;
    uint64_t conn;
    bool draining; /* something failed: wait for the other answers, then send again in order */
    bool refused;  /* one of them was refused for good */
    bool stale;    /* its leader may be another by now */
    bool pausing;  /* all that was made is sent through, then something else is done */
    int16_t fenced_epoch; /* -1: none; fenced when number `base` is acknowledged */
    int32_t fenced_sequence;
    struct probe probe;
    int last; /* to be made in all; 0: no end yet */
    int64_t first_sent_us[WINDOW], wait_until_us;
    int64_t *offset; /* of acknowledged values */
};

struct reader {
    int partition;
    int64_t offset;
    uint64_t conn;
    bool waiting;
    bool asks_start; /* its offset is below the log start: it asks for that */
    int32_t epoch;   /* of the leader that it talks to */
    int64_t start;   /* the highest log start that clients had heard when it asked */
    int64_t sent_us, wait_until_us;
};

enum asked {
    ASKED_NOTHING,
    ASKED_FIND,
    ASKED_COMMIT,
    ASKED_FETCH,
    ASKED_JOIN,
    ASKED_SYNC,
    ASKED_HEARTBEAT,
    ASKED_LEAVE,
};

/* A client of a consumer group: it asks one thing at a time of whoever coordinates the group. */
struct sim_caller {
    char group[16];
    int coordinator; /* place of the node, as last told; -1: ask */
    uint64_t conn;
    enum asked asked;
    int64_t sent_us, wait_until_us;
    void (*hear)(struct cluster *c, struct sim_caller *at, const struct buf *frame);
    void (*lost)(struct cluster *c, struct sim_caller *at); /* the connection */
};

struct group_progress { /* of a group in one partition: the offsets that it commits rise by one */
    int64_t known;      /* the highest that was acknowledged or shown; -1: none */
};

struct committer {
    struct sim_caller at;
    int64_t sent; /* the last offset; -1: none */
    struct group_progress progress;
    int64_t least;             /* progress.known when it asked */
    bool committed_last, done; /* when all faults have ended */
};

/* An operator who looks at a group by the node that he knows, until this one sends him away. */
struct watcher {
    struct sim_caller at;
    struct committer *of;
    int64_t least;
};

struct consumer_group {
    char id[16];
    int32_t told; /* the newest generation of which a member has heard its part */
    struct group_progress progress[ASSIGNED];
    uint32_t (*owner)[ASSIGNED]; /* by generation; 0: nobody was told */
};

struct member_commit {
    int32_t generation, told; /* told: by its group, when it was sent */
    int partition;
    int64_t offset;
    bool
        superseded; /* when it was sent, another one had been told the partition in a later epoch */
};

struct group_member {
    struct sim_caller at;
    int group;
    char instance[16]; /* "": dynamic */
    char id[80];       /* "": it has none */
    uint32_t life;     /* the how many-th id it has, or process it is */
    enum member_state { MEMBER_OUT, MEMBER_JOINED, MEMBER_ASSIGNED, MEMBER_OWNS } state;
    bool called; /* it has to join again, and may commit before */
    int32_t wish;
    int32_t generation;
    int32_t held, before;    /* generations of which it had a part: the last two; -1: none */
    char leads[MEMBERS][80]; /* to whom it assigns */
    int leads_n;
    bool owns[ASSIGNED];
    int64_t position[ASSIGNED];
    int64_t least[ASSIGNED]; /* that its group had committed when it asked */
    int64_t since_us;        /* it was told its part */
    int64_t heartbeat_us;    /* the next */
    int64_t commits_from_us;
    struct member_commit commit; /* the last one */
    /* In the mixed group. */
    bool modern;          /* this life speaks the new protocol */
    bool keeps[ASSIGNED]; /* what it was told; it gives the rest back at gives_back_us */
    int64_t gives_back_us;
    int joins_unanswered;
    int leaves_unanswered; /* by which it may have made itself away, as a static member */
    int64_t
        doubtful_until_us; /* what it said on a connection that broke may be believed too late */
};

enum { REGISTRARS = 3 };
struct registrar { /* cluster_schema.c */
    enum { REGISTRAR_RESTS, REGISTRAR_COMPARES, REGISTRAR_WAITS } state;
    int subject, text;
    int32_t seen;    /* the last version that it has compared its schema with */
    uint64_t judged; /* the subject's rev then */
    int64_t next_us;
};

struct workload_run { /* workload.h */
    const struct workload *workload;
    bool is_ready;
    int64_t apply_us;
};

struct sim_wan {                 /* a site's side of the network between two sites */
    int64_t latency_us, byte_us; /* of connections to this site */
    bool is_cut[CLUSTER_NODES_MAX];
    bool refuses; /* the other site cannot connect to this one */
};

struct cluster {
    struct cluster *other; /* the other site, which shares the clock and the result; or NULL */
    /* Optional: sees each result that a node of this site gives. */
    void (*hear_result)(struct cluster *c, const struct request *r, const struct result *result);
    int site; /* 1: it was created as a standby */
    struct sim_wan wan;
    struct workload_run played[WORKLOADS + 1]; /* ends with a zeroed one */
    struct cluster_options options;
    struct cluster_result *result;
    uint64_t rng;
    int64_t now_us, began_us, faults_end_us;
    int64_t last_stage_us;          /* when work began that had to wait for all other workloads */
    int64_t slow_auditors_until_us; /* the tier's auditors advance as fast as its cache allows */
    bool ignores_auditors;
    uint64_t order;
    struct item *heap;
    size_t heap_n, heap_cap;
    struct sim_node node[CLUSTER_NODES_MAX];
    int nodes;
    bool cut[CLUSTER_NODES_MAX][CLUSTER_NODES_MAX]; /* from, to */
    int64_t cut_until_us;
    struct admit_scratch *scratch;
    struct sim_gateways *gateways; /* sim_gateway.h; NULL: nodes have none */
    struct accidents *accidents;   /* accident.h; NULL: none happen */
    struct losses *losses;         /* accident.h; NULL: that is not played */
    struct damage *damage;         /* damage.h; NULL: no bytes change */
    struct tiered *tiered;         /* tiered.h; NULL: nodes have no object store */
    struct sim_store *plain_store; /* or else one without faults or checks; may be NULL */
    bool awaits_restore;           /* as after writ init --restore */

    struct bytes *entry; /* committed */
    size_t entries_n;
    uint8_t (*digest)[32];   /* of the catalogue after each */
    struct catalogue *truth; /* with all of them applied */
    struct bytes audit;      /* their audit records, one on each line */
    struct {
        uint64_t raft_id;
        int node;
    } server[2 * CLUSTER_NODES_MAX]; /* Raft's configuration */
    int servers_n;
    int leader;
    uint64_t term;
    int64_t leader_lost_us;
    int64_t elect_us;
    struct sim_call *call;
    size_t calls_n, calls_cap;
    uint64_t calls;                                          /* number of the last one */
    int64_t letter_us[CLUSTER_NODES_MAX][CLUSTER_NODES_MAX]; /* arrival of the last one, from, to */

    struct sim_conn **conn; /* in the order of their IDs */
    size_t conns_n, conns_cap;
    uint64_t next_conn;

    struct history history[PARTITIONS];
    struct topic_id topic[TOPICS]; /* client_place */
    bool topics_made;
    int setup; /* steps of the operator that are done */
    bool setup_asked;
    struct writer writer[WRITERS];
    struct reader reader[READERS];
    struct committer committer[COMMITTERS];
    struct watcher watcher[COMMITTERS];
    struct consumer_group group[GROUPS];
    struct group_member member[MEMBERS];
    struct table *table;       /* table.h; NULL: no compacted topic is played */
    struct sim_ladder *ladder; /* NULL: none is played */
    struct registrar registrar[REGISTRARS];
    struct exact *exact; /* exact.h; NULL: that is not played */
    int schemas;         /* texts that they have made */
    int64_t *ids;        /* producer ids that were given out */
    size_t ids_n;
    int64_t delete_told; /* of DELETED: log start as told to a client */
    bool revoked;        /* the grant of g.notes is gone, and that was acknowledged */
    bool revoke_asked;
    int64_t revoked_us; /* when the acknowledgement came */
    bool ending;
    int64_t then_kill_us; /* a node dies soon after another has lost its disk; 0: none */
    bool misled;          /* a majority has started with one and the same wrong clock */
    int stepping;         /* the node whose broker steps, for the trace */
    struct arena arena;
};

/* Which of the topics a partition is of, and its number there. */
static inline int client_place(int partition, int32_t *index)
{
    *index = partition < GOVERNED ? partition : 0;
    return partition < GOVERNED ? 0 : partition - GOVERNED + 1;
}
/* Does this number of a writer go to the quarantine? */
static inline bool value_breaks(int partition, int number)
{
    return (partition == SPLIT || partition == QUARANTINED) && number % 3 == 2;
}

/* cluster.c */
uint64_t cluster_random(struct cluster *c, uint64_t below);
int64_t cluster_between(struct cluster *c, int64_t least_us, int64_t most_us);
void cluster_push(struct cluster *c, struct item item, int64_t delay_us);
void cluster_after(struct cluster *c, int64_t delay_us,
                   void (*fire)(struct cluster *c, uint64_t id), uint64_t id);
void cluster_note(struct cluster *c, const void *p, size_t n);
void cluster_violation(struct cluster *c, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
void cluster_trace(const struct cluster *c, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
void cluster_event(struct cluster *c, struct sim_node *n, struct event *ev);
bool node_runs(const struct cluster *c, const struct sim_node *n); /* up and not stalled */
void contact_check(struct cluster *c, struct sim_node *n); /* at each tick of its control plane */
bool nodes_linked(const struct cluster *c, int from, int to);
void node_kill(struct cluster *c, struct sim_node *n, bool power);
void node_start(struct cluster *c, struct sim_node *n);
void node_wipe(struct cluster *c, struct sim_node *n);
bool everything_in_sync(struct cluster *c);
/* Starts c->other. Its workload is not opened, and is not asked about the end. */
void cluster_add_standby(struct cluster *c, const struct cluster_options *o,
                         const struct workload *workload);
/* Starts a cluster without clients at the time and with the result of `source`, which stands still
 * until it is closed. *c is zeroed, apart from its store and awaits_restore. */
void cluster_open_apart(struct cluster *c, const struct cluster *source,
                        const struct cluster_options *o, const struct workload *workload);
void cluster_close_apart(struct cluster *c); /* frees it */
/* The cluster whose broker made the latest step, which can be one that was opened apart. */
extern const struct cluster *cluster_stepping;
void cluster_until(struct cluster *c, int64_t until_us);
struct store_config cluster_store_config(const struct sim_node *n);

/* cluster_clock.c */
int64_t node_boot_ms(const struct cluster *c, const struct sim_node *n);
int64_t node_steady_ms(const struct cluster *c, const struct sim_node *n);
int64_t node_wall_ms(const struct cluster *c, const struct sim_node *n);
int64_t node_time_ms(const struct cluster *c,
                     const struct sim_node *n); /* of the day, as believed */
void clock_tell(const struct cluster *c, const struct sim_node *n, struct event *ev);
void clock_start(struct cluster *c, struct sim_node *n);
void clock_play(struct cluster *c, struct sim_node *n); /* it looks, and hears the others */
void clock_fault(struct cluster *c);
void clock_heal(struct cluster *c);

/* cluster_net.c: connections */
struct sim_conn *net_open(struct cluster *c, int server, int client_node);
bool net_wan_passes(const struct cluster *c, int server, const struct sim_node *remote);
enum { TO_SERVER, TO_CLIENT };
void net_put(struct cluster *c, struct sim_conn *k, int direction, struct buf *frame);
void net_to_server(struct cluster *c, struct sim_conn *k, struct buf *frame);
void net_send(struct cluster *c, struct sim_node *n, const struct effect *e);
void net_peer_send(struct cluster *c, struct sim_node *n, const struct effect *e);
void net_peer_close(struct cluster *c, struct sim_node *n, int to);
void net_close_by_server(struct cluster *c, struct sim_node *n, uint64_t conn);
void net_close_by_client(struct cluster *c, struct sim_conn *k);
void net_pump(struct cluster *c, uint64_t conn);
void net_node_gone(struct cluster *c, struct sim_node *n);
struct sim_conn *net_find(struct cluster *c, uint64_t id);
void net_free(struct cluster *c);

/* cluster_raft.c: Raft as an ordered log */
void raft_open_all(struct cluster *c);
void raft_close_all(struct cluster *c);
void raft_tick_all(struct cluster *c);
bool raft_is_whole(const struct cluster *c); /* every node votes, with the folder that it has */
void raft_look(const struct cluster *c, const struct sim_node *n, struct member_raft *out);
void raft_carry(struct cluster *c, struct sim_node *n, struct member_effect *e);
void raft_apply_next(struct cluster *c, struct sim_node *n);
void raft_apply_later(struct cluster *c, struct sim_node *n);
void raft_commit(struct cluster *c, struct sim_node *n);
void raft_change(struct cluster *c, struct sim_node *n);
void raft_start(struct cluster *c, struct sim_node *n);
/* After a recovery: the log begins with this image, which its only voter has. */
void raft_begin_from(struct cluster *c, struct sim_node *voter, struct slice image);
void raft_lost(struct cluster *c, struct sim_node *n); /* the node's memory has gone */

/* cluster_link.c: messages and calls between the control planes */
void link_carry(struct cluster *c, struct sim_node *n, struct member_effect *e);
void link_letter(struct cluster *c, struct sim_node *n, struct letter *l);
void link_tick_all(struct cluster *c); /* who is connected */
void letter_free(struct letter *l);

/* cluster_control.c: the control plane of each node */
void control_start(struct cluster *c, struct sim_node *n);
void control_lost(struct cluster *c, struct sim_node *n); /* the node's memory has gone */
void control_event(struct cluster *c, struct sim_node *n, const struct member_event *ev);
void control_restore(struct cluster *c, struct sim_node *n); /* its image */
void control_ask(struct cluster *c, struct sim_node *n, struct request *r, enum ask_kind kind);
void control_make_root(struct request *r); /* its caller has the admin token */
void control_register(struct cluster *c, struct sim_node *n, struct request *r, int registrar);
void control_call(struct cluster *c, struct sim_node *n, struct request *r, int gateway_call);
void control_decide(struct cluster *c, struct sim_node *n, struct request *r, int admin_call);
void control_result(struct cluster *c, struct sim_node *n, struct ask *a);
void control_tick(struct cluster *c, struct sim_node *n);
void control_turn(struct cluster *c, struct sim_node *n);
void control_join_all(struct cluster *c); /* those whose folder was lost */
void ask_free(struct ask *a);

/* cluster_client.c */
void client_open_all(struct cluster *c);
void client_tick(struct cluster *c);
void client_receive(struct cluster *c, struct sim_conn *k, struct buf *frame);
void client_closed(struct cluster *c, struct sim_conn *k);
void client_operator(struct cluster *c);
struct request *client_documents(struct cluster *c, const char *documents); /* for control_ask */
void client_apply(struct cluster *c, const char *documents);                /* at the leader */
void client_operator_done(struct cluster *c, const struct result *result);

/* cluster_ladder.c */
void ladder_open(struct cluster *c);
void ladder_close(struct cluster *c);
const char *ladder_documents(const struct cluster *c); /* for the operator's list */
void ladder_tick(struct cluster *c);
bool ladder_is_climbed(const struct cluster *c, char *why, size_t size);
bool ladder_is_in_sync(const struct cluster *c);

/* cluster_schema.c */
void schemas_step(struct cluster *c);
void schemas_hear(struct cluster *c, int registrar, const struct result *result);

const char *client_topic(int partition);
int32_t client_index(int partition);
struct buf *client_frame(int16_t api, int16_t version, int32_t correlation, const void *request);
/* In the arena until the next one; NULL: it cannot be read, which is a violation. */
void *client_answer(struct cluster *c, const struct buf *frame, int16_t api, int16_t version);
/* The leader as some node's view has it, maybe an old one; -1: none. */
int client_leader(struct cluster *c, int partition, int32_t *epoch);

/* cluster_writer.c: idempotent producers */
void writer_open_all(struct cluster *c);
void writer_tick(struct cluster *c, int at);
void writer_receive(struct cluster *c, struct sim_conn *k, const struct buf *frame);
void writer_closed(struct cluster *c, const struct sim_conn *k);

/* cluster_caller.c */
/* Is there a connection to the coordinator? Otherwise it goes on looking for one. */
bool caller_ready(struct cluster *c, struct sim_caller *at);
void caller_ask(struct cluster *c, struct sim_caller *at, enum asked what, int16_t api,
                int16_t version, const void *request);
void caller_hear(struct cluster *c, struct sim_caller *at, const struct buf *frame);
/* True: an error, and it looks for the coordinator anew. One that clients do not retry is a
 * violation. */
bool caller_refused(struct cluster *c, struct sim_caller *at, int16_t error);
void caller_again(struct cluster *c, struct sim_caller *at, int64_t wait_us); /* connects anew */
void caller_seek(struct cluster *c, struct sim_caller *at, int64_t wait_us);  /* and asks where */

/* cluster_group.c */
void committers_open(struct cluster *c);
void committers_tick(struct cluster *c);
bool committers_are_done(const struct cluster *c);

/* cluster_member.c */
/* cluster_consumer.c: members of the new protocol. */
bool consumers_go_classic(const struct cluster *c); /* for some seconds now, most that begin */
void consumer_begins(struct cluster *c, struct group_member *m); /* a life, of either protocol */
bool consumer_beats(struct cluster *c, struct group_member *m);  /* false: it is not time */
void consumer_leaves(struct cluster *c, struct group_member *m);
/* The error as the classic protocol would say it. */
int16_t consumer_hears(struct cluster *c, struct group_member *m, const struct buf *frame);

struct group_config members_config(void);
void members_open(struct cluster *c);
void members_free_all(struct cluster *c);
void members_tick_all(struct cluster *c);

/* cluster_group_check.c */
void progress_known(struct group_progress *p, int64_t offset);
/* A client is shown what its group has committed; least: what was known when it asked. */
void check_shown(struct cluster *c, const struct sim_caller *at, struct group_progress *p,
                 int64_t shown, int64_t least);
void check_groups(struct cluster *c, struct sim_node *n); /* after each step of a node */
void check_told(struct cluster *c, struct group_member *m, struct slice assignment);
void check_commit_taken(struct cluster *c, struct group_member *m);
bool check_waits(struct cluster *c, struct group_member *m); /* true: it should not go on waiting */
void check_owner(struct cluster *c, struct group_member *m, int32_t partition); /* it is told so */
bool check_is_superseded(const struct cluster *c, const struct group_member *m, int32_t generation,
                         int partition);
bool members_are_settled(const struct cluster *c, char *why, size_t size);

/* cluster_check.c */
void check_replicas(struct cluster *c, struct sim_node *n); /* after each step of a node */
void check_crashed(struct cluster *c, struct sim_node *n);
void check_acked(struct cluster *c, struct writer *w, int number, int64_t offset);
void check_read(struct cluster *c, int partition, int64_t offset, struct slice value);
/* The highest log start that clients have heard of leaders up to this epoch. */
int64_t told_start(const struct cluster *c, int partition, int32_t epoch);
/* A client hears a log start; `before`: what was told when it asked. */
void check_start(struct cluster *c, int partition, int32_t epoch, int64_t start, int64_t before);
bool check_whole(struct cluster *c, char *why, size_t size); /* every replica identical? */
void check_end(struct cluster *c);
struct partition *node_partition(struct cluster *c, struct sim_node *n, int partition);
const struct view_partition *truth(struct cluster *c, int partition); /* as committed */
int true_coordinator(const struct cluster *c, const char *group);     /* likewise; -1: none */
uint64_t value_of(struct slice text);

/* cluster_plant.c */
void cluster_plant_set(unsigned number);
bool cluster_planted_lease(void);                    /* leases never lapse */
int64_t cluster_stable_offset(const struct plog *p); /* what is really synced */

#endif
