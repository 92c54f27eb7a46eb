/* One node's page of a trace: the first items after a cursor, in bounded memory. Each item has a
 * *position*, a text that orders it and identifies it on all nodes, and which serves as cursor. */
#ifndef TRACE_TIMELINE_H
#define TRACE_TIMELINE_H

#include "base/json.h"
#include "log/store.h"

enum { TIMELINE_POSITION_BYTES = 320, TIMELINE_GAPS_MAX = 10000 };

/* In the order of items with the same time. */
enum timeline_kind {
    TIMELINE_LOG,
    TIMELINE_AUDIT,
    TIMELINE_DENIAL, /* a rejected change, from the node's own part of the audit log */
    TIMELINE_REJECTION,
    TIMELINE_RECORD,
    TIMELINE_UNSTORED, /* shown as a rejection: a duplicate, or a record of a rejected batch */
    TIMELINE_KINDS
};

struct timeline_item {
    char position[TIMELINE_POSITION_BYTES];
    struct bytes json; /* an object that has not been ended */
    /* For a transactional record, whose state only the broker knows: */
    bool is_transactional;
    struct plog_id partition;
    int64_t producer_id, offset;
    const char *transaction;
};

/* Set the first five members and zero the rest. */
struct timeline {
    struct slice after;         /* the cursor; may be empty */
    int64_t since_ms, until_ms; /* 0: open */
    size_t limit;
    const struct caller *caller; /* whose clearance applies to records; NULL: none is needed */
    struct timeline_item **item;
    size_t n;
    bool more;                     /* items after the first `limit` were dropped */
    int64_t count[TIMELINE_KINDS]; /* of all pages */
    struct bytes gaps;             /* JSON objects */
    size_t gaps_n;
};

void timeline_clear(struct timeline *t); /* frees everything that was added */

/* Returns a new item with the members "position" and "time", to be continued with *w, or NULL if
 * it does not belong on the page. `name`, `major` and `minor` identify it within its kind. */
struct timeline_item *timeline_add(struct timeline *t, enum timeline_kind kind, int64_t time_ms,
                                   struct slice name, int32_t major, int64_t minor,
                                   struct json_writer *w);
/* Adds a JSON object of any kind but TIMELINE_RECORD. `node` is 0 if all nodes have the entry. */
void timeline_add_entry(struct timeline *t, enum timeline_kind kind, int64_t time_ms, int32_t node,
                        int64_t number, struct slice object);
/* Notes that the search was incomplete: for one partition, or with an empty topic for the node. */
void timeline_add_gap(struct timeline *t, const char *reason, struct slice topic,
                      int32_t partition);
/* The same, if until_ms is positive, for a gap that concerns only earlier times. */
void timeline_add_gap_until(struct timeline *t, const char *reason, struct slice topic,
                            int32_t partition, int64_t until_ms);
/* Notes that the node lacks entries of this period, unless the search excludes it. */
void timeline_add_period_gap(struct timeline *t, const char *reason, int64_t first_ms,
                             int64_t last_ms);
/* Sorts the items and keeps the first `limit`. */
void timeline_trim(struct timeline *t);
void timeline_write(struct timeline *t, struct bytes *out);

#endif
