/* The catalogue in a backup: writing it, and turning it into the requests that restore it. What is
 * saved is declared in state.def. Pure, so that the same requests can be tried on a
 * catalogue in memory, without a node. */
#ifndef CATALOGUE_ARCHIVE_H
#define CATALOGUE_ARCHIVE_H

#include "catalogue/catalogue.h"
#include "schema/frame.h"

/* Writes the output of catalogue_export plus the member "state", the list of units. It contains
 * password verifiers and token digests. Returns ERR_UNAVAILABLE while an entry is being applied. */
int catalogue_save(struct catalogue *c, struct bytes *out, struct err *err);

/* The response to a piece has "items": objects with kind, name, outcome and perhaps a note. */
#define ARCHIVE_ADDED    "added"
#define ARCHIVE_RELATED  "related"  /* the cluster has this topic, or one restored from it */
#define ARCHIVE_FOREIGN  "foreign"  /* a different topic has this name */
#define ARCHIVE_WITHHELD "withheld" /* deliberately, such as a revoked token */
#define ARCHIVE_FAILED   "failed"
/* Kinds besides those of documents: */
#define ARCHIVE_PLAIN_TOPIC "UngovernedTopic"
#define ARCHIVE_USER        "User"
#define ARCHIVE_TOKEN       "Token"
#define ARCHIVE_KEY         "Key"
#define ARCHIVE_GROUP       "GroupSettings"
#define ARCHIVE_SETTING     "Setting"

struct archive;

/* Copies the text, which is either the output of catalogue_save or the catalogue of a backup by
 * release 0.2.0; the latter is converted. time_ms is when the backup was taken. May fail with
 * ERR_CORRUPT. */
int archive_open(struct slice text, int64_t time_ms, struct archive **out, struct err *err);
void archive_free(struct archive *a); /* NULL is allowed */
bool archive_is_converted(const struct archive *a);
/* For a converted archive: whether the saved cluster had this topic, without a contract, when its
 * catalogue was saved. False for a topic that had been deleted by then. */
bool archive_had_plain_topic(const struct archive *a, struct slice name);

/* Appends what is needed to restore this topic once a later catalogue no longer has it. Returns
 * false if the archive does not have the topic. */
bool archive_definition(struct archive *a, struct slice topic, struct bytes *out);
/* Adds such a definition, replacing any topic of the same name. May fail with ERR_CORRUPT. */
int archive_add_definition(struct archive *a, struct slice topic, struct slice text,
                           struct err *err);

/* A topic as the list of a backup's records describes it. */
struct archive_topic {
    struct slice name;
    int32_t partitions, replicas;
    bool had_contract;
    const struct view_config *config;
    size_t config_n;
};
/* Ensures that the topic is restored with at least this many partitions. If the archive does not
 * have the topic, adds it without a contract and returns true. */
bool archive_add_topic(struct archive *a, const struct archive_topic *t);
/* The topic is restored without a limit on the age of its records. */
void archive_hold(struct archive *a, struct slice topic);
/* The offsets at which the saved records of the first n partitions end. */
void archive_set_ends(struct archive *a, struct slice topic, const int64_t *end, size_t n);
/* `member` is the JSON member "histories" of the topic's unit with a comma after it, or is empty.
 */
void archive_set_histories(struct archive *a, struct slice topic, struct slice member);
/* Sends with each topic what its mask hides in `saved`, the result of a trial of this archive. */
void archive_set_masks(struct archive *a, const struct view *saved);
void archive_set_governance(struct archive *a, enum governance governance);

struct archive_selection {
    /* NULL: everything. Otherwise only the topics that it selects, with their quarantine and retry
     * topics, teams and subjects. */
    bool (*topic)(const void *arg, const char *name);
    const void *arg;
    bool no_permissions; /* no Grant, user or token; implied by `topic` */
};
/* Starts, or starts again, the sequence of requests. Call it after all changes to the archive. */
void archive_select(struct archive *a, const struct archive_selection *s);
/* Whether the selection lacks subjects that are named after no topic, as those of a record type
 * are. Only the records show which of them it needs. */
bool archive_omits_subjects_without_topic(const struct archive *a);
/* Before the first piece: adds such a subject that has this schema, with its references. */
void archive_select_schema(struct archive *a, const struct frame_name *name);
/* Whether the selection has a quarantine or retry topic without the topic that it belongs to. */
bool archive_omits_parent(struct archive *a);

enum archive_piece {
    ARCHIVE_END,
    ARCHIVE_REGISTRY, /* for POST /v1/restore/registry */
    ARCHIVE_STATE,    /* a list of units, for POST /v1/restore/catalogue */
};
/* Replaces *body with the next request. Each may be repeated. */
enum archive_piece archive_next(struct archive *a, struct bytes *body);

#endif
