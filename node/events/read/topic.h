/* What the readers of one topic share on this node: a feed for each partition, and a decoder with
 * the schemas and keys of the current view. Readers with and without clearance have one each. */
#ifndef EVENTS_READ_TOPIC_H
#define EVENTS_READ_TOPIC_H

#include "catalogue/view.h"
#include "events/item.h"
#include "events/read/feed.h"

struct read_schema;

struct read_topic {
    struct topic_id id;
    bool is_masked;                  /* its records are fetched for readers without clearance */
    const struct view *view;         /* a reference */
    const struct view_topic *topic;  /* NULL: it has been deleted */
    const struct view_topic *origin; /* whose contract applies; may be NULL */
    const struct view_topic *mask_origin; /* with is_masked: view_mask_origin */
    int64_t mask_revision;                /* of its schemas */
    /* A leader with an older catalogue may lack a mask or an erasure; 0: the topic has neither. */
    uint64_t least_version;
    struct item_decoder decoder;
    struct feed **feed; /* their owner is this struct */
    int32_t feeds_n;
    struct read_schema *schema; /* those that were compiled from the registry */
    size_t schemas_n, schemas_cap;
    size_t readers;
    int64_t used_ms;
    LIST_ENTRY(read_topic) link;
};

/* If `all` is NULL, the result has only a decoder. */
struct read_topic *read_topic_new(struct feeds *all, const struct view *v,
                                  const struct topic_id *id);
/* Makes a new one serve readers without clearance. */
void read_topic_mask(struct read_topic *t);
/* Adopts the view. Cached records are dropped if the topic or its mask has changed in any way. */
void read_topic_update(struct read_topic *t, struct feeds *all, const struct view *v);
bool read_topic_has_demands(const struct read_topic *t);
void read_topic_free(struct read_topic *t); /* it must have no demands */

#endif
