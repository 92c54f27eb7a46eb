/* The payloads of catalogue requests. requests.def says which kind uses which payload. Unless noted
 * otherwise, slices and arrays are owned by the request's arena. */
#ifndef CATALOGUE_REQUEST_PAYLOADS_H
#define CATALOGUE_REQUEST_PAYLOADS_H

#include "catalogue/access/joins.h"
#include "catalogue/access/secrets.h"
#include "catalogue/access/users.h"
#include "catalogue/config.h"
#include "catalogue/erasure/erasures.h"
#include "catalogue/schemas/subjects.h"
#include "catalogue/view.h"
#include "policy/contract.h"

/* ---- Documents ---- */

/* A document, with what the API worker has prepared for it on its own thread. */
struct request_document {
    struct document *document;         /* owned */
    struct schema *schema;             /* owned reference to a Topic's value schema, or NULL */
    struct request_prepared *prepared; /* owned; set by request_prepare, or NULL */
    const char *denied;                /* why the caller may not change it; NULL: the caller may */
};

struct request_apply {
    struct request_document *documents; /* owned */
    size_t documents_n;
    /* If not 0, the only document is this version of a contract with another schema. If the
     * contract has changed since, the result is "subject.moved" and the API call starts again. */
    uint64_t made_of;
    int32_t proposal;     /* the proposal that this accepts and removes; 0: none */
    bool keeps_versions;  /* with made_of: the versions that are accepted now stay accepted */
    bool prune;           /* deletes what starts with prune_scope and is not among the documents */
    bool requests_access; /* the only document is the Grant of an access request */
    bool is_abridged;     /* an approved change that lacks unchanged documents (api/abridge.h) */
    struct slice prune_scope;
    struct slice imported_for;     /* the Link that owns the Grants acl.* that this creates */
    struct parsed_schemas *parsed; /* owned; set by request_parse_schemas, or NULL */
};

struct request_deletion {
    enum document_kind kind;
};

struct request_grants {
    enum document_kind kind;        /* DOCUMENT_GRANT or DOCUMENT_QUOTA */
    const struct view_config *item; /* each document's name and JSON; a NULL value deletes it */
    size_t n;
};

struct request_change {
    int32_t id;
};

/* ---- Topics and partitions ---- */

/* A partition to change, or the assignment of a new one. */
struct request_partition {
    struct topic_id topic;
    int32_t partition;
    int32_t leader_epoch;         /* ALTER, HISTORY_START: must be the current one */
    int32_t partition_epoch;      /* ALTER: compare-and-set */
    const int32_t *replica;       /* ALTER: the new ISR; REASSIGN: the target; else the replicas */
    int32_t replicas_n;           /* REASSIGN: 0 cancels; ELECT: 1 names the unclean leader */
    const uint64_t *broker_epoch; /* ALTER: of each member of the new ISR */
    bool unclean;                 /* ELECT: the operator accepts the loss; audited */
    int64_t end_offset;           /* HISTORY_START: of the sender's log; DEFERRAL: its version */
    int32_t last_epoch;           /* HISTORY_START: likewise; -1: none */
};

/* In place of `partitions`, for a group's dead-letter topic: create it without retry topics. */
enum { REQUEST_DEAD_LETTERS_ONLY = -1000 };
/* In place of `partitions`, for a name that is offered (view_resolved): create the group's topic,
 * not an ordinary one. */
enum { REQUEST_GROUP_TOPIC = -1001 };
/* In place of `partitions`, for a topic with `once`: create its quarantine. */
enum { REQUEST_QUARANTINE = -1002 };

struct request_topic {
    int32_t partitions; /* the new total */
    int32_t replicas;
    bool leaves_replicas; /* nobody has chosen that number: it follows from the cluster's size */
    const struct view_config *config; /* a NULL value resets the setting */
    size_t config_n;
    bool replace_configs; /* settings that are not named are reset */
    /* The replicas of each new partition, with the preferred leader first. If there are none, the
     * catalogue places the partitions. */
    const struct request_partition *assignment;
    size_t assignments_n;
};

/* Why a leader gives up its partitions. Each item of the request names the other replica with its
 * broker epoch and its last epoch, and has in end_offset where the two logs cease to be equal.
 * These numbers are sent between nodes. */
enum yield_cause {
    YIELD_NONE,
    YIELD_TO_LONGER,   /* the other has more records, which may have been acknowledged */
    YIELD_TO_COMPLETE, /* it has acknowledged records that the leader lacks */
    YIELD_CONFLICT,    /* each has acknowledged records that the other lacks */
    YIELD_CAUSES
};

struct request_partitions {
    const struct request_partition *item;
    size_t n;
    int32_t sender_id;      /* ALTER, HISTORY_START, YIELD: the leader */
    uint64_t sender_epoch;  /* ALTER, HISTORY_START, YIELD: the leader's broker epoch */
    enum yield_cause cause; /* YIELD */
};

enum { REQUEST_TIER_ITEMS_MAX = 1000 }; /* also of purged topics */

/* Takes effect only if the sender leads the partition in leader_epoch, row.version is the stored
 * version plus one, and neither offset decreases. Otherwise it is skipped. */
struct request_tier_item {
    struct topic_id topic;
    int32_t partition, leader_epoch;
    uint64_t topic_version; /* to create a row: the topic's current version, with tiering on */
    bool removes;           /* deletes the row, if tiering is off; only row.version is used */
    struct partition_tier row;
};

struct request_tier {
    const struct request_tier_item *item;
    size_t n;
    int32_t sender_id;
    uint64_t sender_epoch;         /* the sender's broker epoch */
    uint64_t store_id;             /* not 0: becomes view.tier_store_id if that is 0 */
    const struct topic_id *purged; /* removed from view.tier_purge */
    size_t purged_n;
};

struct request_cut {
    const int64_t *offset; /* the new start of each of the first n partitions */
    int32_t n;
};

struct request_redrive {
    const struct redrive_step *step; /* by ascending partition (redrive/resolved.h) */
    int32_t n;
};

enum damage_event {
    DAMAGE_EVENT_FOUND,
    DAMAGE_EVENT_REPAIRED,
    DAMAGE_EVENT_LOST,
    DAMAGE_EVENT_SKIPPED,
    DAMAGE_EVENT_HAND_OVER, /* the other node becomes leader; the other events are only audited */
    DAMAGE_EVENTS
};

struct request_damage {
    enum damage_event event;
    int32_t node_id;
    const struct request_partition *partition; /* its `replica` is the other node, if any */
    size_t partitions_n;                       /* must be 1 */
    const struct view_config *value;           /* "offsets" and "file" */
    size_t values_n;
};

/* In place of a node's ID: the confirmation is about the whole standby. */
enum { ERASURE_STANDBY = -1 };

struct request_erasure {
    /* ERASE: */
    struct slice reference;
    bool has_digest, all_topics;
    uint8_t salt[16], digest[32];
    struct slice more_digests, kind; /* as in view_erasure */
    int64_t people;
    /* Records that were found but are left to the last search, because a step has at most
     * ERASURE_STEP_RANGES_MAX ranges. They count for guards and approval. */
    int64_t more_records;
    /* ERASE, ERASURE_EXTEND. ERASE names every partition that was searched, also without ranges.
     * Nothing needs to be sorted, but a topic or a partition may appear only once. */
    const struct erasure_topic *topic;
    size_t topics_n;
    const struct erasure_gap *gap;
    size_t gaps_n;
    /* ERASURE_EXTEND. Without topics it records that a last search found nothing, unless the
     * erasure's sequence is no longer `sequence`, as it was when that search began. */
    int64_t id;
    /* ERASURE_EXTEND, if not 0: adds a step even if it has nothing new, but fails with
     * "state.moved" unless this is still view_erasure_sequence. */
    int64_t if_sequence;
    /* ERASURE_CONFIRM: the node has finished the part for all steps up to `sequence`. A lower one
     * withdraws the earlier confirmation. */
    int64_t sequence;
    int32_t node_id;
    uint64_t broker_epoch; /* must be the node's current one; 0: any */
    enum erasure_part part;
    /* ERASURE_IMPORT: JSON (erasure_list.h). That of ERASURE_STANDBY needs no approval. */
    struct slice list;
};

/* ---- Clients ---- */

struct request_producer_ids {
    int32_t count;
};

/* The fields have the same meaning as in struct request_topic. */
struct request_group {
    const struct view_config *config;
    size_t config_n;
    bool replace_configs;
};

struct request_audit {
    const struct view_config *value;
    size_t values_n;
};

/* ---- Nodes ---- */

struct request_bootstrap {
    struct slice cluster_id; /* empty: derived from request.random */
    bool governance_off;
    bool governance_optional; /* with governance_off: contracts still apply. Not forwarded. */
    bool await_restore;       /* clients are locked out until a backup has been restored */
    bool is_standby;
    /* For decide/decide_production.h. Not forwarded. */
    bool is_production;
    struct slice administrator, verifiers;
    struct slice ca_cert_pem, ca_key_pem;
    /* The first voters (id, raft_id, peer_address and link_key). Each gets a row at once, so that
     * one that has not started yet is counted, and can be removed or replaced. */
    const struct view_node *voter;
    size_t voters_n;
};

struct request_registration {
    /* A node in the state "active" serves at once if it is the only one; any other is fenced until
     * NODE_UNFENCE. broker_epoch is the last one that its data directory records (0: none). If the
     * node has served in a later epoch, the directory is an old copy and is treated as not clean.
     * served_epoch is taken from the sender's view; if it has changed since and the directory
     * appears to be old, the request is stale and is rejected. */
    struct view_node node;
    bool clean;         /* its journal is intact; otherwise the node leaves every ISR and ELR */
    bool lost_unsynced; /* it may lack what it had written but not synced (deferral.h) */
};

/* A request about a node that is in the catalogue. */
struct request_node {
    int32_t id;
    uint64_t broker_epoch; /* must be the node's current one; 0: any */
    /* NODE_DRAIN: starts the drain instead of ending it. NODE_REMOVE: if the node holds replicas or
     * votes, it is drained first and the controller removes it later. */
    bool drain;
    struct slice role; /* NODE_ROLE */
    uint64_t raft_id;  /* NODE_ROLE; 0: unchanged */
};

struct request_join_token {
    int32_t node_id;     /* unused, or of a node whose data directory was emptied; 0: the next */
    struct slice token;  /* "<id>.<32 secret bytes in base64url>" */
    int64_t lifetime_ms; /* 0: an hour */
    struct slice revoke; /* if set, the token with this ID is revoked instead */
};

struct request_join {
    struct view_node node;
    struct slice token; /* as in struct request_join_token */
};

enum restore_step {
    RESTORE_STEP_END,
    RESTORE_STEP_BEGIN,
    RESTORE_STEP_UNITS,
    RESTORE_STEP_SAVED, /* a complete backup of this cluster has just finished */
    RESTORE_STEP_OPEN,  /* ends all holds (hold.h) */
    /* Gives the secret `backup_id` (saved_secrets.h) the content `units`. Without a name, it only
     * records that a backup gets all of them. */
    RESTORE_STEP_SECRET,
    /* The backup at the location `units` has damage that a run could not repair (backup_damage.h),
     * or has none. An intact backup without a location is a new one. */
    RESTORE_STEP_DAMAGED,
    RESTORE_STEP_INTACT,
    /* These change the rows of backup_locations.h. `backup_id` has a run's report, the list of the
     * other site, or the name of what is given up. */
    RESTORE_STEP_LOCATION,
    RESTORE_STEP_SITE_LOCATIONS,
    RESTORE_STEP_GIVE_UP,
};

struct request_restore {
    enum restore_step step;
    struct slice backup_id; /* BEGIN. In SAVED, the release of the command instead. */
    bool exclusive;         /* BEGIN, and a dry run of UNITS: clients are locked out */
    bool holds;             /* BEGIN: clients stay out until OPEN */
    struct slice units;     /* UNITS: a JSON array (saved.h). SAVED: its secrets' version. */
};

/* ---- Permissions and secrets ---- */

struct request_access {
    bool enforce;
};

enum credentials_authority {
    CREDENTIALS_BY_PERMISSION, /* the caller may change every user */
    CREDENTIALS_BY_USER,       /* the user has shown the old password */
    CREDENTIALS_BY_TEAM,       /* the caller may change only the logins of its teams */
};

struct request_credentials {
    const struct request_credential *item;
    size_t n;
    enum credentials_authority authority; /* not forwarded */
};

struct request_token {
    struct slice digest;              /* SHA-256 of the secret */
    int64_t lifetime_ms;              /* 0: unlimited */
    const struct view_config *config; /* what the token permits (tokens.h) */
    size_t config_n;
};

/* READ_SECRET changes nothing but the audit log. */
enum webhook_action {
    WEBHOOK_ROTATE,
    WEBHOOK_DISABLE,
    WEBHOOK_RESUME,
    WEBHOOK_READ_SECRET,
    WEBHOOK_PAUSE,
    WEBHOOK_SET_HEADERS,
    WEBHOOK_HOLD, /* the endpoint has sent a long Retry-After */
};

struct request_webhook {
    enum webhook_action action;
    struct slice secret; /* ROTATE: the new one, or empty to generate it; SET_HEADERS: the lines */
    int64_t keep_ms;     /* ROTATE: how long the previous keys still sign; HOLD: the wait */
    uint64_t version;    /* DISABLE, HOLD: of the catalogue when the endpoint responded */
};

struct request_relation {
    uint64_t key, serial;
    struct slice
        data; /* a stored relation: the bookmark, and as `dismissed` what it accounts for */
};

struct request_dismissal {
    struct slice topic;
    int32_t partition;
    int64_t offset;
};

enum link_action {
    /* From an administrator: */
    LINK_SET_SECRET,
    LINK_PROMOTE,
    LINK_REVERT,
    LINK_RESYNC,
    /* From the nodes that run the link: */
    LINK_PIN,    /* stores the source's cluster ID, unless one is stored */
    LINK_FOLLOW, /* creates or links one topic, or updates its partitions and settings */
    LINK_UPDATE, /* changes the statuses of topics and the rows of their partitions */
    LINK_ACTIONS
};

enum { REQUEST_LINK_ITEMS_MAX = 1000 }; /* also of patterns */

struct request_link_row {
    int32_t partition;
    int32_t leader_epoch;      /* must be the partition's current one here; -1: any */
    struct partition_link row; /* its version must be the stored one plus one */
};

/* If one of its conditions fails, the item is skipped as a whole and without an error. */
struct request_link_item {
    struct topic_id topic;
    uint64_t version; /* must be topic_link.version */
    bool has_status;
    struct link_status status;
    const struct request_link_row *row;
    size_t rows_n;
};

/* request.name is the Link. */
struct request_link {
    enum link_action action;
    uint64_t version;  /* PIN, FOLLOW: must be that of the Link's document */
    struct slice text; /* SET_SECRET: the secret; PIN: the cluster ID; FOLLOW: the topic's name */
    struct name_list patterns; /* PROMOTE, REVERT, RESYNC: the topics */
    int64_t timeout_ms;        /* PROMOTE, REVERT */
    struct link_handover handover;
    bool cancels; /* PROMOTE: withdraws the promotions that are under way */
    /* FOLLOW. The settings are changes: a NULL value resets one. */
    uint8_t source_id[16];
    int32_t partitions;
    int32_t replicas; /* of a new topic, if there are enough nodes; 0: three */
    const struct view_config *config;
    size_t config_n;
    /* UPDATE. Several items may name one topic if none of them has a status. */
    const struct request_link_item *item;
    size_t items_n;
};

/* request.name is the Link. */
struct request_link_rules {
    bool sets_secret;  /* `text` is the secret of the registry, and the rest is unused */
    int32_t rule;      /* enum link_rule */
    uint64_t version;  /* must be that of the Link's document */
    struct slice text; /* JSON, as decide_link_rules.c and link_subjects.c describe it */
};

enum site_action {
    /* REQUEST_SITE_COMMAND: */
    SITE_SWITCHOVER,
    SITE_FAILOVER,
    SITE_RESYNC,
    /* REQUEST_SITE: */
    SITE_SET,       /* any transition that does not end in a new primary */
    SITE_TAKE_OVER, /* from SITE_STANDBY in a switchover, or from SITE_TAKING_OVER */
    SITE_ADDRESSES, /* `data` replaces the list of site_addresses.h */
    SITE_ACTIONS
};

struct request_site_end {
    struct topic_id topic;
    int32_t partition;
    int32_t last_epoch; /* of the last batch below the offset; -1: none */
    int64_t offset;
};

struct request_site {
    enum site_action action;
    uint64_t version;          /* must be view.site.version; a command may have 0 for any */
    struct site_status status; /* SET; for SWITCHOVER only max_pause_ms */
    int64_t timeout_ms;        /* SWITCHOVER */
    int64_t saved_ms;          /* RESYNC: becomes resynced_ms; 0: the current time */
    /* TAKE_OVER in a failover. The change of history of any other partition is pending until its
     * leader reports the end, as after an unclean election. */
    const struct request_site_end *end;
    size_t ends_n;
    /* READ: a cursor; COPY: a page (site_page.h); else empty, or JSON for the audit record. */
    struct slice data;
};

struct request_admin_token {
    /* The secret of the next token, followed by the SHA-256 of the current one. If empty, the
     * previous token is revoked now. */
    struct slice secrets;
    int64_t keep_ms; /* how long the current token stays valid */
};

struct request_authority {
    enum authority_step step;               /* must be the next one */
    struct slice cert_pem, key_pem, digest; /* of the new authority, in the first step */
};

#endif
