/* Adds the units of a backup (saved.h) to the catalogue. Nothing that is there is replaced, and no
 * policy, ownership or guard is consulted: the units were admitted when they were first written.
 * They are validated only as far as the catalogue's own invariants need. Internal to the module. */
#ifndef DECIDE_RESTORING_H
#define DECIDE_RESTORING_H

#include "catalogue/restore/saved.h"
#include "decide/plan.h"

struct restoring {
    struct plan *p;
    const struct json_doc *doc;
    uint32_t unit;      /* the unit being processed */
    bool fresh;         /* the cluster was empty when the restore began */
    struct map written; /* table and key -> anything: written by this request */
    struct map texts;   /* digest -> struct slice *: sent with this request */
    struct map parents; /* name -> anything: topics with a contract that this request adds */
    size_t added[TABLE_ID_END];
    struct bytes items; /* for the response: comma-separated JSON objects */
};

/* Reports the outcome of a unit. `outcome` is one of the ARCHIVE_ words of archive.h; `note` is
 * a sentence or NULL. */
void restoring_tell(struct restoring *x, const char *kind, struct slice name, const char *outcome,
                    const char *note);
/* Whether the catalogue, or this request, has a row with the key of `r`. */
bool restoring_has(struct restoring *x, const struct row *r);
void restoring_put(struct restoring *x, const struct row *r);
/* Whether the team exists. Always true in a dry run, in which earlier requests have written
 * nothing. */
bool restoring_has_team(struct restoring *x, struct slice team);

/* restoring_documents.c: parses a document. Returns NULL and sets *why unless it is valid and has
 * this kind and name. */
struct document *restoring_parse(struct restoring *x, struct slice text, enum document_kind kind,
                                 struct slice name, const char **why);
/* The same for a contract whose row stores its schema and examples separately. Sets *text to its
 * whole text. */
struct document *restoring_read_contract(struct restoring *x, struct slice name,
                                         struct slice skeleton, struct slice schema_digest,
                                         struct slice examples_digest, struct slice *text,
                                         const char **why);

/* The functions that state.def names. False: the unit is malformed, and the request is rejected. */
typedef bool restorer(struct restoring *x, struct row *r);
restorer restore_meta, restore_document, restore_retired_key, restore_credential, restore_token,
    restore_change, restore_tombstone, restore_text, restore_topic;

/* restoring_topic.c: makes the topic with this ID the successor of `origin` (view_topic.origin). */
void restoring_put_origin(struct plan *p, struct slice id, const struct topic_id *origin);
/* Reads a member of the unit that holds a topic ID in hexadecimal. */
bool restoring_read_id(const struct restoring *x, const char *name, struct topic_id *out);

/* restoring_refill.c: a unit that is a step of a refill. False: it is malformed. */
bool restore_refill_step(struct restoring *x);
void restoring_release_all(struct plan *p);

/* No producer gets an id below `first` from now on. */
void restoring_raise_producer_ids(struct plan *p, int64_t first);
/* A lost catalogue may have assigned further schema IDs, which records and clients still use. A
 * failover skips more than this, so that it also passes the IDs of a recovered primary. */
enum { RESTORING_SCHEMA_ID_GAP = 10000 };
/* Leaves the next `count` schema IDs of each context unassigned. */
void restoring_skip_schema_ids(struct plan *p, int64_t count);

/* Returns the offset at *i, or INT64_MAX if there is none, and advances *i in the list. */
int64_t restoring_take_offset(const struct json_doc *d, uint32_t list, uint32_t *i);
/* Of `t`, only the name, the new ID and the number of partitions are read. May set *note. */
bool restore_link(struct restoring *x, const struct view_topic *t, const char **note);

#endif
