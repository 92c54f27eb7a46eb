/* Consumer groups (KIP-62, 345, 394, 429, 462, 800, 814; Kafka's classic protocol, and the new
 * one of KIP-848): members, generations, assignments and committed offsets. Pure core.
 *
 * The groups of one partition of the internal topic __consumer_offsets are a *shard*. The node that
 * leads the partition coordinates them; whatever must survive it is a record of that partition. A
 * group belongs to the shard group_shard_of(its id) says.
 *
 * Life of a shard: group_shard_new when this node begins to lead; group_shard_load with each batch
 * from the log's start to its end; group_shard_loaded when the high watermark has reached that end;
 * then requests, ticks, and the write cycle below; group_shard_free when leadership ends. Requests
 * to a shard that is not loaded are the caller's to refuse (COORDINATOR_LOAD_IN_PROGRESS).
 *
 * The write cycle. What a request changes becomes records that wait. After each step the caller
 * asks group_shard_take for a batch while fewer than two are under way and there is room for
 * GROUP_BATCH_MAX_BYTES in the log; appends it and says where (group_shard_appended); and tells the
 * high watermark as it moves (group_shard_committed), which answers who waited. Many commits that
 * arrive while a batch is under way share the next one. A write that is not committed within
 * write_timeout_ms is answered with an error that clients retry; it may still take place.
 *
 * Only committed offsets are ever shown. */
#ifndef GROUP_GROUP_H
#define GROUP_GROUP_H

#include "base/arena.h"
#include "base/bytes.h"
#include "base/err.h"
#include "base/slice.h"
#include "wire/message.h"

#include "group/kinds.h"
#include "group/limits.h"

struct account;
struct group_shard;
struct holder;
struct share;

/* What time of the day it is, apart from now_ms of the calls, which only runs: for what is written
 * down, and for the age of offsets. */
struct group_time {
    int64_t now_ms;
    bool doubted; /* it may be wrong: no offset expires */
};

/* The topics of the cluster, for groups whose partitions the coordinator assigns. */
struct group_topic {
    struct slice name; /* valid during the call into the shard */
    uint8_t id[16];
    int32_t partitions_n;
};
struct group_topics {
    uint64_t (*version)(const void *arg); /* another one when topics or rights may have changed */
    bool (*find)(const void *arg, struct slice name, struct group_topic *out);
    size_t (*count)(const void *arg);
    void (*at)(const void *arg, size_t i, struct group_topic *out); /* in the order of names */
};

struct group_timing {
    int32_t session_timeout_ms, heartbeat_interval_ms;
    bool share; /* of a share group, which has settings of its own */
};

struct group_offset_fact;

/* Transactional IDs share the shard's log, but are kept in their own coordinator. */
struct group_transactional_ids {
    /* Receives each of their records while the shard loads. `holder` is empty if unknown. */
    void (*load)(void *arg, struct slice id, struct slice value, struct slice holder);
    /* Writes the next ID's record again, for a rewrite. Returns false after the last. */
    bool (*repeat)(void *arg, bool from_start);
    void *arg;
};

/* The idle groups that a node's shards have deleted at a memory limit (evict.c). */
struct group_evictions {
    uint64_t total;
    int64_t last_ms;                                         /* of the latest, if there is one */
    char holder[GROUP_NAMED_BYTES], team[GROUP_NAMED_BYTES]; /* of that one; cut if longer */
};

struct group_config {
    int32_t session_timeout_min_ms;     /* 6 s; outside of min..max: INVALID_SESSION_TIMEOUT */
    int32_t session_timeout_max_ms;     /* 30 min */
    int32_t initial_rebalance_delay_ms; /* 3 s: an empty group waits so long for further members */
    int32_t members_max;                /* of one group; GROUP_MAX_SIZE_REACHED */
    int64_t offsets_retention_ms;       /* 7 days: how long unused offsets outlast the records */
    int32_t write_timeout_ms;           /* 5 s */
    uint64_t memory_max_bytes;          /* of the shard's groups, and again of its entries */
    uint32_t batch_max_bytes;      /* of a batch of several records; 0: GROUP_BATCH_MAX_BYTES */
    uint64_t seed;                 /* of maps, and of member ids */
    const struct group_time *time; /* borrowed; NULL: the calls' now_ms */
    /* Has the topic been deleted in a way that can be undone? Its offsets do not expire meanwhile.
     * NULL: none has. */
    bool (*keeps)(const void *arg, struct slice topic);
    const void *keeps_arg;
    /* Of members of the new protocol, who do not choose them. */
    int32_t consumer_session_timeout_ms;    /* 45 s */
    int32_t consumer_heartbeat_interval_ms; /* 5 s; some are asked to come sooner */
    const struct group_topics *topics;      /* borrowed; NULL: there are none */
    /* Changes what one group has otherwise than that. NULL: none has. */
    void (*set_timing)(const void *arg, struct slice group_id, struct group_timing *timing);
    /* Does this share group divide its partitions among its members? NULL: none does. */
    bool (*share_divides)(const void *arg, struct slice group_id);
    int32_t (*leader_of)(const void *arg, struct slice topic, int32_t partition); /* for those */
    uint64_t (*leaders_version)(const void *arg); /* another one when leaders may have changed */
    /* Adjusts a committed offset to its partition's current history. NULL: none changes. */
    void (*adjust_offset)(const void *arg, struct group_offset_fact *o);
    /* The ID of the topic with this name, even if it is deleted and kept. Empty if there is none.
     * NULL: IDs are not recorded (topic_ids.h). */
    struct slice (*topic_id)(const void *arg, struct slice topic);
    /* How long the topic keeps its records; -1: for ever. NULL: 0 for every topic. */
    int64_t (*retention_ms)(const void *arg, struct slice topic);
    /* May the group's retry or dead-letter topics have records? Then it does not expire. NULL: no.
     */
    bool (*may_have_records)(const void *arg, struct slice group_id);
    /* May partition counts be stored (added_partitions.h)? NULL: never. */
    bool (*counts_partitions)(const void *arg);
    /* The sum of group_held_bytes over the node's shards. NULL: this is the only one. */
    int64_t (*node_held_bytes)(const void *arg, const struct holder *holder);
    const void *topics_arg;            /* of all these */
    struct group_evictions *evictions; /* borrowed; NULL: they are only logged */
    /* Borrowed: who holds the shard's state, and the node's memory, of which the shard's is a part.
     * NULL: the shard has an account of its own, and there is no total. */
    struct account *account;
    struct share *memory;
    struct group_transactional_ids ids; /* zeroed: their records are dropped */
};
struct group_config group_config_default(void);

/* Which of `shards` partitions coordinates the group: Kafka's rule, the absolute value of Java's
 * String.hashCode (of the id's UTF-16 code units) modulo their number. */
int32_t group_shard_of(struct slice group_id, int32_t shards);

/* ---- answers ---- */

/* The answer to a request that was not answered at once. */
struct group_reply {
    uint64_t request;     /* of group_call */
    uint32_t part;        /* of group_call */
    int16_t error;        /* Kafka's code; for commits, deletions */
    const void *response; /* JoinGroup, SyncGroup: struct wire_..._response in out->arena, error
                           * included; otherwise NULL */
};
/* Zero-initialise. Emptied by group_out_clear (memory is kept), freed by group_out_free. */
struct group_out {
    struct group_reply *reply;
    size_t n, cap;
    struct arena arena;
};
void group_out_clear(struct group_out *out);
void group_out_free(struct group_out *out);

/* Who asks. */
struct group_call {
    uint64_t request; /* comes back in the reply */
    uint32_t part;    /* likewise, for requests about several groups */
    int16_t version;  /* of the API */
    struct slice client_id, client_host;
    struct holder *holder; /* borrowed; NULL: unknown */
    /* For patterns of topics: who it is, and whether it may know of one. NULL: of all. */
    struct slice principal;
    bool (*may_describe)(const void *rights, struct slice topic);
    const void *rights;
};

/* ---- life ---- */

struct group_shard *group_shard_new(const struct group_config *config, int32_t index,
                                    int64_t now_ms);
void group_shard_free(struct group_shard *s);

/* One batch of the partition's log, in order. Records of kinds or versions that are not known are
 * skipped and counted (group_shard_stats). ERR_INVALID: not a batch of groups' records, or one of
 * its records is broken (err tells the last); the others were read. No memory limit
 * applies to stored state. */
int group_shard_load(struct group_shard *s, struct slice batch, struct err *err);
/* All was read. Members start with a whole session timeout. */
void group_shard_loaded(struct group_shard *s, int64_t now_ms);
bool group_shard_is_loaded(const struct group_shard *s);

/* Sessions, rebalances, writes that take too long, expiry of offsets. */
void group_shard_tick(struct group_shard *s, int64_t now_ms, struct group_out *out);
int64_t group_shard_deadline_ms(const struct group_shard *s); /* INT64_MAX: none */
/* Leadership ends: who waits is answered with NOT_COORDINATOR. Free it next. */
void group_shard_resign(struct group_shard *s, struct group_out *out);
void group_shard_check_invariants(const struct group_shard *s);

/* ---- the write cycle ---- */

/* Appends one batch (v2, uncompressed, at most GROUP_BATCH_MAX_BYTES) of what waits to *batch.
 * False: nothing waits, or two are under way. */
bool group_shard_take(struct group_shard *s, int64_t now_ms, struct bytes *batch,
                      int32_t *records_n, int64_t *max_timestamp_ms);
void group_shard_appended(struct group_shard *s, int64_t base_offset); /* of the last one taken */
void group_shard_committed(struct group_shard *s, int64_t high_watermark, int64_t now_ms,
                           struct group_out *out);

/* Keeping the log small: all that lives is written once more, behind it the older part of the log
 * is not needed any more. Begin when the log is several times group_shard_live_bytes; the records
 * come out of group_shard_take between others. */
uint64_t group_shard_live_bytes(const struct group_shard *s); /* of the records that live */
void group_shard_rewrite(struct group_shard *s); /* does nothing while one is going on */
/* A rewrite is complete and committed: the log may start at the offset that is returned. Said once;
 * -1: no news. */
int64_t group_shard_rewritten(struct group_shard *s);

/* ---- members ---- */

/* Answered by a reply: struct wire_join_group_response, struct wire_sync_group_response. */
void group_join(struct group_shard *s, const struct group_call *call,
                const struct wire_join_group_request *req, int64_t now_ms, struct group_out *out);
void group_sync(struct group_shard *s, const struct group_call *call,
                const struct wire_sync_group_request *req, int64_t now_ms, struct group_out *out);
/* Answered at once with the Kafka error. */
int16_t group_heartbeat(struct group_shard *s, const struct wire_heartbeat_request *req,
                        int64_t now_ms);
/* Answered at once: *resp is filled, arrays in `a`. Others may be answered through out. */
void group_leave(struct group_shard *s, const struct group_call *call,
                 const struct wire_leave_group_request *req, int64_t now_ms, struct arena *a,
                 struct wire_leave_group_response *resp, struct group_out *out);

/* ConsumerGroupHeartbeat. *resp is filled at once, arrays in `a`; it holds when the one reply that
 * follows has no error, and else when it has an error of its own. */
void group_consumer_heartbeat(struct group_shard *s, const struct group_call *call,
                              const struct wire_consumer_group_heartbeat_request *req,
                              int64_t now_ms, struct arena *a,
                              struct wire_consumer_group_heartbeat_response *resp,
                              struct group_out *out);

/* ---- offsets ---- */

struct group_commit_item {
    struct slice topic;
    int32_t partition;
    int64_t offset;
    int32_t leader_epoch;  /* -1: unknown */
    struct slice metadata; /* NULL counts as empty */
    int16_t error;         /* in: the caller's refusal (unknown topic), kept; out: a refusal of this
                            * item alone (OFFSET_METADATA_TOO_LARGE) */
};
struct group_commit {
    struct slice group_id, member_id, group_instance_id; /* instance NULL: none */
    int32_t generation;                                  /* -1: not a member */
    int64_t retention_ms; /* versions 2 to 4: replaces offsets_retention_ms if it is positive */
    struct group_commit_item *item;
    size_t items_n;
    bool restores; /* by writ restore: accepted although the group has members */
    bool is_reset; /* no consumer has made this progress */
    /* By a link: likewise accepted. An item that changes nothing, or that the group has committed
     * itself, gets OPERATION_NOT_ATTEMPTED; UNSTABLE_OFFSET_COMMIT if that is not known yet. */
    bool is_copy;
    /* By a reader over HTTP (cursor_commits.h). stamped_since_ms: when such commits began to have
     * stamps in this cluster. */
    bool is_of_cursor;
    int64_t stamped_since_ms;
    /* Within a transaction: they wait for group_transaction_end. */
    bool transactional;
    int64_t producer_id, number;
};
/* Item errors are set at once; one reply follows with the error of all the others. (Also when none
 * is left.) */
void group_offset_commit(struct group_shard *s, const struct group_call *call,
                         struct group_commit *c, int64_t now_ms, struct group_out *out);
/* Answered at once: *resp is filled, arrays in `a`. topics_n -1: all. A partition without a
 * committed offset, and a group that is not known: -1 and no error. */
void group_offset_fetch(const struct group_shard *s,
                        const struct wire_offset_fetch_request_group *req, struct arena *a,
                        struct wire_offset_fetch_response_group *resp);
/* Of a member of the new protocol that names itself: 0, UNKNOWN_MEMBER_ID, STALE_MEMBER_EPOCH. */
int16_t group_may_fetch(const struct group_shard *s,
                        const struct wire_offset_fetch_request_group *req);
/* One topic partition each; item.error as in commits, GROUP_SUBSCRIBED_TO_TOPIC where a member
 * reads the topic. One reply follows: GROUP_ID_NOT_FOUND, NON_EMPTY_GROUP (another protocol than
 * consumers'), or what happened to all the others. */
void group_offset_delete(struct group_shard *s, const struct group_call *call,
                         struct slice group_id, struct group_commit_item *item, size_t n,
                         int64_t now_ms, struct group_out *out);
/* The topic is deleted: so are the offsets committed for it. Also while the shard is loading. */
void group_topic_gone(struct group_shard *s, struct slice topic, int64_t now_ms);
/* It was deleted, and is back: what was read of it counts as committed now. */
void group_topic_back(struct group_shard *s, struct slice topic, int64_t now_ms);

/* ---- offsets within transactions ---- */

/* Do offsets wait for this transaction of the producer, or for an earlier one? */
bool group_transaction_has(const struct group_shard *s, int64_t producer_id, int64_t number);
/* They are written as committed, or dropped. */
void group_transaction_end(struct group_shard *s, int64_t producer_id, int64_t number, bool commit,
                           int64_t now_ms);
/* May a transaction still change what is shown of it (KIP-447)? */
bool group_offset_is_unstable(struct group_shard *s, struct slice group, struct slice topic,
                              int32_t partition);
/* The ID of a group with such an offset in the topic; empty: there is none. The group need not
 * exist yet. The ID is valid until the next call for the shard. */
struct slice group_find_unstable(struct group_shard *s, struct slice topic);

/* ---- entries: values by key, of others, in the same log ---- */

/* In front of their keys, far from those that Kafka uses. */
enum group_entry_kind {
    GROUP_ENTRY_TRANSACTION = RECORD_TRANSACTION,
    GROUP_ENTRY_OFFSETS = RECORD_TRANSACTION_OFFSETS,
    GROUP_ENTRY_QUEUE = RECORD_QUEUE,
    GROUP_ENTRY_TOPIC = RECORD_TOPIC,
    GROUP_ENTRY_PARTITIONS = RECORD_PARTITIONS,
    GROUP_ENTRY_RENAME = RECORD_RENAME,
    GROUP_ENTRY_DELETED = RECORD_DELETED
};
/* While the shard loads: forgets the pending offsets of transactions so far. */
void group_entry_forget_transactions(struct group_shard *s);
/* value NULL: it goes. Returns the number of its record. */
uint64_t group_entry_put(struct group_shard *s, enum group_entry_kind kind, struct slice name,
                         struct slice value, struct holder *holder);
/* Ask before what can be refused: is the log keeping up, and is there memory for a new entry of
 * this holder or, if that is NULL, for existing ones to grow? Entries may take as much memory as
 * groups, beside these. */
bool group_entry_has_room(struct group_shard *s, struct holder *holder, size_t more_bytes);
size_t
group_entry_memory_bytes(size_t bytes); /* of a queue's entry with a name and value so long */
struct share *group_entry_memory(const struct group_shard *s); /* transactional IDs count in it */
size_t group_entry_max_bytes(const struct group_shard *s);     /* of name and value */
void group_entry_each(const struct group_shard *s, enum group_entry_kind kind,
                      void (*visit)(void *arg, struct slice name, struct slice value), void *arg);
/* The number of the last record of any kind that is committed, and that is written. */
uint64_t group_shard_stored(const struct group_shard *s);
uint64_t group_shard_written(const struct group_shard *s);

/* ---- whole groups ---- */

/* One reply: 0, NON_EMPTY_GROUP, GROUP_ID_NOT_FOUND, or a retriable one. */
void group_delete(struct group_shard *s, const struct group_call *call, struct slice group_id,
                  int64_t now_ms, struct group_out *out);
/* Stores the group, also if it has never had a member. Returns false if there was nothing to do, or
 * no room. */
bool group_create_empty(struct group_shard *s, struct slice group_id, int64_t now_ms);
/* The holder of the group, or that of unknown state. The pointer is borrowed. */
struct holder *group_holder(const struct group_shard *s, struct slice group_id);
/* The memory of the holder's groups. */
int64_t group_held_bytes(const struct group_shard *s, const struct holder *holder);
/* Notes that a queue of the group is in use. */
void group_touch(struct group_shard *s, struct slice group_id);
/* For how long the group has had no members, commits or workers, at least. Returns -1 if it is in
 * use or does not exist. */
int64_t group_unused_ms(const struct group_shard *s, struct slice group_id);
/* Deletes such a group, without a reply. */
void group_delete_unused(struct group_shard *s, struct slice group_id, int64_t now_ms);
/* *resp is filled, arrays in `a`. Not known: state "Dead" and no error, as Kafka up to version 5.
 */
void group_describe(const struct group_shard *s, struct slice group_id, struct arena *a,
                    struct wire_describe_groups_response_group *resp);

/* ConsumerGroupDescribe; of a classic group as of none: GROUP_ID_NOT_FOUND. Texts point into the
 * shard. */
void group_consumer_describe(const struct group_shard *s, struct slice group_id, struct arena *a,
                             struct wire_consumer_group_describe_response_group *resp);

struct group_fact {
    const char *type; /* "classic"; "consumer" or "share", with the assignor as protocol */
    struct slice id, protocol_type, protocol;
    const char *state; /* "Empty", "PreparingRebalance", "CompletingRebalance", "Stable", "Dead";
                        * of the new protocol: "Empty", "Assigning", "Reconciling", "Stable" */
    int32_t generation;
    size_t members_n;
    size_t offsets_n;
    struct slice holder, team; /* empty: unknown; none */
    bool is_dormant;           /* a consumer group that has been unused for offsets_retention_ms */
};
/* Facts are valid during the call. */
void group_each(const struct group_shard *s, void (*visit)(void *arg, const struct group_fact *g),
                void *arg);
/* The group with the smallest id after `from`, or at it. False: there is none. */
bool group_next_fact(const struct group_shard *s, struct slice from, bool inclusive,
                     struct group_fact *out);
struct group_offset_fact {
    struct slice group, topic;
    int32_t partition;
    int64_t offset; /* -1: none is committed (group_each_uncommitted, group_walk) */
    int32_t leader_epoch;
    bool is_copied; /* by a link */
    int64_t committed_ms;
    /* Since the coordinator was loaded: whether a reset has set this offset, and by how many
     * records all resets have moved it. */
    bool is_reset;
    int64_t moved;
    struct slice metadata;
    struct slice member_id, client_id, client_host; /* who is to read it now; NULL: nobody */
    /* Of a share group, whose `offset` is the first unfinished one (queue/types.h). */
    int64_t front, unfinished, waiting;
    bool ordered;
};
/* Returns false if the group has no committed offset there. Like all facts, and unlike
 * group_offset_fetch, the result has passed through group_config.adjust_offset. */
bool group_offset_find(const struct group_shard *s, struct slice group_id, struct slice topic,
                       int32_t partition, struct group_offset_fact *out);
/* Of one group, or of all (NULL). */
void group_each_offset(const struct group_shard *s, struct slice group_id,
                       void (*visit)(void *arg, const struct group_offset_fact *o), void *arg);

/* Of one group: partitions that a member is assigned, and that have no committed offset (-1). */
void group_each_uncommitted(const struct group_shard *s, struct slice group_id,
                            void (*visit)(void *arg, const struct group_offset_fact *o), void *arg);

/* All groups, each before what it has committed and then what group_each_uncommitted tells, in
 * steps that look at `rows` groups and partitions at most. from_start: anew; otherwise from where
 * the last step ended. One walk at a time. What comes or goes meanwhile may be told or not, nothing
 * twice. Facts of offsets do not say who reads them. True: there is more. */
bool group_walk(struct group_shard *s, bool from_start, size_t rows,
                void (*group)(void *arg, const struct group_fact *g),
                void (*offset)(void *arg, const struct group_offset_fact *o), void *arg);
/* False: no such group. */
bool group_find_fact(const struct group_shard *s, struct slice group_id, struct group_fact *out);

struct group_stats {
    size_t groups, members, offsets, pending_records;
    uint64_t memory_bytes, live_bytes;
    uint64_t commits, joins, rebalances, sessions_expired, offsets_expired, writes_timed_out,
        records_skipped, rewrites;
};
void group_shard_stats(const struct group_shard *s, struct group_stats *out);

#endif
