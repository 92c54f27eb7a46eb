/* A request to the catalogue, from the broker (CreateTopics, producer ids) or the API (apply), and
 * its result. Requests cross threads: each is one owned object that the catalogue answers once. */
#ifndef CATALOGUE_REQUEST_H
#define CATALOGUE_REQUEST_H

#include "base/bytes.h"
#include "catalogue/changes.h"
#include "catalogue/config.h" /* the settings that a request may carry */
#include "catalogue/subjects.h"
#include "catalogue/users.h"
#include "catalogue/view.h"
#include "policy/caller.h"
#include "policy/contract.h"

enum request_kind {
    REQUEST_APPLY,  /* documents: plan or apply */
    REQUEST_DELETE, /* one resource by kind and name */
    REQUEST_KEY_ADD,
    REQUEST_KEY_REVOKE,
    REQUEST_TOPIC_CREATE,   /* Kafka CreateTopics or auto-creation: ungoverned topics */
    REQUEST_TOPIC_DELETE,   /* Kafka DeleteTopics */
    REQUEST_PARTITIONS_ADD, /* Kafka CreatePartitions */
    REQUEST_CONFIG_SET,     /* Kafka (Incremental)AlterConfigs of an ungoverned topic */
    REQUEST_PRODUCER_IDS,   /* a block of producer ids for this node */
    REQUEST_NODE_REGISTER,  /* this node's addresses and incarnation, at start */
    REQUEST_BOOTSTRAP,      /* first start of the cluster: cluster id, governance default, CA */
    REQUEST_NODE_FENCE,     /* node.id, node.broker_epoch (must match, else no change): leads
                             * nothing, leaves every ISR where others stay; leaders are elected */
    REQUEST_NODE_UNFENCE,   /* likewise; partitions without a leader may get one again */
    REQUEST_NODE_DEMOTE, /* node.id: alive but slow, or stopping in order: its leaderships move to
                          * in-sync replicas where there are any; it stays in the ISRs */
    REQUEST_NODE_DRAIN,  /* node.id, enable: draining on or off */
    REQUEST_NODE_REMOVE, /* node.id: must hold no replica and not vote; state becomes gone. With
                          * enable it is drained first */
    REQUEST_NODE_ROLE,   /* node.id, node.role, node.raft_id: after Raft's membership changed */
    REQUEST_JOIN_TOKEN,  /* a token for one node to join (node.id 0: the next free number; else
                          * that number, which must be unused or a node whose folder was
                          * emptied). Stores the secret until it is used or expires;
                          * result.node_id and body have the number. `name`: revokes that one */
    REQUEST_NODE_JOIN,   /* node.*, token: consumes it; the node is `joining` afterwards */
    REQUEST_PARTITION_ALTER, /* partitions: new ISRs by their leader, node.id and its broker epoch
                              * name the sender (KIP-497, KIP-903, KIP-966) */
    REQUEST_ELECT,           /* partitions: preferred leader, or unclean */
    REQUEST_REASSIGN,        /* partitions: target replicas, or cancel (KIP-455) */
    REQUEST_QUORUM,          /* not the catalogue's to decide: the controller's control thread tells
                              * who votes and how far each log is (result.body: JSON) */
    REQUEST_GROUPS_TOPIC,    /* partitions: makes the internal topic of consumer groups
                              * (VIEW_GROUPS_TOPIC) on up to three nodes; there already:
                              * min.insync.replicas becomes 2 when it has three in sync now */
    REQUEST_RESTORE,         /* count: a step of a restore (decide_restore.h) */
    REQUEST_NODE_TURN,       /* node.id: may it restart now? No other one may until it is back */
    REQUEST_SUBJECT,         /* subject: a change of the schema registry (subjects.h) */
    REQUEST_REDRIVE, /* name: what this topic has refused is judged again. Only for the audit log */
    REQUEST_ACCESS,  /* enable: who may do what is enforced from now on, or not */
    REQUEST_UNDELETE, /* name: a deleted topic that is kept comes back */
    REQUEST_EXPIRE,   /* what is past its end goes: deleted topics that were kept */
    REQUEST_GRANTS,   /* config: grants, or quotas (target_kind), by name, each with its JSON or, to
                       * delete it, with none */
    REQUEST_CHANGE_REFUSE, /* count: the number of a change that waits, and shall not be made */
    REQUEST_CREDENTIALS,   /* credential: passwords of users are set and removed */
    REQUEST_TOKEN_ADD, /* name: a named token of the admin API; token: its SHA-256; lifetime_ms (0:
                        * for ever); config: what it is good for (tokens.h) */
    REQUEST_TOKEN_REVOKE, /* name */
    REQUEST_ADMIN_TOKEN,  /* token: the secret of the next one and SHA-256 of the present one, which
                           * is good for lifetime_ms more; empty: the one before ends now */
    REQUEST_AUTHORITY,    /* count: the next step of its change (secrets.h); with the first one
                           * ca_cert_pem, ca_key_pem, and name: its digest */
    REQUEST_GROUPS_DELETED, /* config: the names of consumer groups that their coordinator has
                             * deleted. Only for the audit log */
    REQUEST_LEVEL,          /* every node can what this program can: view_level */
    REQUEST_GROUP_SETTINGS, /* name: a consumer group; config and replace_configs as for a topic */
    /* Only for the audit log. name: the target, as "Group/billing"; config: its new values. */
    REQUEST_GROUP_RESET,
    REQUEST_TRANSACTION_ABORTED,
    /* What node.id has found or done about damage to its replica of partition[0], whose topic is
     * `name`. count: enum damage_event; config: "offsets" and "file"; replica: the other node. A
     * controller of an earlier release rejects it, and its other nodes apply the entry. */
    REQUEST_DAMAGE,
    REQUEST_RECOVER, /* recovery: the lost nodes are removed at once (recover.h) */
    REQUEST_CUT,     /* name, cut, accept: the oldest records of a topic are deleted */
    REQUEST_KINDS
};

enum damage_event {
    DAMAGE_EVENT_FOUND,
    DAMAGE_EVENT_REPAIRED,
    DAMAGE_EVENT_LOST,
    DAMAGE_EVENT_SKIPPED,
    DAMAGE_EVENT_HAND_OVER, /* the other node is to lead; all others are only for the audit log */
    DAMAGE_EVENTS
};

/* One partition of PARTITION_ALTER, ELECT, REASSIGN, or a new one with its place. */
struct request_partition {
    struct topic_id topic;
    int32_t partition;
    int32_t leader_epoch;         /* ALTER: must be the present one */
    int32_t partition_epoch;      /* ALTER: compare-and-set */
    const int32_t *replica;       /* ALTER: the new ISR; REASSIGN: the target; new: replicas */
    int32_t replicas_n;           /* REASSIGN: 0 cancels */
    const uint64_t *broker_epoch; /* ALTER: of each member of the new ISR */
    bool unclean;                 /* ELECT: the operator accepts the loss; audited */
};

/* A document with what the API worker prepared on its own thread. */
struct request_document {
    struct document *document; /* owned */
    struct schema *schema;     /* owned reference; compiled value schema of a Topic, or NULL */
    struct request_prepared *prepared; /* owned; by request_prepare, or NULL */
    const char *denied; /* why who asks may not change it (refused if it does); in the request's
                         * arena; NULL: it may */
};

struct recovery;

/* request.count of REQUEST_RESTORE. With BEGIN, and in a dry run of UNITS, request.enable says that
 * clients are kept out. */
enum restore_step {
    RESTORE_STEP_END,
    RESTORE_STEP_BEGIN, /* name: the backup's id */
    RESTORE_STEP_UNITS, /* units: a JSON array (saved.h) */
    RESTORE_STEP_SAVED, /* a complete backup of this cluster has just finished */
};

struct request {
    enum request_kind kind;
    uint64_t id;            /* the sender's; comes back in the result */
    struct slice principal; /* who asks; owned by arena */
    struct caller caller;   /* how it came in, for the audit log; zeroed: a client of a listener
                             * without logins or, with another principal, the cluster itself */
    struct slice reason;    /* that it gave for the audit log; may be NULL; owned by arena */
    struct slice correlation_id;  /* owned by arena */
    struct slice idempotency_key; /* may be NULL */
    int64_t now_ms;
    uint8_t random[64];  /* entropy from the shell: ids are made of it (decide is pure) */
    bool dry_run;        /* plan: same computation, nothing written */
    uint64_t if_version; /* 0: any; else no document has changed since this catalogue version */
    /* 0: any; UINT64_MAX: must not exist (If-None-Match: *); else the version (view.h) of the one
     * resource that the request is about: a DELETE, KEY_*, CONFIG_SET, or an APPLY of one document.
     */
    uint64_t if_resource_version;
    /* true: the principal may change only what belongs to a team that it is a member of. false: an
     * operator (the cluster's bearer token). */
    bool owner_checked;

    struct request_document *documents; /* REQUEST_APPLY; owned */
    size_t documents_n;
    /* APPLY of one contract: it is this version of it with another schema. When there is a newer
     * one by now the result is "subject.moved", and the call begins again. 0: it is a document of
     * its own
     */
    uint64_t made_of;
    int32_t proposal; /* APPLY: accepts this one (subjects.h), which goes with the same entry; 0:
                         none */
    /* With made_of: a policy accepts the schema, so the versions that are accepted now stay so. */
    bool keeps_versions;
    bool prune; /* with scope: names the prefix that is pruned */
    struct slice prune_scope;
    struct name_list accept; /* guards overridden by name: "loses-records", ... */

    /* Of the admin API: the call as it came, so that it can wait for somebody's consent (empty: it
     * cannot), and whose consent it has (changes.h). Not encoded: these are decided where the call
     * is. */
    struct slice call;
    struct consent consent;

    enum document_kind target_kind; /* REQUEST_DELETE */
    struct slice name;              /* topic, producer, ...; BOOTSTRAP: the cluster id that `writ
                                     * init` made, or none: one is made of `random` */
    struct producer_key key;        /* REQUEST_KEY_ADD, and key.id + key.reason for REVOKE */
    int32_t partitions;             /* TOPIC_CREATE, GROUPS_TOPIC, PARTITIONS_ADD (the new total) */
    int32_t replicas;
    const struct view_config *config; /* TOPIC_CREATE, CONFIG_SET: value NULL deletes */
    size_t config_n;
    bool replace_configs; /* AlterConfigs: what is not named is reset */
    int32_t count;        /* PRODUCER_IDS */
    /* NODE_REGISTER, NODE_JOIN: who it is. NODE_REGISTER with state "active": where no other node
     * is in the catalogue it serves at once; every other one is fenced until NODE_UNFENCE. The
     * other NODE_ requests: id, and broker_epoch (0: whatever it is). PARTITION_ALTER: id and
     * broker_epoch of the sender. NODE_REGISTER: broker_epoch is the one that its folder has from
     * its last life (0: none); when the node has served in a later one, the folder is an older copy
     * and counts as not clean. served_epoch: as the sender's own view has it. Where it is another
     * one by now, the sender is behind, or gone since: only then such a request is refused. */
    struct view_node node;
    bool governance_off;      /* BOOTSTRAP */
    bool governance_optional; /* BOOTSTRAP, with governance_off: but contracts count. Not encoded: a
                               * cluster is begun where the request is made */
    struct slice ca_cert_pem, ca_key_pem; /* BOOTSTRAP: the cluster's authority (link/identity.h) */
    /* BOOTSTRAP: the first voters (id, raft_id, peer_address, link_key). Each has a row from the
     * start, so that one that has not come yet is counted, and can be removed or replaced. */
    const struct view_node *voter;
    size_t voters_n;
    bool clean; /* NODE_REGISTER: its journal is whole and of this incarnation. Not clean:
                 * it leaves every ISR and ELR (design 6.14) */
    /* NODE_DRAIN: start, or end (false). NODE_REMOVE: true drains it first if it holds replicas or
     * votes (view_node.removing); the controller removes it when it does neither. BOOTSTRAP:
     * clients are kept out until a backup has been restored. */
    bool enable;
    /* JOIN_TOKEN: to be stored; NODE_JOIN: used up. "<id>.<secret, base64url of 32 bytes>"
     * (link_token without its digest of the authority). */
    struct slice token;
    int64_t lifetime_ms; /* JOIN_TOKEN; 0: an hour */
    /* PARTITION_ALTER, ELECT, REASSIGN. TOPIC_CREATE, PARTITIONS_ADD: the replicas of each new
     * partition, in order, the preferred leader first; none: the catalogue places them. */
    const struct request_partition *partition;
    size_t partitions_n;

    struct slice units; /* REQUEST_RESTORE (decide_restore.h); not encoded, like `subject` */
    const struct recovery *recovery; /* REQUEST_RECOVER; not encoded */
    const int64_t *cut; /* REQUEST_CUT: an offset for each of `count` partitions; not encoded */

    struct request_subject *subject; /* REQUEST_SUBJECT; not encoded: it goes with its HTTP call */

    const struct request_credential *credential; /* CREDENTIALS */
    size_t credentials_n;

    struct arena arena; /* owns every slice and array above */
};

struct request *request_new(enum request_kind kind);
/* Does for the documents, on the thread that calls it, what decide would else do on the control
 * thread: canonical texts, digests, compression. For the API's worker, before it sends the request.
 */
void request_prepare(struct request *r);
void request_free(struct request *r);
/* The last documents only: all at once may be thousands. false: there are none left. */
bool request_free_some(struct request *r, size_t documents);

/* Outcome of one request_partition, in the same order. */
struct result_partition {
    enum err_code
        code;        /* ERR_OK, ERR_NOT_FOUND, ERR_CONFLICT (another partition epoch, leader epoch
                      * or broker epoch), ERR_INVALID, ERR_UNAVAILABLE (no eligible leader) */
    char reason[32]; /* stable: "partition-epoch", "leader-epoch", "broker-epoch", "fenced",
                      * "replicas.invalid", "no-reassignment", "not-needed", ... */
    int32_t leader, leader_epoch, partition_epoch; /* after it */
};

struct result {
    uint64_t request_id;
    enum err_code code; /* ERR_OK, ERR_INVALID (violations), ERR_CONFLICT, ERR_NOT_FOUND, ... */
    char reason[48];    /* stable code for the API and Kafka: "topic.exists", "if-version", ...;
                         * "state.moved": decide again (the table: docs/internals/catalogue.md) */
    char message[512];
    uint64_t version;  /* catalogue version after (or of) the decision */
    bool changed;      /* false: nothing had to be done */
    struct bytes body; /* JSON: the plan (docs/internals/catalogue.md); owned; may be empty */
    struct document_errors violations; /* owned; pointer starts with /documents/<i> */
    int64_t first_producer_id; /* of a call of the admin API: the change that waits; 0: none */
    struct topic_id topic_id;
    int32_t node_id;                    /* JOIN_TOKEN, NODE_JOIN, NODE_REGISTER */
    uint64_t broker_epoch;              /* NODE_REGISTER */
    struct result_partition *partition; /* owned */
    size_t partitions_n;
};

/* For forwarding to the controller: everything but documents (a request with documents is forwarded
 * as the HTTP call that it came in). Decoding checks every length; ERR_INVALID. */
void request_encode(const struct request *r, struct bytes *out);
int request_decode(struct slice in, struct request **out, struct err *err);
void result_encode(const struct result *r, struct bytes *out);
int result_decode(struct slice in, struct result **out, struct err *err);

void result_free(struct result *r);

#endif
