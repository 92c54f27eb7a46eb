/* The read-only view of the catalogue that the broker and the API work with. Immutable once
 * published; reference-counted (atomic), so any thread may hold one. Parts that a change does not
 * touch are shared between views (each leaf has its own count). */
#ifndef CATALOGUE_VIEW_H
#define CATALOGUE_VIEW_H

#include "base/map.h"
#include "base/slice.h"
#include "catalogue/access/secrets.h"
#include "catalogue/features.h"
#include "catalogue/history/partition_history.h"
#include "catalogue/links/topic_link.h"
#include "catalogue/restore/hold.h"
#include "catalogue/standby/site.h"
#include "catalogue/tier/partition_tier.h"
#include "policy/access/access.h"
#include "policy/attachments.h"
#include "policy/contract.h"
#include "policy/delivery/retry.h"
#include "policy/judge.h"
#include "policy/policy.h"
#include "schema/schema.h"

struct topic_id {
    uint8_t bytes[16];
};

struct view_partition {
    int32_t leader; /* node id, -1: none */
    int32_t leader_epoch;
    int32_t partition_epoch;
    const int32_t *replicas;
    int32_t replicas_n;
    const int32_t *isr; /* may be empty when the last member lost its data (KIP-966) */
    int32_t isr_n;
    /* Eligible leader replicas (KIP-966): left the ISR while it was below min.insync.replicas, so
     * they have every record that was acknowledged. Disjoint from isr. */
    const int32_t *elr;
    int32_t elr_n;
    /* Reassignment under way (KIP-455): replicas holds old and new ones until the new ones are in
     * the ISR; then replicas becomes target. target_n 0: none. */
    const int32_t *target;
    int32_t target_n;
    int32_t adding_n; /* the last so many of replicas came with it: a cancel drops them */
    /* The last one that there was, or another replica if that one's folder was emptied since: an
     * unclean election takes it first. -1: none yet. */
    int32_t last_leader;
};

/* A Kafka-side setting of an ungoverned topic ("retention.ms" -> "60000"). */
struct view_config {
    struct slice name, value;
};

/* The records below an offset are deleted, as far as they were written up to this leader epoch: the
 * offsets may be given again after an unclean election. */
struct view_cut {
    int64_t offset; /* 0: none */
    int32_t leader_epoch;
};

/* Two replicas each have acknowledged records that the other lacks. The partition has no leader
 * until an operator elects one. */
struct view_conflict {
    int32_t leader_epoch; /* in which the partition waits; 0: no conflict */
    int32_t node[2];      /* the last leader, and the replica that disagreed with it */
    int64_t offset;       /* their logs are equal below it */
};

/* The node may hold acknowledged records of the topic that are not synced (deferral.h). */
struct view_deferral {
    int32_t node;
    uint64_t version; /* the catalogue version that recorded it */
};

enum topic_kind {
    TOPIC_PLAIN,
    TOPIC_INTERNAL,
    /* The others are derived from a parent topic, whose contract and team they follow. */
    TOPIC_QUARANTINE,
    TOPIC_RETRY,
    TOPIC_DEAD_LETTERS,
    TOPIC_OBJECT_STORE,
};

struct view_topic {
    struct slice name;
    enum topic_kind kind;
    /* Of a derived topic: its parent's name and, in a ladder, its group and rung. Else zero. */
    struct ladder_name parent;
    struct topic_id id;
    /* The ID before the topic was first restored; otherwise `id`. Its row has it in hexadecimal. */
    struct topic_id origin;
    uint64_t version; /* of this contract or topic: 1, 2, ...; goes on over re-creation */
    bool governed;    /* a contract that is enforced: mode is not off, nor is governance here */
    bool internal;    /* view_name_internal: the cluster's own */
    /* NULL when it has none; set also where mode is off. Without schema and examples: see
     * view_topic_document and view_topic_schema. */
    const struct contract *contract;
    /* The team for which it was an application's internal topic (access/internal_topics.h). It has
     * no meaning once there is a contract. */
    struct slice internal_team;
    struct rule_set *rules; /* the contract's and those of Policies; NULL: none */
    int64_t created_ms;     /* tells apart topics of one name; unlike `id`, a restore keeps it */
    int64_t updated_ms;     /* time of the change that made this version */
    int32_t schema_id;
    const struct view_partition *partition;
    int32_t partitions_n;
    /* In force, whether from the contract or from Kafka configs. -1: unlimited. */
    int64_t retention_ms, retention_bytes, max_message_bytes, segment_bytes;
    int64_t timestamp_after_max_ms; /* how far a record's time may be ahead of the leader's */
    int32_t min_insync_replicas;    /* catalogue/min_insync.h */
    bool has_default_min_insync;    /* the cluster allows FEATURE_DEFAULT_MIN_INSYNC */
    /* After a recovery took replicas away: the number that the controller restores as nodes are
     * added; else 0. Meanwhile min_insync_replicas is at most the replicas that there are, and
     * min_insync_wanted is what the topic asks for. */
    int32_t replicas_wanted, min_insync_wanted;
    const struct view_cut *cut; /* writ topic cut: for the first cuts_n partitions */
    int32_t cuts_n;
    const struct partition_resolved *resolved; /* by partition, or NULL (redrive/resolved.h) */
    const struct partition_history *history;   /* view_history; NULL: no partition has a change */
    const struct view_conflict *conflict;      /* by partition, or NULL; see view_conflict_of */
    const struct view_deferral *deferral;
    int32_t deferrals_n;
    enum contract_cleanup cleanup;
    struct {
        bool on;   /* records go whose key has a newer one */
        bool held; /* cleanup says so, but did before there was compaction: plan_compaction.c */
        int64_t min_lag_ms, max_lag_ms, delete_retention_ms;
        double dirty_ratio;
    } compaction;
    /* Never on for derived, internal or compacted topics. */
    struct {
        bool on;
        int64_t local_ms, local_bytes; /* -1: no local limit of that kind */
    } tiering;
    const struct partition_tier *tier;     /* view_tier; NULL: no partition has a row */
    const struct topic_link *link;         /* NULL: no Link has copied it */
    const struct topic_erasures *erasures; /* view_erased in erasures.h; NULL: none covers it */
    bool log_append_time;                  /* message.timestamp.type; false: CreateTime */
    const struct view_config *config;      /* set explicitly through Kafka */
    size_t config_n;
    /* Deleted: kept for a while so that the reason is topic.deleted. Not in view.topic; the
     * look-ups by name (when no topic of that name lives) and by id give it. Name, id, version and
     * updated_ms (when it was deleted) are set, the rest is zero. */
    bool deleted;
    /* Deleted too, but kept with all that it has until then, so that it can be brought back
     * (policy: deletion.grace); 0: it lives. Its name is '~' and the one that it had. Such topics
     * stand behind view.topics_n; of the look-ups only view_topic_by_id and view_topic_kept give
     * them. */
    int64_t kept_until_ms;
    /* Such a topic that only this site has: it was a standby when its primary removed the topic. */
    bool is_retained;
};

/* All zero if the partition has no row. */
struct partition_tier view_tier(const struct view_topic *t, int32_t partition);
/* Could the tier store hold objects of this topic? */
bool tier_was_used(const struct view_topic *t);

/* A removed topic whose objects may still be in the store. */
struct view_tier_purge {
    struct topic_id topic;
    int64_t removed_ms;
};

/* The whole contract, schema and examples too; NULL: the topic has none. Lives as long as the arena
 * and the view. */
const struct document *view_topic_document(const struct view_topic *t, struct arena *a);
/* The compiled value schema, as long as the view is held; NULL when ungoverned or bytes. Compiled
 * by who asks first: on a worker, please. False: it does not compile, and nothing may be accepted.
 */
bool view_topic_schema(const struct view_topic *t, struct schema **out);
/* The same of its keys; NULL: they have none. */
bool view_topic_key_schema(const struct view_topic *t, struct schema **out);
/* Does it compile? Keeps nothing; what is wrong is logged once. */
bool view_topic_check(const struct view_topic *t);
/* Has one of the two found that it does not? */
bool view_topic_is_broken(const struct view_topic *t);

/* A team, producer or policy as the API shows it. */
struct view_document {
    enum document_kind kind;
    struct slice name;
    /* The API's ETag: rises with each change and never repeats, also over deletion and re-creation
     * (it is the catalogue version of the change). */
    uint64_t version;
    int64_t updated_ms;
    /* Of a Grant: who changed it last, when nobody's right to do so was looked at (by Kafka's
     * requests, while access was off); else empty. */
    struct slice unchecked;
    const struct document *document;
};

struct view_key {
    struct slice kid; /* "<producer>/<key id>" */
    const struct producer *producer;
    const struct producer_key *key;
};

struct view_node {
    int32_t id;
    struct slice kafka_host;
    int32_t kafka_port;
    struct slice admin_url;
    struct slice rack;
    struct slice role;     /* "voter", "observer" */
    struct slice state;    /* "joining", "active", "draining", "fenced", "gone" */
    bool fenced;           /* not heard, or not yet ready: leads nothing and is in no ISR but as the
                            * last member. Of joining, fenced and gone nodes */
    bool draining;         /* gets no replicas and no leaderships */
    bool removing;         /* becomes gone when it holds no replica any more */
    uint64_t broker_epoch; /* of its last registration (KIP-903) */
    uint64_t served_epoch; /* the broker epoch in which it last served */
    uint64_t raft_id;      /* of its Raft server; 0: it never had one */
    uint64_t incarnation;  /* of its data folder: a wiped folder is another one */
    struct slice peer_address; /* "host:port" of its link listener */
    struct slice replica_host; /* of its listener for other nodes' Fetch */
    int32_t replica_port;
    uint8_t link_key[32]; /* X25519 public key (link/identity.h) */
    /* Further listeners for clients: "NAME PORT HOST\n" for each. Not of nodes of the first
     * release. */
    struct slice listeners;
    /* The digests of its TLS key and its token (access/node_keys.h); empty: not recorded. */
    struct slice keys;
};

/* What lies on a node. Kept with each change, so that nobody has to count. */
struct view_load {
    int32_t node;
    int32_t held;     /* partitions with a replica there, also one that comes or goes */
    int32_t led;      /* that it leads */
    int32_t replicas; /* as they will lie: targets count, not sources */
    int32_t first;    /* of these, the ones that it leads by preference */
};

/* A backup is being restored, so operators' connections may write records at their old offsets. */
enum view_restore {
    RESTORE_NONE,
    RESTORE_ALONE,  /* into an empty cluster: clients are kept out until it has ended */
    RESTORE_BESIDE, /* new topics beside others, which clients go on using */
};

/* The settings of a share group. A value is 0 unless the group sets it. */
enum view_share_setting {
    SHARE_SESSION_TIMEOUT, /* milliseconds, like the next two */
    SHARE_HEARTBEAT_INTERVAL,
    SHARE_LOCK_DURATION,
    SHARE_DELIVERY_LIMIT,
    SHARE_LOCKS_MAX,
    SHARE_OFFSET_RESET, /* enum view_share_reset */
    SHARE_ISOLATION,    /* 1: read_uncommitted */
    SHARE_NO_RENEWAL,   /* 1: locks cannot be renewed */
    SHARE_ORDERING,     /* 1: by key */
    SHARE_ASSIGN_ALL,
    SHARE_SETTINGS,
};
enum view_share_reset { SHARE_RESET_EARLIEST, SHARE_RESET_LATEST, SHARE_RESET_BY_DURATION };
struct view_share {
    int32_t value[SHARE_SETTINGS];
    struct slice text[SHARE_SETTINGS]; /* as it was given; NULL: not set */
    int64_t start_age_ms;              /* for SHARE_RESET_BY_DURATION */
};

/* What was set for one consumer group, by Kafka's requests. */
enum view_group_setting { GROUP_SESSION_TIMEOUT, GROUP_HEARTBEAT_INTERVAL, GROUP_SETTINGS };
struct view_group {
    struct slice id;
    int32_t ms[GROUP_SETTINGS]; /* 0: as its coordinator's configuration says */
    struct view_share share;
};

struct view {
    uint64_t version;           /* the catalogue's: rises by one with each applied change */
    struct slice cluster_id;    /* 22 characters, base64url of 16 bytes */
    enum governance governance; /* of the whole cluster, where no policy says anything else */
    enum view_restore restore;
    uint64_t restore_version;  /* the change that began it */
    int64_t producer_ids_from; /* lower ids may belong to producers of a restored cluster */
    int64_t backup_ms;         /* when the last complete backup finished; 0: there was none */
    enum view_level level;
    /* When a cluster of an earlier release took on the rules that it has now. 0: it began with
     * them. INT64_MAX: it is being upgraded, and the time is not recorded yet. */
    int64_t upgraded_ms;
    struct view_hold hold;
    struct view_site site;
    const struct access_rules *access; /* who may do what; NULL: access is off */
    uint64_t access_version;           /* the change that switched it last; 0: none */
    int32_t controller;                /* node id, -1 unknown */
    size_t topics_n;                   /* view_topic_at */
    /* With deleted ones that are kept, which stand behind the others: for who cares for replicas,
     * not for names. */
    size_t topics_all_n;
    const struct view_node *node; /* sorted by id */
    size_t nodes_n;
    const struct policy *const *policy;
    size_t policies_n;
    size_t documents_n;             /* view_document_at */
    const struct view_token *token; /* named tokens, by name (tokens.h) */
    size_t tokens_n;
    const struct view_group *group; /* those that have settings, by id */
    size_t groups_n;
    struct view_secrets secrets;
    const struct view_load *load; /* by node id; nodes that hold nothing may be missing */
    size_t loads_n;
    int32_t partitions_n, moving; /* of all topics; how many of them are being reassigned */
    uint64_t tier_store_id;       /* of the store's marker, 63 bits; 0: none yet */
    const struct view_tier_purge *tier_purge; /* sorted by topic ID */
    size_t tier_purges_n;
    const struct development *development; /* development.h; NULL unless the node is writ dev */
};

/* The rules of who may do what, as they are or would be were access on; access_unref. */
struct access_rules *view_access_rules(const struct view *v);
/* The team that answers for it: that of its contract, its parent or its application. Empty: none.
 */
struct slice view_topic_team(const struct view *v, const struct view_topic *t);

/* What counts when access is switched on although nobody's right to change it was looked at:
 * Grants, then users. What was there when it was switched on before has been accepted. */
struct view_unchecked {
    bool is_user; /* a password was set; else a Grant was written */
    struct slice name, by;
    int64_t updated_ms;
};
/* From *at on, which is 0 to begin with; false: there are no more. */
bool view_next_unchecked(const struct view *v, size_t *at, struct view_unchecked *out);

/* The version of the last change to anything but the placement of existing partitions, or
 * a later one. */
uint64_t view_definitions_version(const struct view *v);

const struct view *view_ref(const struct view *v);
void view_unref(const struct view *v);

/* The i-th topic by name, of topics_n; the i-th team, producer or policy, by kind and then name. */
const struct view_topic *view_topic_at(const struct view *v, size_t i);
/* Where this name stands among the topics, or would stand. */
size_t view_topic_find(const struct view *v, struct slice name);
/* The team with the longest name that a group or transactional id begins with; NULL: none. */
const struct team *team_of_name(const struct view *v, struct slice name);
const struct view_document *view_document_at(const struct view *v, size_t i);
/* How many documents of a kind there are, and where they begin. */
size_t view_documents_of(const struct view *v, enum document_kind kind, size_t *from);
const struct view_topic *view_topic_by_name(const struct view *v, struct slice name);
const struct view_topic *view_topic_by_id(const struct view *v, const struct topic_id *id);
/* The deleted topic that had this name and can be brought back; NULL: there is none. */
const struct view_topic *view_topic_kept(const struct view *v, struct slice name);
/* What people call it: without the mark of deleted ones. */
struct slice view_topic_name(const struct view_topic *t);
struct slice view_topic_kept_by(const struct view_topic *t);            /* who deleted it */
struct view_group view_group_of(const struct view *v, struct slice id); /* of any group */
const char *view_group_setting_name(enum view_group_setting setting);   /* Kafka's */
const char *view_share_setting_name(enum view_share_setting s);
const char *view_share_setting_word(enum view_share_setting s); /* its default; NULL: a number */
/* The i-th topic that has `deleted` set, by name; NULL after the last. */
const struct view_topic *view_tombstone_at(const struct view *v, size_t i);
const struct view_key *view_key_by_id(const struct view *v, struct slice kid);
const struct view_document *view_document_by_name(const struct view *v, enum document_kind kind,
                                                  struct slice name); /* not DOCUMENT_TOPIC */
/* Is there something that has an end, and is past it (REQUEST_EXPIRE)? */
bool view_expires(const struct view *v, int64_t now_ms);
/* What differs between two views in topics, by their ids; costs what differs, not what there is. */
struct view_diff {
    const struct view *old, *now; /* old may be NULL: an empty one */
    size_t at[4];                 /* zero to begin with */
};
/* false: that was all. Else a topic that went, one that came, or both: the same one, changed. */
bool view_diff_next(struct view_diff *d, const struct view_topic **old,
                    const struct view_topic **now);

const struct view_node *view_node_by_id(const struct view *v, int32_t id);
struct view_load view_load_of(const struct view *v, int32_t node);
bool view_node_is_gone(const struct view_node *n); /* removed: the row only keeps its number */
/* A first voter that has never registered: no process of it has had a view or a lease. */
bool view_node_is_awaited(const struct view_node *n);
/* It may be down, but is neither joining nor leaving. */
static inline bool view_node_takes_replicas(const struct view_node *n)
{
    return !slice_eq_str(n->state, "joining") && !view_node_is_gone(n) && !n->draining;
}
/* Has it served in a later life than its folder knows (0: it knows none)? Then that is an older
 * copy. */
bool view_node_served_after(const struct view_node *n, uint64_t folder_epoch);
/* Is the node among these: a partition's replicas, ISR, ELR or target? */
bool view_ids_have(const int32_t *ids, int32_t n, int32_t id);
/* Is a replica out of sync? Those that a reassignment adds do not count: they are on their way. */
bool view_is_under_replicated(const struct view_partition *p);
bool view_can_add_replica(const struct view_partition *p);

/* The conflict in which the partition waits for an operator; NULL: it does not. */
const struct view_conflict *view_conflict_of(const struct view_topic *t, int32_t partition);

/* A partition of the view, for a message. topic NULL: none. */
struct view_place {
    const struct view_topic *topic;
    int32_t partition;
};
/* The cluster's partitions at a glance, and what `node` has of them. */
struct view_counts {
    uint64_t total, reassigning, under_replicated;
    uint64_t leaderless;    /* nobody leads them: all who could are away */
    uint64_t conflicting;   /* of those: view_conflict_of */
    uint64_t under_min_isr; /* of those that are led: acks=all is refused */
    uint64_t held, led, out_of_sync;
    uint64_t short_of_replicas;                              /* view_topic.replicas_wanted */
    struct view_place first_leaderless, first_under_min_isr; /* the first is not conflicting */
    struct view_place first_conflicting;
};
void view_count(const struct view *v, int32_t node, struct view_counts *out);
/* Does the principal belong to a producer that is granted the topic? */
bool view_principal_may_write(const struct view *v, struct slice principal, struct slice topic);
/* The next such producer; NULL: no more. *at begins as 0. */
const struct producer *view_next_writer(const struct view *v, struct slice principal,
                                        struct slice topic, size_t *at);
bool view_producer_granted(const struct producer *p, struct slice topic);
/* Where the cluster keeps what consumer groups have read. Made by REQUEST_GROUPS_TOPIC; nobody else
 * creates, alters or deletes it, no contract is needed or possible, and no policy concerns it. */
#define VIEW_GROUPS_TOPIC "__consumer_offsets"
bool view_name_internal(struct slice topic_name);
/* ON, OFF or OPTIONAL, by the policies and the cluster. */
enum governance view_governance(const struct view *v, struct slice topic_name);
/* May a topic of this name exist without a contract? */
bool view_name_ungoverned(const struct view *v, struct slice topic_name);
/* The policy under which applications may create this topic (adoption.h); NULL: none. */
const struct policy *view_adopting(const struct view *v, struct slice name);

/* ---- topics that an open restore has added to a cluster in use (view_restore.c) ---- */

/* Clients cannot use such a topic until the restore has ended. */
bool view_topic_is_restoring(const struct view *v, const struct view_topic *t);
/* Makes the id of a new topic that of such a topic, if such a restore is open. */
void view_mark_restoring(const struct view *v, struct topic_id *id);
/* The mark of the restore that the catalogue version `restore_version` begins. */
void view_restore_mark(const struct view *v, uint64_t restore_version,
                       uint8_t out[RESTORE_MARK_BYTES]);
/* The hold of the restore that has added the topic. It ignores a hold of the whole cluster. */
enum hold_scope view_restored_topic_hold(const struct view *v, const struct view_topic *t);
/* Is it being restored, or did its restore have --hold? Then only administrators can use it. */
bool view_topic_is_closed(const struct view *v, const struct view_topic *t);

/* ---- kinds of topic (view_kind.c) ---- */

/* A name alone does not make a topic a derived one: its row has a mark in place of a schema ID. */
enum {
    VIEW_QUARANTINE_SCHEMA_ID = -1,
    VIEW_LADDER_SCHEMA_ID = -2, /* less the rung */
    VIEW_OBJECT_STORE_SCHEMA_ID = -100,
};
/* The kind of a stored topic. *parent borrows from the name; it is zero unless that fits the mark.
 */
enum topic_kind topic_kind_parse(struct slice name, int64_t mark, struct ladder_name *parent);

static inline bool view_is_derived(const struct view_topic *t)
{
    return t->kind > TOPIC_INTERNAL;
}

static inline bool view_is_quarantine(const struct view_topic *t)
{
    return t->kind == TOPIC_QUARANTINE;
}

static inline bool view_is_object_store(const struct view_topic *t)
{
    return t->kind == TOPIC_OBJECT_STORE;
}

static inline bool view_is_rung(const struct view_topic *t)
{
    return t->kind == TOPIC_RETRY;
}

static inline bool view_is_ladder(const struct view_topic *t)
{
    return t->kind == TOPIC_RETRY || t->kind == TOPIC_DEAD_LETTERS;
}

/* The parent of a derived topic, if neither is deleted and it has a contract; otherwise NULL. */
const struct view_topic *view_parent(const struct view *v, const struct view_topic *t);

/* What the topic of a name is or, if there is none, what a contract reserves the name for. */
struct view_resolved {
    enum topic_kind kind;
    struct ladder_name parent;   /* borrows from the name or the view */
    const struct view_topic *of; /* as view_parent */
    bool hands_back;             /* it is in a ladder of `of` */
    /* There is no such topic, and the contract of `of` has no `retry`. It is created as a group's
     * dead-letter topic or only retry topic if a client asks for that. */
    bool is_offered;
};
struct view_resolved view_resolve(const struct view *v, struct slice name);

/* The topic's quarantine or object store, which is soft-deleted if the topic is; NULL: none. */
const struct view_topic *view_quarantine(const struct view *v, const struct view_topic *t);
const struct view_topic *view_object_store(const struct view *v, const struct view_topic *t);
/* The topic whose stored objects the records of `t` may name: `t` itself, or the origin of a retry
 * topic. NULL if that contract allows no uploads. */
const struct view_topic *view_attachments_of(const struct view *v, const struct view_topic *t);

/* ---- topics of retry ladders (view_retry.c): they follow the contract of the topic that their
 * records come from ---- */

/* The setting of a rung that has its delay. Kafka's requests neither show nor take it. */
#define VIEW_LADDER_DELAY "writ.retry.delay.ms"
int64_t view_ladder_delay_ms(const struct view_topic *t); /* 0: it is no rung */
/* That group's topic for this rung; NULL: there is none. */
const struct view_topic *view_ladder_topic(const struct view *v, const struct ladder_name *l,
                                           int rung);
/* The dead-letter topic of a group whose name is not escaped, or NULL. It may have a fallback name
 * (policy/delivery/dead_letters.h). */
const struct view_topic *view_dead_letters(const struct view *v, struct slice topic,
                                           struct slice group);
/* There is no such topic, and a contract asks for it as soon as its group does. */
bool view_ladder_is_wanted(const struct view *v, struct slice name);
/* Might a backup that is being restored bring a topic of a ladder under this name? Its contract may
 * have no `retry` any more. */
bool view_ladder_returns(const struct view *v, struct slice name);

/* ---- judging ---- */

/* What the judge of a record needs of the catalogue: the contract's schemas, the keys of
 * signatures, and the schemas that values and keys name. For the records of one batch, on one
 * thread. Stays where it is; holds as long as the view. */
struct view_judging {
    struct judge_context ctx;
    const struct view *view;
    const struct view_topic *topic;
    struct judge_seen seen;
};

/* A topic with a contract. False: its schema does not compile here, and nothing may be accepted. */
bool view_judging_begin(struct view_judging *j, const struct view *v, const struct view_topic *t,
                        struct slice principal, int64_t now_ms);
/* The payload of a value or key without its frame, and the schema that it is judged by. False: it
 * names none that counts, or has none. */
bool view_judging_payload(struct view_judging *j, bool is_key, const struct judge_record *rec,
                          struct slice *payload, struct schema **schema);

#endif
