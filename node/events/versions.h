/* Finds the schema version that wrote a key or value without a frame, by the record's place in the
 * topic's history (docs/reference/schemas.md). */
#ifndef EVENTS_VERSIONS_H
#define EVENTS_VERSIONS_H

#include "catalogue/schemas/schema_history.h"
#include "wire/batch.h"

enum { VERSIONS_TRIED_MAX = 64 }; /* for one record */

enum place_time {
    PLACE_NOW,     /* the record is arriving */
    PLACE_CREATED, /* the producer's timestamp, which may be anything */
    PLACE_ARRIVED,
    PLACE_COPIED, /* the record arrived at some earlier time */
};

/* Where and when a record was written to the topic that has the contract. */
struct record_place {
    enum place_time kind;
    int32_t partition;
    int64_t offset; /* -1: unknown */
    int64_t time_ms;
};
/* For a stored record of a topic of this kind. `origin` is the topic that has the contract. */
struct record_place record_place_of(enum topic_kind kind, struct slice origin,
                                    const struct wire_record *r, int32_t partition, int64_t offset,
                                    int64_t time_ms);

/* Zero-initialize it, and then set the first five members. Pointers among them are borrowed. */
struct versions {
    struct schema_history history;
    struct schema *current;
    struct slice type;                             /* the contract's, for values */
    struct schema *(*find)(void *arg, int32_t id); /* NULL result: it is unavailable */
    void *arg;
    struct version_state *state;
    struct bytes other;
    struct json_doc doc[2];
};
void versions_free(struct versions *v); /* and zeroes it */

enum reading_outcome {
    READING_CERTAIN,
    READING_LIKELY,    /* a less likely version reads the bytes as another value */
    READING_UNDECIDED, /* an equally likely one does */
    READING_FAILED,
};

struct reading {
    enum reading_outcome outcome;
    int32_t version, rival;
    const struct schema *writer; /* of `version` */
    /* Further schemas that the bytes fit: the writer's if the current one was used in its place,
     * and all rivals. */
    const struct schema *also[VERSIONS_TRIED_MAX];
    size_t also_n;
};

/* A key or value without a frame. */
struct unframed {
    struct values *values;
    struct slice bytes;
};

/* Replaces *out with the record's JSON by this schema, or returns false. */
typedef bool versions_print(void *arg, const struct schema *schema, struct bytes *out);
/* The history must not be empty. Unless it fails, *text has the reading of out->version. */
void versions_read(struct versions *v, const struct record_place *place, versions_print *print,
                   struct unframed *arg, struct bytes *text, struct reading *out);

#endif
