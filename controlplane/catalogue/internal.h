/* What the files of the room share. */
#ifndef CATALOGUE_INTERNAL_H
#define CATALOGUE_INTERNAL_H

#include "catalogue/catalogue.h"
#include "catalogue/facts.h"
#include "catalogue/fitness.h"
#include "catalogue/history/lost_history.h"
#include "catalogue/kinds.h"
#include "catalogue/limits.h"
#include "catalogue/meta_parts.h"
#include "catalogue/rows.h"
#include "catalogue/schemas/legacy.h"
#include "catalogue/sorted.h"
#include "policy/masks/pseudonym.h"

#include <stdatomic.h>

enum { DIGEST_BYTES = 32 };

/* --- leaves and parts of views (view.c, leaf.c) --------------------------------------------------
 */

/* Each is immutable once made and reference-counted; the view_ struct comes first, so that the
 * view's pointers are these. */
struct leaf_topic {
    struct view_topic v;
    _Atomic uint32_t refs;
    struct leaf_body *body; /* a reference: shared by leaves that differ in placement only */
    uint64_t
        *partition_rev; /* of each partition's row; in the block of v.partition, which is owned */
    struct partition_tier *tier;       /* owned: v.tier */
    struct leaf_link *link;            /* owned: v.link */
    struct earlier_contracts *earlier; /* a reference, or NULL (earlier_contracts.h) */
    bool is_earlier;                   /* it is one of those of another leaf, and in no view */
    uint64_t rev;
    uint8_t content[DIGEST_BYTES]; /* of the whole document */
};

/* A schema or examples as the state has them (contract.c): JSON, compressed or not. */
struct packed_text {
    struct slice packed;
    uint32_t n; /* unpacked */
    bool compressed;
};

/* What a topic has besides its placement. */
struct leaf_body {
    _Atomic uint32_t refs;
    atomic_bool broken;                  /* the schema does not compile */
    _Atomic(struct schema *) schema;     /* a reference; NULL: nobody has needed it yet */
    _Atomic(struct schema *) key_schema; /* the same */
    struct view_mask *mask;              /* a reference, or NULL (view_mask.c) */
    atomic_bool mask_is_locked;
    struct slice name;                    /* in data, as are the packed texts */
    struct document *document;            /* owned, without schema and examples; NULL: ungoverned */
    _Atomic(struct schema_types *) types; /* of `schema`; owned, and built on first use */
    struct packed_text schema_text, examples;
    struct partition_history *history; /* owned, its changes too */
    struct slice *abandoned;           /* owned, its slices too (site_histories.h) */
    int32_t history_n, abandoned_n;
    bool was_tiered;                     /* tier_rows.h */
    struct slice schema_starts;          /* owned (schema_history.h) */
    struct slice stated;                 /* owned (policy/stated.h) */
    struct slice skips;                  /* owned (skips.h) */
    struct slice retry_team;             /* owned (team_quotas.h) */
    struct slice internal_team;          /* owned */
    struct view_cut *cut;                /* owned */
    struct partition_resolved *resolved; /* owned */
    int32_t resolved_n;
    struct view_deferral *deferral; /* owned */
    struct view_config *config;     /* owned, its slices too */
    size_t config_n;
    uint8_t data[];
};

/* Who may write unsigned, by principal. */
struct leaf_principal {
    struct slice principal;
    const struct producer *producer;
};

struct leaf_document {
    struct view_document v;
    _Atomic uint32_t refs;
    struct document *document; /* owned; the key ids and principals stand in it */
    struct view_key *key;      /* owned, as is what follows; of a producer */
    size_t keys_n;
    struct leaf_principal *principal;
    size_t principals_n;
    struct leaf_principal *internal; /* the keys of part_documents.by_internal */
    size_t internals_n;
};

/* Shared by the views in which none of the topics differs. */
struct part_topics {
    _Atomic uint32_t refs;
    struct sorted by_name; /* holds the references; deleted ones of one name: the newest first */
    struct sorted by_id;
};

struct part_documents {
    _Atomic uint32_t refs;
    struct sorted by_name;      /* by kind, then name; holds the references */
    struct sorted by_principal; /* struct leaf_principal */
    /* struct leaf_principal: each entry of a Producer's `internal` as it is written, and its team
     * after INTERNAL_TEAM_KEY */
    struct sorted by_internal;
    const struct policy **policy;
    size_t policies_n;
};
#define INTERNAL_TEAM_KEY "team:" /* no topic name has a colon */

struct part_nodes {
    _Atomic uint32_t refs;
    size_t n;
    struct view_node *node;
    struct arena arena;
};

struct part_subjects; /* subject.h */
struct part_changes;
struct touched;
struct part_users;  /* users.c */
struct part_tokens; /* part_tokens.h */

struct view_parts {
    struct part_topics *topics, *deleted;
    struct part_documents *documents;
    struct part_nodes *nodes;
    struct part_subjects *subjects; /* NULL: there are none */
    struct access_rules *access;
    struct part_changes *changes;     /* view_changes.c; NULL: there are none */
    struct part_users *users;         /* likewise */
    struct part_tokens *tokens;       /* the same */
    struct part_retired *retired;     /* retired_keys.c */
    struct part_erasures *erasures;   /* erasure_view.h; NULL: there are none */
    struct part_relations *relations; /* relation_rows.h; likewise */
    struct meta_parts meta;
};

/* The first key cells of the rows that an entry wrote to one table; after touched_settle, sorted
 * and each once. */
struct touched_keys {
    struct slice *key; /* owned; the bytes are in touched.arena */
    size_t n, cap;
};

void touched_keys_add(struct touched_keys *k, struct slice key);
void touched_keys_settle(struct touched_keys *k);

/* All credentials: those of `old` with these users read anew or, if it is NULL, all rows. NULL:
 * there are none. */
struct part_users *users_build(struct catalogue *c, const struct part_users *old,
                               const struct touched_keys *users);
struct part_users *users_ref(struct part_users *p);
void users_unref(struct part_users *p);

/* The retired keys of `old` with these key IDs read anew or, if it is NULL, all rows. */
struct part_retired *retired_build(struct catalogue *c, struct part_retired *old,
                                   const struct touched_keys *kids);
void retired_unref(struct part_retired *p);

enum { VIEW_RECENT_MAX = 64 };

struct view_full {
    struct view v; /* first */
    _Atomic uint32_t refs;
    struct view_parts parts;
    struct view_load *load; /* owned */
    int32_t regular_n;      /* partitions for which view_is_regular holds */
    uint64_t definitions_version;
    char cluster_id[24];
    struct lost_history lost_history;
    struct legacy legacy;
    bool has_ticket_key, has_pseudonym_secret, backup_lacks_secrets;
    uint8_t pseudonym_secret[PSEUDONYM_SECRET_BYTES];
    uint8_t ticket_key[SECRETS_BYTES], proof_secret[SECRETS_BYTES];
    bool backup_is_restore;  /* last_backup.h */
    uint64_t sessions_floor; /* sessions.h */
    struct bytes sessions_ended;
    int64_t backup_damage_ms; /* backup_damage.h */
    struct bytes backup_damage_location;
    struct bytes returns;  /* retention.c */
    int64_t kept_since_ms; /* kept_records.h */
    /* The Grants and Producers that parts.access has in addition to its base (view_access.c). */
    const struct view_document *recent[VIEW_RECENT_MAX];
    size_t recent_n;
};

static inline const struct leaf_topic *leaf_of(const struct view_topic *t)
{
    return (const struct leaf_topic *)t;
}
static inline const struct view_full *full_of(const struct view *v)
{
    return (const struct view_full *)v;
}

/* A deleted topic that is kept stands under a mark and its name, and so behind all others: no name
 * of a topic may have that byte. Until when, and who deleted it, are settings of it. */
enum { TOPIC_KEPT_MARK = '~', TOPIC_NAME_MAX_BYTES = 249 };

static inline struct slice topic_id_slice(const struct topic_id *id)
{
    return slice_of(id->bytes, sizeof id->bytes);
}

/* The topic of this name, deleted ones left out. */
const struct view_topic *view_topic_live(const struct view *v, struct slice name);
/* The one whose row has this name: also of a deleted one that is kept, with its mark. */
const struct view_topic *view_topic_row(const struct view *v, struct slice name);
/* How many topics the view has; deleted ones that are kept stand last. */
void view_count_topics(struct view *v);
/* Is there nothing for view_count to report of the partition except where it is? */
bool view_is_regular(const struct view_topic *t, int32_t index);
void leaf_topic_free(struct leaf_topic *leaf);
void leaf_topic_unref(const struct view_topic *t);
void leaf_document_unref(const struct view_document *d);
void part_topics_unref(struct part_topics *p);
void part_documents_unref(struct part_documents *p);
void part_nodes_unref(struct part_nodes *p);
void part_changes_unref(struct part_changes *p);
void build_changes(struct catalogue *c, struct view_full *full, const struct view_full *old,
                   const struct touched *t);
extern const struct sorted_kind kind_topic, kind_tombstone, kind_id, kind_document, kind_principal;

/* --- the catalogue -------------------------------------------------------------------------------
 */

/* A schema compiled by decide because the request brought none: apply picks it up. */
struct compiled {
    uint8_t key[DIGEST_BYTES]; /* schema_key() */
    bool check_formats;
    struct schema *schema; /* owned reference */
};
enum { COMPILED_MAX = 64 };

/* Parts of a change that is too long for one entry, as they came; part of the state, but not of its
 * version and digest. One change at a time: another one's first part takes its place. */
struct staged {
    uint64_t id; /* 0: none */
    struct bytes *part;
    size_t n;
};
void staged_add(struct staged *s, uint64_t id, uint64_t part, struct slice entry);
void staged_free(struct staged *s);
void applying_free(struct catalogue *c);

/* The nodes that lack something, as the controller has said. */
struct older_nodes {
    int32_t id[CATALOGUE_NODES_MAX];
    size_t n;
    bool known;
};

struct catalogue {
    struct rows rows;
    /* Of one topic, one producer; the head row; what a topic's history has too many of. */
    sqlite3_stmt *partitions, *configs, *keys, *head, *history;
    uint64_t version, applied;
    struct audit_head audit;
    struct report report; /* owned copy */
    bool report_known;
    struct arena report_arena;
    int32_t unfit[CATALOGUE_NODES_MAX]; /* catalogue_set_unfit */
    size_t unfit_n;
    struct exclusions exclusions;
    struct older_nodes below_level[VIEW_LEVEL_LAST + 1]; /* catalogue_allow_levels_to */
    int32_t controller;
    struct view_full *view, *making; /* making: what build_ahead has so far; or NULL */
    struct compiled compiled[COMPILED_MAX];
    size_t compiled_n;
    struct staged staged;
    struct applying *applying; /* the entry that is being applied (apply.c); NULL: none */
    uint64_t digest_before[4]; /* the digest before it */
    struct map prepared;       /* of the request being applied: name -> struct request_document */
    struct arena scratch;      /* of one call */
    struct json_doc json;      /* the same, to parse what is stored */
    struct schema_scratch *schema_scratch; /* for examples; made when needed */
    bool without_history;                  /* catalogue_set_without_history */
    bool topics_may_exist;                 /* catalogue_set_topics_may_exist */
    bool is_offline;                       /* of writ check; stays set when a history is loaded */
    struct site_journal *journal;          /* owned, or NULL */
    struct site_copy *copy; /* likewise: the pages that a standby's controller has so far */
    bool lacks_tier_store;  /* catalogue_set_tier_store */
    const struct development *development; /* catalogue_set_development */
};

static inline const struct view *cat_view(const struct catalogue *c)
{
    return &c->view->v;
}

/* What an entry touched; names may repeat. */
struct touched_name {
    enum document_kind kind; /* DOCUMENT_TOPIC: also ungoverned ones */
    struct slice name;       /* in the arena */
    /* Only these partitions (in touched.partition) were written; n 0: more than partitions. */
    size_t partition_from, partitions_n;
    bool made;        /* build_leaf has been there */
    const void *leaf; /* what it made: struct leaf_topic or leaf_document; NULL: it is gone */
};
/* A partition's row as it was written; borrows from the entry. */
struct touched_partition {
    struct slice topic, replicas, isr, elr, target;
    uint64_t rev;
    int32_t number, leader, leader_epoch, partition_epoch, last_leader, adding;
    bool is_tier; /* it is the row of tiered storage instead: only topic, number and tier are set */
    struct slice tier; /* in touched.arena; empty: it was deleted */
    /* With a name, it is a row of a link instead, and only topic, number and rev are also set. */
    struct view_config link;
};
struct touched {
    struct touched_name *name;
    size_t names_n, names_cap;
    struct touched_partition *partition;
    size_t partitions_n, partitions_cap;
    struct topic_id *tombstone; /* may repeat, and be gone */
    size_t tombstones_n, tombstones_cap;
    struct touched_keys users, tokens, retired;
    struct touched_keys erasures, relations; /* whole names of rows */
    bool nodes, meta, changes;
    bool meta_part[META_PARTS];
    bool definitions; /* a row that is not a partition */
    bool everything;
    bool settled; /* touched_settle was there */
    size_t built; /* so many of the names are in the view that is being made */
    struct arena arena;
};
void touched_add(struct touched *t, const struct row *r, bool written); /* or deleted */
void touched_all(struct touched *t, struct rows *rows);
/* Names the topics of `old` whose partitions were written, sorts, and drops repetitions. */
void touched_settle(struct touched *t, const struct view *old);
void touched_free(struct touched *t);

/* Makes what the view will have of one name, ahead of build_view. */
void build_leaf(struct catalogue *c, struct touched_name *n, const struct request *prepared);
/* The next n names, ahead of build_view, which makes one view of them and the rest: thousands at
 * once take long. Nobody sees it yet. */
void build_ahead(struct catalogue *c, struct touched *t, size_t n, const struct request *prepared);
/* Publishes the view of the present state, rebuilding what was touched (build.c). Reorders *t. */
void build_view(struct catalogue *c, struct touched *t, const struct request *prepared);
struct view_node node_of(const struct row *r, struct arena *a);
struct part_nodes *build_nodes(struct catalogue *c);
/* The rules of who may do what, while access is on (view_access.c); after the documents. */
void build_access(struct catalogue *c, struct view_full *full, const struct view_full *old,
                  const struct touched *t);

void build_restore(struct catalogue *c, struct view *v); /* view_restore.c */

/* meta (state.c) */
bool meta_get(struct catalogue *c, const char *name, struct row *out); /* arena: c->scratch */
int64_t meta_number(struct catalogue *c, const char *name, int64_t otherwise);
#define META_LISTENERS "listeners/" /* and a node's number: view_node.listeners */
void head_load(struct catalogue *c, uint64_t digest[4]);
void head_store(struct catalogue *c, const uint64_t digest[4]);

/* --- texts (text.c) ------------------------------------------------------------------------------
 */

/* A contract as it is stored: its text with the schema and the examples cut out, and those. */
struct text_part {
    struct slice text; /* the JSON value; NULL: the document has none */
    uint8_t digest[DIGEST_BYTES];
    struct row row; /* of table text; table NULL until compressed */
};
struct request_prepared {
    struct arena arena;
    struct bytes text;    /* the whole document */
    struct json_doc json; /* of it */
    struct slice skeleton;
    uint8_t content[DIGEST_BYTES];
    struct text_part schema, examples;
};
struct request_prepared *prepared_new(const struct document *d);
/* The same for the whole text of a valid stored contract. Its bytes stay, because they determine
 * the values that it keeps, and the audit log has their digest. */
struct request_prepared *prepared_of_stored(struct slice text);
void prepared_compress(struct request_prepared *p);
void prepared_free(struct request_prepared *p);
/* Puts them back; digests of 0 bytes: none. Asserts that the texts exist. */
struct slice text_join(struct catalogue *c, struct slice skeleton, struct slice schema_digest,
                       struct slice examples_digest, struct arena *a);
/* The same with the texts themselves (0 bytes: none). A skeleton that is not a JSON object is
 * returned as it is. */
struct slice text_splice(struct slice skeleton, struct slice schema, struct slice examples,
                         struct arena *a);
/* A row of text, in c->scratch; none for a digest of 0 bytes. */
struct packed_text text_of_row(const struct row *r); /* borrows */
struct packed_text text_find(struct catalogue *c, struct slice digest);
struct slice text_unpack(const struct packed_text *t, struct arena *a); /* or borrowed from t */
/* Is the text part of any contract, present or past? */
bool text_used(struct catalogue *c, struct slice digest);
/* Identity of a schema: format and text. */
void schema_key(enum schema_format format, struct slice text, uint8_t out[DIGEST_BYTES]);
void digest_of(struct slice s, uint8_t out[DIGEST_BYTES]);
/* Parses the canonical text of a document; it was valid when it was stored (asserted). */
struct document *document_of(struct slice text);
/* Without schema and examples. doc: memory that is used again, the caller's to free. */
struct document *document_of_cut(struct json_doc *doc, struct slice skeleton,
                                 const struct packed_text *schema);
/* What those two do, but returns NULL and the errors where they would assert. */
struct document *document_try_stored(struct json_doc *doc, struct slice text, bool cut,
                                     struct document_errors *errors);

#endif
