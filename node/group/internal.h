/* Private declarations of the group module: its data, then the functions of each file. A file
 * calls only those whose sections come before its own. The public functions are declared in
 * group.h.
 *
 * Two parts share the same rows: membership (members, generation, waiting requests) and the
 * store (what is in the log, pending, or committed). The membership code writes a group to the
 * log with write_group, and cycle.c notifies it when that is committed. */
#ifndef GROUP_INTERNAL_H
#define GROUP_INTERNAL_H

#include "base/check.h"
#include "base/map.h"
#include "base/mem.h"
#include "group/group.h"
#include "group/store.h"
#include "timer/deadline.h"
#include "usage/heap.h"
#include "usage/share.h"
#include "wire/batch.h"
#include "wire/error.h"

#include <sys/queue.h>

enum {
    /* A new member sends no heartbeats while it waits for its first rebalance. It is removed
     * after this time, because its client may be gone. (Kafka's NewMemberJoinTimeoutMs) */
    MEMBER_NEW_TIMEOUT_MS = 300000,
    MEMBER_ID_SUFFIX = 37, /* '-' and a UUID */
    /* Limit on a static member's instance ID, which must fit in its member ID. Kafka's clients
     * use the same limit as for topic names. */
    MEMBER_INSTANCE_MAX_BYTES = 249,
};

/* How many members of a group offer a protocol. */
struct support {
    size_t n;
    size_t votes; /* scratch for protocol_select */
};

enum group_state {
    GROUP_EMPTY,      /* no members; may have offsets */
    GROUP_PREPARING,  /* waits for members to join again */
    GROUP_COMPLETING, /* waits for the leader's assignment, or for it to be committed */
    GROUP_STABLE,
};

struct protocol {
    struct slice name, metadata; /* owned */
};

/* A member's request that is waiting for a response. */
struct member_wait {
    bool waits;
    struct group_call call; /* client_id and client_host are not kept */
};

struct member {
    struct group *group;
    struct slice id;                     /* owned */
    struct slice instance_id;            /* owned; NULL: dynamic */
    struct slice client_id, client_host; /* owned */
    int32_t session_timeout_ms, rebalance_timeout_ms;
    struct protocol *protocol; /* owned */
    size_t protocols_n;
    struct slice assignment; /* owned; of the current generation */
    struct deadline session; /* in shard.sessions; checked against heard_ms when due */
    int64_t heard_ms;
    struct member_wait join, sync;
    bool is_new;              /* joined, and its first rebalance has not finished */
    bool synced;              /* has requested its assignment in this generation */
    uint64_t stored_by;       /* the `told` write that its join waits for; 0: none */
    struct slice replaced_id; /* owned; the previous ID, until the join completes */
    uint64_t bytes;
    uint64_t record_bytes;        /* its part of the group's record, without the assignment */
    struct modern_member *modern; /* owned; only in a KIP-848 group (modern.h) */
    int32_t share_epoch;          /* in a share group: last told to it; 0: not yet */
    struct member *prev, *next;   /* in the order of joining */
};

/* A member ID that was issued (KIP-394) but not used yet. */
struct pending_member {
    struct group *group;
    struct slice id;          /* owned */
    struct deadline deadline; /* in shard.pendings */
};

/* The partitions of one topic that a group has committed. */
struct topic_row {
    struct slice name;               /* owned */
    struct offset_row *first, *last; /* in the order of their first commits */
    int64_t committed_ms;            /* of the latest commit to any of them; 0: none yet */
    struct topic_row *prev, *next;
};

/* One topic partition of a group: its committed value, and the state of the latest record with
 * this key, which may not be committed yet. */
struct offset_row {
    struct group *group;
    struct topic_row *topic;
    int32_t partition;
    bool has_committed;             /* shown to clients */
    struct committed committed;     /* the value that is committed */
    uint64_t seq;                   /* of the last record written; 0: it was read from the log */
    bool deleted;                   /* that record is a tombstone */
    bool is_of_cursor;              /* a reader over HTTP has written that record */
    int64_t moved;                  /* as in group_offset_fact */
    uint32_t pending_n;             /* its uncommitted records */
    uint32_t record_bytes;          /* of the last record other than a tombstone */
    struct offset_row *prev, *next; /* in the group */
    struct offset_row *topic_prev, *topic_next; /* in the topic */
};

/* In a share group's record, this protocol and the lack of a leader identify the kind of group. */
#define SHARE_PROTOCOL "kip-932"
#define SHARE_ASSIGNOR "simple"

struct share_state {
    bool is;       /* a share group (share.h); its state is Stable or Empty */
    bool assigned; /* the assignments and the record reflect the current members */
    uint64_t topics_version, topics_hash; /* when the assignments were last checked */
};

struct group {
    struct group_shard *shard;
    struct slice id;       /* owned */
    struct holder *holder; /* a reference */
    uint64_t holder_seq;   /* of the last record that named the holder; 0: the next one does */
    int64_t used_ms;       /* time of day of the last use that left no other trace */
    enum group_state state;
    int64_t state_since_ms;
    int32_t generation;
    struct slice protocol_type, protocol; /* owned; NULL: none */
    struct member *leader;
    struct member *first, *last;
    size_t members_n;
    struct map members;   /* by member id */
    struct map instances; /* static members by instance id */
    struct map pending;   /* issued member IDs (KIP-394) -> struct pending_member */
    size_t waiting_joins;
    struct map supported;      /* protocol name -> struct support: how many members offer it */
    struct deadline rebalance; /* in shard.rebalances: end of the join phase, then of the time
                                  allowed for syncing */
    bool initial_delay;        /* the join phase of an empty group (KIP-134) */
    bool new_member_added;     /* during the initial delay */
    int64_t initial_left_ms;   /* how much longer the initial delay may be extended */
    size_t unsynced;           /* members that have not asked for their assignment */
    bool storing;              /* the assignment is being written: syncs wait */
    uint64_t told_begun, told_ended; /* calls of write_group(told) and of members_stored */
    uint64_t members_record_bytes;   /* sum of the members' record_bytes */
    struct consumed *consumed;       /* owned; subscriptions and assignments (consumed.c) */
    uint64_t assignments_n;          /* times the assignment was decoded */
    uint64_t bytes;                  /* memory used; see group_account */
    struct modern *modern;           /* owned; NULL: a classic group */
    struct share_state share;
    size_t committed_n; /* offsets that clients see */
    /* Fields of the store. */
    struct map offsets;    /* be32 partition, topic -> struct offset_row */
    struct map topic_rows; /* by name */
    struct topic_row *first_topic, *last_topic;
    struct offset_row *first_row, *last_row;
    size_t live_n;                /* rows whose last record is not a tombstone */
    bool in_log;                  /* its latest record, written or pending, is not a tombstone */
    uint64_t record_seq;          /* of that record; 0: it was read from the log */
    struct slice record;          /* owned: the record's value; a rewrite repeats it */
    uint32_t record_bytes;        /* the record's size in a batch */
    size_t pending_n;             /* uncommitted records and waiters; they pin the group */
    struct group *prev, *next;    /* in order of creation */
    struct group *lower, *higher; /* order.c */
    uint64_t priority;
};

/* The memory of the shard's groups, or of its entries. */
struct table {
    struct share *share;   /* owned */
    const char *why;       /* for the log, when it is full */
    int64_t assured_bytes; /* existing state may always grow up to this size */
};

/* The refusal of a holder whose idle groups must make room (evict.c). */
struct eviction {
    struct holder *holder; /* a reference; NULL: there is none */
    const char *limit;
    int64_t bytes;         /* that it has asked for */
    int64_t not_before_ms; /* of the next search */
    uint64_t last_seq;     /* of the tombstones of the previous one */
};

/* See added_partitions.h. */
struct added_partitions {
    bool is_on;              /* counts may be stored, and all groups' topics have been noted */
    struct map subscribed;   /* names of topics whose counts are still to be recorded */
    uint64_t topics_version; /* when the counts were last compared */
    struct map grown;        /* the topics of the current pass -> struct grown_topic, owned */
    uint64_t last_seq;       /* of the last offset that the pass has written */
    int64_t step_ms;         /* of its next step */
    int64_t again_ms;        /* of the next pass, if one lacked memory; 0: none did */
};

struct group_shard {
    struct group_config config;
    int32_t index;
    bool loaded;
    int64_t now_ms;
    struct map groups; /* by id */
    struct group *first, *last;
    struct group *ordered;       /* root of the tree in order.c */
    struct account *own_account; /* owned; NULL: the configuration has one */
    struct holder *nobody;       /* a reference; holds the state whose holder is unknown */
    struct table group_memory, entry_memory;
    struct eviction eviction;
    struct added_partitions added;
    uint64_t bytes; /* memory used by groups */
    uint64_t rng;
    struct deadlines sessions, pendings, rebalances, overdue;
    struct group_stats stats;
    struct arena arena;  /* scratch for one call */
    struct store *store; /* owned */
};

static inline int64_t group_time_ms(const struct group_shard *s)
{
    return s->config.time ? s->config.time->now_ms : s->now_ms;
}

static inline void group_set_state(struct group *g, enum group_state state)
{
    g->state = state;
    g->state_since_ms = group_time_ms(g->shard);
}

/* ---- out.c ---- */
void group_answer(struct group_out *out, const struct group_call *call, int16_t error,
                  const void *response);

/* ---- memory.c ---- */
struct slice slice_own(struct slice s); /* a heap copy; NULL stays NULL */
void slice_disown(struct slice *s);
/* Adds to the memory charged to the group and its shard. `bytes` may be negative. */
void group_account(struct group *g, int64_t bytes);
void memory_init(struct group_shard *s);
void memory_free(struct group_shard *s);
/* Assures running clients of some room beyond the present state and `bytes` more. */
void table_assure(const struct group_shard *s, struct table *t, uint64_t bytes);
bool table_is_crowded(const struct table *t, uint64_t bytes); /* beyond half of the reserve */
/* May the holder add a new entry or, if it is NULL, may existing ones grow? Logs a refusal. */
bool table_has_room(struct group_shard *s, struct table *t, struct holder *holder, uint64_t bytes);
bool group_has_room(struct group_shard *s, uint64_t bytes); /* for an existing group */
/* Moves the group and its memory to another holder. NULL changes nothing. */
void group_set_holder(struct group *g, struct holder *holder);
/* Call for a client's request. The client becomes the holder if the group has none, or if it
 * `joins` as the first member. */
void group_note_user(struct group *g, struct holder *holder, bool joins);
/* The holder that a record names, as a reference; NULL: none. */
struct holder *record_holder(const struct group_shard *s, const struct wire_record *r);
#define RECORD_HOLDER_HEADER "holder"

static inline struct holder *holder_or_nobody(const struct group_shard *s, struct holder *holder)
{
    return holder ? holder : s->nobody;
}

/* ---- clock.c ---- */
/* Corrects a wall-clock time read from the log, so that a wrong clock never expires an offset.
 * The time is adjusted by how far that clock was behind, and replaced by now if it is in the
 * future or implausibly old. */
int64_t group_load_time(const struct group_shard *s, int64_t ms);
/* The time for a new commit. It is not before the partition's last change of history, which has the
 * time of another node's clock. */
int64_t group_commit_time(const struct group_shard *s, struct slice topic, int32_t partition);
void clock_read_batch(struct group_shard *s,
                      int64_t batch_ms); /* detects a clock that was behind */

/* ---- rows.c: rows of offsets, and cursors that survive changes ---- */
struct offset_row *row_find(const struct group *g, struct slice topic, int32_t partition);
struct offset_row *row_create(struct group *g, struct slice topic, int32_t partition);
uint64_t row_cost_bytes(struct slice topic);
/* Frees the row if it has no committed value and no pending records. */
void row_drop_if_unused(struct offset_row *row);
void row_free(struct offset_row *row);
/* Sets the state of the row's latest record. */
void row_set_last(struct offset_row *row, uint64_t seq, bool deleted, size_t record_bytes);
/* Takes ownership of the value. */
void row_set_committed(struct offset_row *row, struct committed *value);
void row_clear_committed(struct offset_row *row);
/* Keeps a copy of the value of the group's latest record. NULL: a tombstone, or no record. */
void group_set_record(struct group *g, struct slice value, size_t record_bytes, uint64_t seq);
struct topic_row *topic_row_find(const struct group *g, struct slice topic);
/* The time of day at which the group last had a member, a commit or a worker. */
int64_t group_used_ms(const struct group *g);
/* Has the topic's partition count recorded in the next tick, because a member subscribes to it. */
void topic_note_subscribed(struct group_shard *s, struct slice topic);

void cursor_start(struct cursor *c, const struct group_shard *s);
void cursor_next(struct cursor *c); /* to the next row, or group */
/* Call before removing the row or group. */
void cursors_leave_row(struct store *st, const struct offset_row *row);
void cursors_leave_group(struct store *st, const struct group *g);

/* ---- member.c: rows of members ---- */

/* A timeout never expires in the millisecond in which it began. */
static inline int64_t members_timeout_ms(int32_t ms)
{
    return ms > 0 ? ms : 1;
}

struct member_about {
    struct slice id, instance_id, client_id, client_host;
    int32_t session_timeout_ms, rebalance_timeout_ms;
};
/* Adds a member without protocols. The first member is the leader. Its IDs must be unused. */
struct member *member_add(struct group *g, const struct member_about *about);
/* Replaces the member's protocols. If a name is repeated, the first counts. */
void member_offer(struct member *m, const struct wire_join_group_request_protocol *p, int32_t n);
bool member_offers(const struct member *m, const struct wire_join_group_request_protocol *p,
                   int32_t n); /* exactly these, in this order? */
struct slice member_metadata(const struct member *m, struct slice protocol); /* NULL: not offered */
void member_assign(struct member *m, struct slice assignment);
void member_synced(struct member *m, bool synced);
/* Gives a static member a new ID when its client rejoins. */
void member_rename(struct member *m, struct slice id);
/* Updates the client and timeouts, but not the IDs. */
void member_restate(struct member *m, const struct member_about *about);
/* The member must have no waiting request. The group is not notified: see rebalance.c. */
void member_remove(struct member *m);
/* The bytes that such a member would take in the group's record, and in memory. */
uint64_t member_record_bytes(const struct member_about *about,
                             const struct wire_join_group_request_protocol *p, int32_t n);
uint64_t member_memory_bytes(const struct member_about *about,
                             const struct wire_join_group_request_protocol *p, int32_t n);

struct slice member_cut(struct slice s, size_t max_bytes); /* keeps UTF-8 sequences whole */

/* Do these IDs identify a current member? Returns 0, UNKNOWN_MEMBER_ID or FENCED_INSTANCE_ID. */
int16_t member_check(const struct group *g, struct slice id, struct slice instance_id,
                     struct member **out);
/* "<base>-<uuid>", not used in the group; returned in buf[GROUP_MEMBER_ID_MAX_BYTES]. */
struct slice member_make_id(const struct group *g, struct slice base, uint8_t *buf);

struct pending_member *pending_find(const struct group *g, struct slice id);
void pending_add(struct group *g, struct slice id, int32_t timeout_ms);
void pending_remove(struct pending_member *p);

/* Is one of these protocols offered by every member? For an empty group, any protocol will do. */
bool protocols_fit(const struct group *g, struct slice type,
                   const struct wire_join_group_request_protocol *p, int32_t n);
/* Selects the protocol that most members prefer among those that all offer. A tie goes to the
 * one voted for first, in join order. The group must have a member. */
struct slice protocol_select(const struct group *g);

/* Restarts the member's session timeout after a request from it. O(1). */
void session_heard(struct member *m);
/* Like session_heard, but also resets the deadline. Call after the member's timeout or
 * permissions have changed. */
void session_restart(struct member *m);
/* Initializes a group that is zeroed except for its shard and ID, or one cleared by
 * members_free. Members' memory is added to both group.bytes and shard.bytes. */
void members_init(struct group *g);

/* ---- consumed.c: consumers' subscriptions and assignments ---- */
void consumed_read_wanted(struct group *g); /* new generation: decode subscriptions */
void consumed_read_owned(struct group *g);  /* stable: decode assignments */
void consumed_disown(struct group *g);      /* no longer stable: drop assignments */
void consumed_forget(struct group *g);
/* Decodes a subscription or an assignment that is prefixed by its version. */
int consumed_read_opaque(enum wire_data kind, struct slice in, struct arena *a, void **out);
/* Does a member of this group of consumers subscribe to the topic? Unknown subscriptions (another
 * protocol type, bytes that cannot be read) count as yes. */
bool members_subscribe(const struct group *g, struct slice topic);
/* The same, but unknown subscriptions count as no. */
bool members_surely_subscribe(const struct group *g, struct slice topic);
void members_note_subscribed(const struct group *g); /* topic_note_subscribed for all */
/* Returns the member that is assigned the partition, or NULL if none is or that is unknown. */
const struct member *members_assigned(const struct group *g, struct slice topic, int32_t partition);
/* Iterates over the assigned partitions, each once. Zero-initialize *p. Returns false at the
 * end, if the assignment is unknown, or if it has changed since the iteration began. */
bool members_next_assigned(const struct group *g, struct assigned_place *p);

/* ---- members.c: all of a group's members at once ---- */
/* Frees what members own and removes their deadlines, including those of issued IDs. Leaves the
 * group Empty, with generation 0 and no protocol. */
void members_free(struct group *g);
/* Replaces the members with those of a log record. An invalid record changes nothing. */
int members_load(struct group *g, const struct wire_group_metadata_value *v, struct err *err);
/* Encodes the group as a record. It must have an assignment (stable, or being stored) or no
 * members. A rewrite repeats the last record instead, because a rebalance in progress has no
 * state that a coordinator could take over. Slices point into the group. */
void members_encode(const struct group *g, struct arena *a, struct wire_group_metadata_value *out);
void members_check_invariants(const struct group *g);
void share_begin(struct group *g); /* turns a group without members into a share group */

/* ---- order.c ---- */
void group_order_add(struct group *g);
void group_order_remove(struct group *g);
const struct group *group_order_next(const struct group_shard *s, struct slice from,
                                     bool inclusive);

/* ---- groups.c ---- */
struct group *group_find(const struct group_shard *s, struct slice id);
/* The same for requests of consumer groups, to which a share group is unknown. */
struct group *group_find_consumers(const struct group_shard *s, struct slice id);
uint64_t group_cost_bytes(struct slice id);
/* Returns NULL if the shard has no room for a new group of this holder (NULL: unknown). */
struct group *group_create(struct group_shard *s, struct slice id, struct holder *holder);
/* The same, but ignores the limit. */
struct group *group_add(struct group_shard *s, struct slice id, struct holder *holder);
void group_free(struct group *g);
/* Frees an empty group that has no offsets, records or waiters. Called at the end of requests. A
 * group whose deletion is pending stays until that is committed, and a join in the meantime
 * revives it. */
void group_drop_if_unused(struct group *g);

/* ---- record.c: record encoding ---- */
/* Versions of values: the one written, and the newest that can be read. kinds.h lists the kinds
 * of keys. */
enum {
    MEMBER_VERSION = 0,
    OFFSET_VERSION = 3,
    OFFSET_VERSION_EXPIRES = 1, /* the only version with an expiry time */
    OFFSET_VERSION_LAST = 4,
    GROUP_VERSION = 3,
    GROUP_VERSION_LAST = 4,
};
void record_offset_key(struct bytes *out, struct slice group, struct slice topic,
                       int32_t partition);
void record_group_key(struct bytes *out, struct slice group);
void record_offset_value(struct bytes *out, const struct committed *value);
/* ERR_LIMIT: a string is too long. */
int record_group_value(struct bytes *out, const struct wire_group_metadata_value *value);
/* The maximum size of a record in a batch. */
size_t record_bytes(size_t key_n, size_t value_n);
size_t record_offset_bytes(struct slice group, struct slice topic, size_t metadata_n);

/* ---- write.c: records on their way to the log ---- */
bool write_has_room(const struct store *st, uint64_t bytes, uint64_t max_bytes);
/* Writes an offset commit. The metadata is copied. */
void write_offset(struct offset_row *row, const struct committed *value);
/* Write tombstones, unless the last record already is one. */
void write_offset_gone(struct offset_row *row);
/* Keeps the topic's pending commits from becoming visible. Their tombstones must follow. */
void write_hide_topic(struct store *st, struct slice topic);
void write_group_gone(struct group *g);
/* Write again what the log already holds. */
void write_offset_again(struct offset_row *row);
void write_group_again(struct group *g);
/* Writes the group's current state (members_encode). Returns false if it exceeds
 * its limit or the memory, or too many writes are pending. If `told` is set, members_stored is
 * called exactly once, in write order, when the record is committed or times out, unless the
 * shard has resigned. */
bool write_group(struct group *g, bool told);
/* For a caller that has checked the record's size and the room for it before changing the group. */
void write_admitted_group(struct group *g);
/* Sends a reply when everything written so far is committed. */
void write_await(struct group_shard *s, const struct group_call *call);
void write_await_late(struct group_shard *s, const struct group_call *call,
                      struct late_answer *late); /* takes ownership */
/* Writes store.key and the value (NULL: a tombstone) as a record whose commit has no effect.
 * Returns its size. */
size_t write_plain(struct group_shard *s, struct slice value);
void write_entry(struct group_shard *s, struct slice value, const struct holder *holder); /* same */
const struct write_wait *write_wait_first(const struct store *st); /* NULL: no waiters */
struct write_wait write_wait_pop(struct store *st);
int64_t write_deadline_ms(const struct store *st);
/* The stages of a batch: taken for the log (false: none is waiting), appended, committed. */
bool write_take(struct store *st, struct bytes *batch, int32_t *records_n,
                int64_t *max_timestamp_ms);
void write_appended(struct store *st, int64_t base_offset);
void write_committed(struct store *st, int64_t high_watermark);
void write_free(struct group_shard *s);
void write_check_invariants(const struct group_shard *s);

/* ---- modern_record.c ---- */
/* Rewrites one KIP-848 member whose last record is not later than after_seq, and adds its size
 * to *bytes. Returns false if there is none. */
bool modern_write_again(struct group *g, uint64_t after_seq, uint64_t *bytes);

/* ---- entry.c ---- */
void entry_load(struct group_shard *s, const struct wire_record *r);
/* SLICE_NULL if there is no such entry. */
struct slice entry_value(struct group_shard *s, enum group_entry_kind kind, struct slice name);
struct holder *entry_holder(struct group_shard *s, enum group_entry_kind kind, struct slice name);
void entry_rewrite_next(struct group_shard *s);
void entry_free_all(struct group_shard *s);

/* ---- transaction.c: offsets that wait for the end of a transaction ---- */
int16_t waiting_offsets_add(struct group_shard *s, const struct group_commit *c,
                            struct holder *holder);
bool waiting_offsets_name_group(const struct group_shard *s, struct slice group);
/* Drops offsets that a later commit superseded or that were deleted. NULL and -1 match all. */
void waiting_offsets_drop(struct group_shard *s, struct slice group, struct slice topic,
                          int32_t partition);
void waiting_offsets_write(struct group_shard *s); /* writes the drops; once per request */
void waiting_offsets_loaded(struct group_shard *s);
void waiting_offsets_free(struct store *st);

/* ---- rewrite.c ---- */
void rewrite_step(struct group_shard *s);
void rewrite_appended(struct store *st, int64_t base_offset);
void rewrite_committed(struct group_shard *s);
/* Returns when group_shard_take must be called even if nothing else happens. */
int64_t rewrite_deadline_ms(const struct group_shard *s);

/* ---- answer.c: responses to members ---- */
/* Describes the current generation in a JoinGroup response of this version. */
struct wire_join_group_response *join_response(const struct member *m, int16_t version,
                                               struct group_out *out);
void join_refuse_call(const struct group_call *call, struct slice member_id, int16_t error,
                      struct group_out *out);
/* Respond to a waiting join, with the current generation or with an error. */
void join_answer(struct member *m, struct group_out *out);
void join_refuse(struct member *m, int16_t error, struct group_out *out);
/* m may be NULL if error is set. */
void sync_answer_call(const struct group *g, const struct member *m, const struct group_call *call,
                      int16_t error, struct group_out *out);
void sync_answer(struct member *m, int16_t error, struct group_out *out);
/* Discards a failed or obsolete assignment, and sends the error to all waiting syncs. */
void sync_void(struct group *g, int16_t error, struct group_out *out);
void members_resign(struct group *g, struct group_out *out);
struct late_answer *late_answer_new(bool is_sync, int32_t generation, struct slice member_id,
                                    struct slice protocol, struct slice assignment);
/* Sends the response, or the error instead, and frees it. */
void late_answer_give(struct late_answer *late, const struct group_call *call, int16_t error,
                      struct group_out *out);

/* ---- share_assign.c, share.c: share groups ---- */
/* These decode into `a`; the texts point into the member. */
const struct wire_consumer_protocol_subscription *share_subscription(const struct member *m,
                                                                     struct arena *a);
const struct wire_consumer_protocol_assignment *share_assignment(const struct member *m,
                                                                 struct arena *a);
bool share_find_topic(const struct group_shard *s, struct slice name, struct group_topic *out);
/* Assigns partitions again if the members or their topics have changed, and then returns true. */
bool share_assign(struct group *g);
void share_take_out(struct member *m);

/* ---- rebalance.c: the phases of a rebalance ---- */
/* Begins a rebalance unless one is in progress. It may end immediately. */
void rebalance_prepare(struct group *g, struct group_out *out);
/* Ends the join phase if all members have joined. */
void rebalance_try(struct group *g, struct group_out *out);
/* Removes a member, and fails its waiting requests with UNKNOWN_MEMBER_ID. Call rebalance_after
 * once after all removals. */
void rebalance_take_out(struct member *m, struct group_out *out);
void rebalance_after(struct group *g, struct group_out *out);
/* May this member commit? Returns 0, UNKNOWN_MEMBER_ID, ILLEGAL_GENERATION, FENCED_INSTANCE_ID
 * or REBALANCE_IN_PROGRESS. Under KIP-848, where the generation is the member's epoch, it may
 * also return STALE_MEMBER_EPOCH. For a classic member, the call counts as a heartbeat. */
int16_t members_may_commit(struct group *g, const struct group_commit *c);
void members_tick(struct group_shard *s, struct group_out *out);
int64_t members_deadline_ms(const struct group_shard *s);
void members_loaded(struct group_shard *s);

/* ---- sync.c ---- */
/* Call when a write_group(told) has finished. `generation` is the one that was written. Does
 * nothing if it is no longer current. */
void members_stored(struct group *g, int32_t generation, bool ok, struct group_out *out);

/* ---- describe.c ---- */
struct group_fact group_fact_of(const struct group *g);

/* ---- offsets.c ---- */
void group_write_deletion(struct group *g);
void topics_gone_loaded(struct group_shard *s);
void topics_gone_free(struct store *st);

/* ---- cycle.c ---- */
void cycle_tick(struct group_shard *s, struct group_out *out);
void cycle_resign(struct group_shard *s, struct group_out *out);

#endif
