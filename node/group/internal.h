/* The inside of the group room: its data, then what its files offer each other, in layers. A file
 * calls those whose sections stand above its own; what the topmost ones do is declared in group.h.
 *
 * Two halves stand beside each other on the same rows: members (who is in, which generation, who
 * waits) and the store (what is in the log, what waits to be, what is committed). Members write
 * their group into the log (write_group); cycle.c tells them when it is committed. */
#ifndef GROUP_INTERNAL_H
#define GROUP_INTERNAL_H

#include "base/check.h"
#include "base/map.h"
#include "base/mem.h"
#include "group/group.h"
#include "timer/deadline.h"
#include "wire/batch.h"
#include "wire/error.h"

enum {
    /* A new member that waits for its first rebalance sends no heartbeats, and is taken out after
     * this: its client may have gone. (Kafka's NewMemberJoinTimeoutMs) */
    MEMBER_NEW_TIMEOUT_MS = 300000,
    MEMBER_ID_SUFFIX = 37, /* '-' and a UUID */
    /* Of a static member's name (Kafka's clients allow as many as for a topic); its member id must
     * hold it. */
    MEMBER_INSTANCE_MAX_BYTES = 249,
};

/* How many members of a group offer a protocol. */
struct support {
    size_t n;
    size_t votes; /* scratch of protocol_select */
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

/* A request of a member that waits for an answer. */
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
    struct deadline session; /* in shard.sessions; when it is due, heard_ms decides */
    int64_t heard_ms;
    struct member_wait join, sync;
    bool is_new;              /* joined, and its first rebalance is not over */
    bool synced;              /* has asked for its assignment of this generation */
    uint64_t stored_by;       /* the told write that ends before the join is answered; 0: none */
    struct slice replaced_id; /* owned; the id that this one took the place of, until then */
    uint64_t bytes;
    uint64_t record_bytes;        /* its part of the group's record, without the assignment */
    struct modern_member *modern; /* owned; in a group of the new protocol: modern.h */
    struct member *prev, *next;   /* in the order of joining */
};

/* A member id that was given out (KIP-394) and not used yet. */
struct pending_member {
    struct group *group;
    struct slice id;          /* owned */
    struct deadline deadline; /* in shard.pendings */
};

struct committed {
    int64_t offset;
    int32_t leader_epoch;
    int64_t time_ms;
    struct slice metadata; /* owned */
    int64_t expires_ms;    /* as the client wished (version 1 of the record); -1: by the setting */
};

/* The partitions of one topic that a group has committed. */
struct topic_row {
    struct slice name;               /* owned */
    struct offset_row *first, *last; /* in the order of their first commits */
    struct topic_row *prev, *next;
};

/* One topic partition of a group: what is committed, and what the last record of this key says,
 * whether it is committed already or waits. */
struct offset_row {
    struct group *group;
    struct topic_row *topic;
    int32_t partition;
    bool has_committed;             /* shown to clients */
    struct committed committed;     /* the value that is committed */
    uint64_t seq;                   /* of the last record written; 0: it was read from the log */
    bool deleted;                   /* that one is a tombstone */
    uint32_t pending_n;             /* records of it that are not committed */
    uint32_t record_bytes;          /* of the last record that is no tombstone */
    struct offset_row *prev, *next; /* in the group */
    struct offset_row *topic_prev, *topic_next; /* in the topic */
};

struct group {
    struct group_shard *shard;
    struct slice id; /* owned */
    enum group_state state;
    int64_t state_since_ms;
    int32_t generation;
    struct slice protocol_type, protocol; /* owned; NULL: none */
    struct member *leader;
    struct member *first, *last;
    size_t members_n;
    struct map members;   /* by member id */
    struct map instances; /* static members by instance id */
    struct map pending;   /* member ids given out (KIP-394) -> struct pending_member */
    size_t waiting_joins;
    struct map supported;      /* protocol name -> struct support: how many members offer it */
    struct deadline rebalance; /* in shard.rebalances: when the join phase ends; after it, when
                                * members that have not synced are taken out */
    bool initial_delay;        /* the join phase of an empty group (KIP-134) */
    bool new_member_added;     /* within it */
    int64_t initial_left_ms;   /* by how much it may still be extended */
    size_t unsynced;           /* members that have not asked for their assignment */
    bool storing;              /* the assignment is being written: syncs wait */
    uint64_t told_begun, told_ended; /* calls of write_group(told), of members_stored */
    uint64_t members_record_bytes;   /* sum of the members' record_bytes */
    struct consumed *consumed;       /* owned: describe.c; what consumers want and have */
    uint64_t assignments_n;          /* times that it was read who has what */
    uint64_t bytes;                  /* of memory: group_account */
    struct modern *modern;           /* owned; NULL: a classic group */
    size_t committed_n;              /* offsets that clients see */
    /* The store's own. */
    struct map offsets;    /* be32 partition, topic -> struct offset_row */
    struct map topic_rows; /* by name */
    struct topic_row *first_topic, *last_topic;
    struct offset_row *first_row, *last_row;
    size_t live_n;                /* rows whose last record is no tombstone */
    bool in_log;                  /* its own last record, written or waiting, is no tombstone */
    uint64_t record_seq;          /* of that record; 0: it was read from the log */
    struct slice record;          /* owned: the record's value; a rewrite repeats it */
    uint32_t record_bytes;        /* of it in a batch */
    size_t pending_n;             /* records and waiters that are not committed: the group stays */
    struct group *prev, *next;    /* in the order of ids' arrival */
    struct group *lower, *higher; /* order.c */
    uint64_t priority;
};

struct group_shard {
    struct group_config config;
    int32_t index;
    bool loaded;
    int64_t now_ms;
    struct map groups; /* by id */
    struct group *first, *last;
    struct group *ordered; /* the root of order.c */
    uint64_t bytes;        /* of memory */
    uint64_t rng;
    struct deadlines sessions, pendings, rebalances, overdue;
    struct group_stats stats;
    struct arena arena;  /* scratch of one call */
    struct store *store; /* owned: group/store.h */
};

/* What a record does when it is committed. */
enum note_kind {
    NOTE_OFFSET,      /* the row's committed value becomes `value` */
    NOTE_OFFSET_GONE, /* the row has none any more */
    NOTE_GROUP,       /* the group's own record, a tombstone too */
    NOTE_REPEATED,    /* by a rewrite: nothing */
};
struct note {
    enum note_kind kind;
    union {
        struct offset_row *row;
        struct group *group;
    };
    struct committed value; /* owns its metadata */
};

/* Records in the order of their sequence numbers, from the moment they are written until they are
 * committed. The queue of batches is: those under way, then those that wait. */
struct write_batch {
    struct write_batch *next;
    struct wire_batch_builder builder; /* emptied when the batch is taken */
    struct note *note;                 /* owned; one for each record */
    size_t notes_n, notes_cap;
    uint64_t last_seq;
    int64_t end_offset; /* behind its last record; -1: not appended yet */
};

/* What a classic member of a group of the new protocol hears when its record is committed. One
 * block of the heap with its texts. */
struct late_answer {
    bool is_sync; /* else of a join */
    int32_t generation;
    struct slice member_id, protocol, assignment;
};

/* Who waits for a record; in the order of sequence numbers. */
struct write_wait {
    uint64_t seq;
    int64_t deadline_ms;
    struct group *group; /* members_stored is called; NULL: a reply is given */
    int32_t generation;  /* of the group */
    uint64_t request;    /* of the reply */
    uint32_t part;
    struct late_answer *late; /* owned; NULL: the reply is its error alone */
};

/* A place in members_next_assigned. */
struct assigned_place {
    uint64_t assignment; /* assignments_n at its begin */
    struct map_iter topic;
    size_t at;
    int32_t partition; /* where it is */
    const struct member *member;
};

/* A place in the list of groups, and in a group's rows, that survives their going. */
struct cursor {
    struct group *group; /* NULL: through */
    bool in_rows;        /* the group's own record has been passed */
    struct offset_row *row;
    struct assigned_place assigned; /* of group_walk, behind the rows */
};

/* A topic that was deleted while the shard was loading. */
struct topic_gone {
    struct topic_gone *next;
    struct slice name; /* owned */
};

struct entries {
    struct map by_key;
    struct entry *first, *last; /* owned */
    struct entry *rewrite;      /* the next that a rewrite looks at */
    uint64_t memory_bytes, live_bytes;
};

struct waiting_offsets {
    bool changed;
    uint64_t reserved_bytes; /* of the groups' memory, for the rows that they may become */
    struct map by_producer;  /* -> struct waiting, owned */
    struct map places;       /* an offset's key -> how many transactions have it, owned */
    struct waiting *shown_first, *shown_last; /* owned: ended, and their records not committed */
};

struct store {
    struct write_batch *first, *last; /* owned */
    struct write_batch *waiting;      /* the first that is not taken */
    struct write_batch *spare;        /* owned; a few that keep their memory for the next */
    size_t spares_n, under_way;
    uint64_t next_seq, taken_seq, committed_seq;
    uint64_t waiting_bytes; /* in records that are not taken */
    size_t waiting_n;
    int64_t end_offset;                /* of the log as far as it is known */
    int64_t time_off_ms;               /* of the time of the day to now_ms, as last seen */
    int64_t clock_ms, clock_behind_ms; /* loading: the latest time in the log, and how far behind it
                                        * the clock was that wrote the batch */
    struct write_wait *wait;           /* owned; a ring */
    size_t waits_first, waits_n, waits_cap;

    bool rewriting;
    uint64_t rewrite_after_seq; /* records after it are behind the rewrite's base */
    uint64_t rewrite_last_seq;  /* once through: complete when this one is committed */
    int64_t rewrite_base;       /* -1: nothing was appended since it began */
    int64_t rewritten;          /* -1: no news */
    struct cursor rewrite;

    struct cursor expiry;
    int64_t expiry_ms;  /* of the next step */
    struct cursor walk; /* of group_walk */

    struct topic_gone *gone; /* owned */
    struct entries entries;
    struct waiting_offsets waiting_offsets;

    struct map aside; /* loading: modern_load.c */
    uint64_t aside_bytes;

    struct bytes key, value;
    struct arena arena;
    struct bytes unpacked; /* of a compressed batch */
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
struct slice slice_own(struct slice s); /* a copy on the heap; NULL stays NULL */
void slice_disown(struct slice *s);
/* Memory of the group and of the shard, more or (negative) less. */
void group_account(struct group *g, int64_t bytes);
bool group_has_room(const struct group_shard *s, uint64_t bytes);

/* ---- clock.c ---- */
/* A time of the day that was read from the log: it may be of a clock that was wrong, and nobody
 * loses an offset to that. Not later than now, not from before there was a clock, and made good for
 * what the clock was behind. */
int64_t group_load_time(const struct group_shard *s, int64_t ms);
void clock_read_batch(struct group_shard *s, int64_t batch_ms); /* what it says of the clock */

/* ---- rows.c: rows of offsets, and places that survive changes ---- */
struct offset_row *row_find(const struct group *g, struct slice topic, int32_t partition);
struct offset_row *row_create(struct group *g, struct slice topic, int32_t partition);
uint64_t row_cost_bytes(struct slice topic);
/* Without a committed value and without records on their way: freed. */
void row_drop_if_unused(struct offset_row *row);
void row_free(struct offset_row *row);
/* What the last record of the row is now. */
void row_set_last(struct offset_row *row, uint64_t seq, bool deleted, size_t record_bytes);
/* The value is taken over. */
void row_set_committed(struct offset_row *row, struct committed *value);
void row_clear_committed(struct offset_row *row);
/* What the group's own last record says; a copy is kept. NULL: a tombstone, or none. */
void group_set_record(struct group *g, struct slice value, size_t record_bytes, uint64_t seq);
struct topic_row *topic_row_find(const struct group *g, struct slice topic);

void cursor_start(struct cursor *c, const struct group_shard *s);
void cursor_next(struct cursor *c); /* to the next row, or group */
/* Before they go. */
void cursors_leave_row(struct store *st, const struct offset_row *row);
void cursors_leave_group(struct store *st, const struct group *g);

/* ---- member.c: rows of members ---- */

/* A time-out is never due in the millisecond in which it began. */
static inline int64_t members_timeout_ms(int32_t ms)
{
    return ms > 0 ? ms : 1;
}

struct member_about {
    struct slice id, instance_id, client_id, client_host;
    int32_t session_timeout_ms, rebalance_timeout_ms;
};
/* A member without protocols; the first one leads. Ids must be free. */
struct member *member_add(struct group *g, const struct member_about *about);
/* What it offers from now on. Of protocols with one name the first counts. */
void member_offer(struct member *m, const struct wire_join_group_request_protocol *p, int32_t n);
bool member_offers(const struct member *m, const struct wire_join_group_request_protocol *p,
                   int32_t n); /* exactly these, in this order? */
struct slice member_metadata(const struct member *m, struct slice protocol); /* NULL: not offered */
void member_assign(struct member *m, struct slice assignment);
void member_synced(struct member *m, bool synced);
/* A static member's client came back: same row, new id. */
void member_rename(struct member *m, struct slice id);
/* Another client, or other time-outs; the ids stay. */
void member_restate(struct member *m, const struct member_about *about);
/* It must not wait for anything. The group does not hear of it: see rebalance.c. */
void member_remove(struct member *m);
/* Bytes of the group's record, and of memory, that a member takes with these. */
uint64_t member_record_bytes(const struct member_about *about,
                             const struct wire_join_group_request_protocol *p, int32_t n);
uint64_t member_memory_bytes(const struct member_about *about,
                             const struct wire_join_group_request_protocol *p, int32_t n);

struct slice member_cut(struct slice s, size_t max_bytes); /* not through a UTF-8 sequence */

/* Is this pair of ids a member now? 0, UNKNOWN_MEMBER_ID, FENCED_INSTANCE_ID. */
int16_t member_check(const struct group *g, struct slice id, struct slice instance_id,
                     struct member **out);
/* "<base>-<uuid>", not used in the group; returned in buf[GROUP_MEMBER_ID_MAX_BYTES]. */
struct slice member_make_id(const struct group *g, struct slice base, uint8_t *buf);

struct pending_member *pending_find(const struct group *g, struct slice id);
void pending_add(struct group *g, struct slice id, int32_t timeout_ms);
void pending_remove(struct pending_member *p);

/* Does every member offer one of these? (An empty group: is there one?) */
bool protocols_fit(const struct group *g, struct slice type,
                   const struct wire_join_group_request_protocol *p, int32_t n);
/* The one that most members like best, among those that all offer; a tie goes to the one that was
 * voted for first, in the order of joining. There must be a member. */
struct slice protocol_select(const struct group *g);

/* The member was heard of; its time starts anew. O(1). */
void session_heard(struct member *m);
/* As session_heard, and the deadline is set anew: after its time-out or its rights have changed. */
void session_restart(struct member *m);
/* Of a zeroed group with its shard and id, or of one that members_free has left. The bytes that
 * members take are added to group.bytes and shard.bytes alike. */
void members_init(struct group *g);

/* ---- consumed.c: what consumers want and have ---- */
void consumed_read_wanted(struct group *g); /* a generation begins: read what its members want */
void consumed_read_owned(struct group *g);  /* it is stable: read who has what */
void consumed_disown(struct group *g);      /* it is not any more */
void consumed_forget(struct group *g);
/* A subscription or an assignment, behind its version. */
int consumed_read_opaque(enum wire_data kind, struct slice in, struct arena *a, void **out);
/* Does a member of this group of consumers subscribe to the topic? Unknown subscriptions (another
 * protocol type, bytes that cannot be read) count as yes. */
bool members_subscribe(const struct group *g, struct slice topic);
/* Who is assigned the partition now; NULL: nobody, or not known. */
const struct member *members_assigned(const struct group *g, struct slice topic, int32_t partition);
/* The partitions that members are assigned, each once. Zero-initialise the place. False: through,
 * or not known, or the assignment is another one than at the place's begin. */
bool members_next_assigned(const struct group *g, struct assigned_place *p);

/* ---- members.c: all of a group's members at once ---- */
/* Frees what members own; deadlines are taken out, also those of ids given out. What is left is
 * Empty, of generation 0 and without a protocol. */
void members_free(struct group *g);
/* From a record of the log; replaces what was there. One that is broken changes nothing. */
int members_load(struct group *g, const struct wire_group_metadata_value *v, struct err *err);
/* The group as a record, when it has an assignment (it is stable, or that is being stored) or no
 * members. A rewrite repeats the last record instead: in the middle of a rebalance there is nothing
 * that a coordinator could take over. Slices point into the group. */
void members_encode(const struct group *g, struct arena *a, struct wire_group_metadata_value *out);
void members_check_invariants(const struct group *g);

/* ---- order.c ---- */
void group_order_add(struct group *g);
void group_order_remove(struct group *g);
const struct group *group_order_next(const struct group_shard *s, struct slice from,
                                     bool inclusive);

/* ---- groups.c ---- */
struct group *group_find(const struct group_shard *s, struct slice id);
uint64_t group_cost_bytes(struct slice id);
/* NULL: the shard is full. */
struct group *group_create(struct group_shard *s, struct slice id);
struct group *group_add(struct group_shard *s, struct slice id); /* also when it is */
void group_free(struct group *g);
/* An empty group without offsets, records or waiters is dropped and freed; asked at the end of
 * calls. A group whose deletion is on its way stays until that is committed; who joins it meanwhile
 * brings it back. */
void group_drop_if_unused(struct group *g);

/* ---- record.c: the bytes of records ---- */
/* Versions of values (kinds.h has the kinds of keys): as written, and the last that is read. */
enum {
    MEMBER_VERSION = 0,
    OFFSET_VERSION = 3,
    OFFSET_VERSION_EXPIRES = 1, /* the only one that can say when it expires */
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
/* What a record takes in a batch, at most. */
size_t record_bytes(size_t key_n, size_t value_n);
size_t record_offset_bytes(struct slice group, struct slice topic, size_t metadata_n);

/* ---- write.c: records on their way to the log ---- */
bool write_has_room(const struct store *st, uint64_t bytes, uint64_t max_bytes);
/* A committed value; its metadata is copied. */
void write_offset(struct offset_row *row, const struct committed *value);
/* Tombstones; nothing happens where the last record is one already. */
void write_offset_gone(struct offset_row *row);
void write_group_gone(struct group *g);
/* Once more what the log holds already. */
void write_offset_again(struct offset_row *row);
void write_group_again(struct group *g);
/* Writes the group as members_encode says it now. false: it does not fit (GROUP_RECORD_MAX_BYTES)
 * or too much waits. told: members_stored is called later, exactly once and in the order of the
 * writes, when it is committed or when that has taken too long; not when the shard has resigned. */
bool write_group(struct group *g, bool told);
/* A reply when all that was written so far is committed. */
void write_await(struct group_shard *s, const struct group_call *call);
void write_await_late(struct group_shard *s, const struct group_call *call,
                      struct late_answer *late); /* taken */
/* store.key and the value (NULL: a tombstone) become a record by which nothing is changed when it
 * is committed. Returns its bytes. */
size_t write_plain(struct group_shard *s, struct slice value);
const struct write_wait *write_wait_first(const struct store *st); /* NULL: nobody waits */
struct write_wait write_wait_pop(struct store *st);
int64_t write_deadline_ms(const struct store *st);
/* The next batch goes to the log (false: none waits), was appended there, is committed. */
bool write_take(struct store *st, struct bytes *batch, int32_t *records_n,
                int64_t *max_timestamp_ms);
void write_appended(struct store *st, int64_t base_offset);
void write_committed(struct store *st, int64_t high_watermark);
void write_free(struct group_shard *s);
void write_check_invariants(const struct group_shard *s);

/* ---- modern_record.c ---- */
/* Once more one member of the new protocol whose last record is not behind after_seq; its bytes are
 * added. False: there is none. */
bool modern_write_again(struct group *g, uint64_t after_seq, uint64_t *bytes);

/* ---- entry.c ---- */
int entry_load(struct group_shard *s, struct slice key, struct slice value, struct err *err);
void entry_rewrite_next(struct group_shard *s);
void entry_free_all(struct entries *all);

/* ---- transaction.c: offsets that wait for the end of a transaction ---- */
int16_t waiting_offsets_add(struct group_shard *s, const struct group_commit *c);
/* They are overtaken by a later commit, or deleted. NULL and -1 fit all. */
void waiting_offsets_drop(struct group_shard *s, struct slice group, struct slice topic,
                          int32_t partition);
void waiting_offsets_write(struct group_shard *s); /* what drops have changed, once for a request */
void waiting_offsets_loaded(struct group_shard *s);
void waiting_offsets_free(struct store *st);

/* ---- rewrite.c ---- */
void rewrite_step(struct group_shard *s);
void rewrite_appended(struct store *st, int64_t base_offset);
void rewrite_committed(struct group_shard *s);
/* When group_shard_take is to be asked though nothing else happens. */
int64_t rewrite_deadline_ms(const struct group_shard *s);

/* ---- expire.c ---- */
void expire_look_at_clock(struct group_shard *s);
void expire_tick(struct group_shard *s);

/* ---- answer.c: what members are told ---- */
/* The generation as it is, for a member that asks by a JoinGroup of this version. */
struct wire_join_group_response *join_response(const struct member *m, int16_t version,
                                               struct group_out *out);
void join_refuse_call(const struct group_call *call, struct slice member_id, int16_t error,
                      struct group_out *out);
/* Answer a join that waits: with the generation as it is, or with an error. */
void join_answer(struct member *m, struct group_out *out);
void join_refuse(struct member *m, int16_t error, struct group_out *out);
/* m: NULL with an error. */
void sync_answer_call(const struct group *g, const struct member *m, const struct group_call *call,
                      int16_t error, struct group_out *out);
void sync_answer(struct member *m, int16_t error, struct group_out *out);
/* The assignment has failed or is void: all that wait hear the error. */
void sync_void(struct group *g, int16_t error, struct group_out *out);
void members_resign(struct group *g, struct group_out *out);
struct late_answer *late_answer_new(bool is_sync, int32_t generation, struct slice member_id,
                                    struct slice protocol, struct slice assignment);
/* The answer, or the error in its place; it is freed. */
void late_answer_give(struct late_answer *late, const struct group_call *call, int16_t error,
                      struct group_out *out);

/* ---- rebalance.c: phases and their ends ---- */
/* Begin a rebalance, unless one is going on; it may end at once. */
void rebalance_prepare(struct group *g, struct group_out *out);
/* End the join phase if all are there. */
void rebalance_try(struct group *g, struct group_out *out);
/* Takes a member out; waiting requests are answered with UNKNOWN_MEMBER_ID. Then, once for all that
 * were taken out, rebalance_after. */
void rebalance_take_out(struct member *m, struct group_out *out);
void rebalance_after(struct group *g, struct group_out *out);
/* May this member commit? 0, UNKNOWN_MEMBER_ID, ILLEGAL_GENERATION, FENCED_INSTANCE_ID,
 * REBALANCE_IN_PROGRESS; of the new protocol, where the generation is the member's epoch, also
 * STALE_MEMBER_EPOCH. Of a classic member it counts as a heartbeat. */
int16_t members_may_commit(struct group *g, const struct group_commit *c);
void members_tick(struct group_shard *s, struct group_out *out);
int64_t members_deadline_ms(const struct group_shard *s);
void members_loaded(struct group_shard *s);

/* ---- sync.c ---- */
/* What write_group(told) began has ended. generation: the one that was written; another one may be
 * current by now, then nothing happens. */
void members_stored(struct group *g, int32_t generation, bool ok, struct group_out *out);

/* ---- describe.c ---- */
struct group_fact group_fact_of(const struct group *g);

/* ---- offsets.c ---- */
void topics_gone_loaded(struct group_shard *s);
void topics_gone_free(struct store *st);

/* ---- cycle.c ---- */
void cycle_tick(struct group_shard *s, struct group_out *out);
void cycle_resign(struct group_shard *s, struct group_out *out);

#endif
