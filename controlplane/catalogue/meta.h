/* Lists every row of the table meta, and how a backup treats it. A row can be created only from
 * one of these keys (meta_row), so none can be added without that decision.
 *
 *   X(key, name, treatment, reason)
 *
 * A name that ends in '/' or ':' is the prefix of many rows. */
#ifndef CATALOGUE_META_H
#define CATALOGUE_META_H

#include "catalogue/rows.h"

enum meta_treatment {
    META_LEFT_OUT,
    META_ADDED,   /* restored unless the cluster has the row */
    META_COUNTER, /* restored if it is higher than the cluster's */
    META_FRESH,   /* restored into an empty cluster; a cluster in use keeps its own */
};

#define META_KEYS(X)                                                                               \
    X(GOVERNANCE, "governance_off", META_FRESH, "the cluster's own setting `governance`")          \
    X(ACCESS, "access", META_FRESH, "whether permissions are enforced")                            \
    X(GROUP, "group/", META_ADDED, "the settings of a consumer group")                             \
    X(SPONSORS, "sponsors/", META_ADDED, "who created an identity or added it to a team")          \
    X(RESTORED_KEY, "restored_key/", META_ADDED, "the time of the first backup it came from")      \
    X(DELETED_PRODUCER, "deleted_producer/", META_ADDED, "belongs to its keys: retired_keys.h")    \
    X(DELETED_MASK, "deleted_mask/", META_LEFT_OUT, "guards restores into this cluster")           \
    X(POLICY_RULES, "policy_rules/", META_ADDED, "only into an empty cluster: rule_history.h")     \
    X(JOINS_RESERVED, "joins_reserved", META_LEFT_OUT, "follows from the nodes' setting")          \
    X(NEXT_PRODUCER_ID, "next_producer_id", META_COUNTER, "with a margin: decide_restore.c")       \
    X(NEXT_SCHEMA_ID, "next_schema_id", META_COUNTER, "stored records name schemas by number")     \
    X(NEXT_SCHEMA_ID_IN, "next_schema_id:", META_COUNTER, "the same for a context")                \
    X(NEXT_PROPOSAL_ID, "next_proposal_id", META_COUNTER, "people refer to proposals by number")   \
    X(NEXT_CHANGE_ID, "next_change_id", META_COUNTER, "people refer to changes by number")         \
    X(LEGACY, "legacy_end_ms", META_COUNTER, "restored schemas keep their times: legacy.h")        \
    X(EARLIER, "earlier/", META_LEFT_OUT, "saved as members of units: origin.h")                   \
    X(CLUSTER_ID, "cluster_id", META_LEFT_OUT, "a restored cluster is another cluster")            \
    X(CA_CERT, "ca_cert", META_LEFT_OUT, "the nodes' certificate authority belongs to them")       \
    X(CA_KEY, "ca_key", META_LEFT_OUT, "a secret of the nodes")                                    \
    X(AUTHORITY_NEXT, "authority_next", META_LEFT_OUT, "a rotation of the nodes' authority")       \
    X(AUTHORITY_NEXT_KEY, "authority_next_key", META_LEFT_OUT, "a secret of the nodes")            \
    X(AUTHORITY_NEXT_ID, "authority_next_id", META_LEFT_OUT, "a rotation of the nodes' authority") \
    X(ADMIN_TOKEN, "admin_token", META_LEFT_OUT, "a secret; writ backup --secrets encrypts it")    \
    X(SESSIONS_ENDED, "sessions_ended", META_LEFT_OUT, "no session is valid in another cluster")   \
    X(WEBHOOK, "webhook/", META_LEFT_OUT, "secrets; a restored webhook waits for one")             \
    X(LINK_SECRET, "link_secret/", META_LEFT_OUT, "a secret; a restored link waits for it")        \
    X(LINK_SOURCE, "link_source/", META_ADDED, "the cluster ID that a link has pinned")            \
    X(LINK_PARTNER, "link_partner/", META_LEFT_OUT, "the same for the Link between two sites")     \
    X(LINK_SKIP, "link_skip/", META_ADDED, "a linked topic that was deleted here")                 \
    X(LINK_AUDIT, "link_audit/", META_LEFT_OUT, "the heads of files: audit_copies.h")              \
    X(AUDIT_PAGE, "audit_page", META_LEFT_OUT, "carries lines to those files")                     \
    X(ERASURE, "erasure/", META_LEFT_OUT, "saved as the member erasures: saved.h")                 \
    X(ERASURE_NODE, "erasure_node/", META_LEFT_OUT, "what a node of this cluster has confirmed")   \
    X(ERASURE_SURPLUS, "erasure_surplus/", META_LEFT_OUT, "concerns this cluster's primary")       \
    X(NEXT_ERASURE_ID, "next_erasure_id", META_COUNTER, "people refer to erasures by number")      \
    X(LISTENERS, "listeners/", META_LEFT_OUT, "each node registers its own")                       \
    X(RESTART_TURN, "restart_turn", META_LEFT_OUT, "names a node of the old cluster")              \
    X(LEVEL, "level", META_LEFT_OUT, "follows from the releases of the new nodes")                 \
    X(PARTS, "parts", META_LEFT_OUT, "follows from the releases of the new nodes")                 \
    X(REGISTRY, "registry", META_LEFT_OUT, "set when the first schema is restored")                \
    X(DOCUMENTS, "documents", META_LEFT_OUT, "only its revision counts")                           \
    X(POLICIES, "policies", META_LEFT_OUT, "only its revision counts")                             \
    X(REDRIVEN, "redriven", META_LEFT_OUT, "written only to cause an audit record")                \
    X(AUDITED, "audited", META_LEFT_OUT, "written only to cause an audit record")                  \
    X(GROUPS_DELETED, "groups_deleted", META_LEFT_OUT, "written only to cause an audit record")    \
    X(UNUSED_EPOCH, "unused_epoch", META_LEFT_OUT, "concerns the clients of this cluster")         \
    X(LOST_HISTORY, "lost_history", META_LEFT_OUT, "every restore sets it")                        \
    X(RESTORING, "restoring", META_LEFT_OUT, "the state of a restore into this cluster")           \
    X(PRODUCER_IDS_FROM, "producer_ids_from", META_LEFT_OUT, "every restore sets it")              \
    X(TIER_STORE, "tier_store", META_LEFT_OUT, "the marker is below this cluster's ID")            \
    X(TIER_PURGE, "tier_purge/", META_LEFT_OUT, "the objects are below this cluster's ID")         \
    X(SITE, "site", META_LEFT_OUT, "a restored cluster is a primary without a standby")            \
    X(LINEAGE, "lineage", META_LEFT_OUT, "names versions of this catalogue: site_rows.h")          \
    X(REWOUND, "rewound", META_LEFT_OUT, "written only to have the whole view rebuilt")            \
    X(BACKUP_COMPLETED, "backup_completed", META_LEFT_OUT, "a new cluster has no backup yet")

#define META_KEY_NUMBER(key, name, treatment, reason) META_KEY_##key,
enum meta_key { META_KEYS(META_KEY_NUMBER) META_KEY_END };
#undef META_KEY_NUMBER

const char *meta_name(enum meta_key key);
/* Returns the key of a row with this name, or META_KEY_END if it has none. */
enum meta_key meta_key_of(struct slice name);
enum meta_treatment meta_treatment_of(enum meta_key key); /* META_KEY_END is left out */

struct row meta_row(enum meta_key key, int64_t number, struct slice content);
/* For a name that is computed. Asserts that it has a key. */
struct row meta_row_named(const char *name, int64_t number, struct slice content);

#endif
