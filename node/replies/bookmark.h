/* What a reader of a relation saves, so that another can rebuild its state from the logs
 * (docs/internals/formats.md). It has offsets and times, and nothing that depends on an ID. */
#ifndef REPLIES_BOOKMARK_H
#define REPLIES_BOOKMARK_H

#include "replies/marks.h"
#include "replies/query.h"
#include "replies/table.h"

struct saved_lane {
    struct topic_id topic;
    int32_t partition; /* the lanes of a topic follow each other, from partition 0 on */
    int32_t leader_epoch;
    int64_t resume;          /* everything from here on must be read again */
    int64_t seen;            /* at least `resume` */
    struct time_marks marks; /* from one at or below `resume` to one at or above `seen` */
    struct id_entries held;  /* the open requests below `resume`, by offset and tag */
};

struct bookmark {
    uint64_t author;
    enum relation_origin origin;
    int64_t since_ms, saved_ms;
    int64_t without_id;
    struct saved_lane *lane; /* owned */
    size_t n, cap;
};

struct saved_lane *bookmark_add_lane(struct bookmark *c); /* zeroed */
void bookmark_encode(const struct bookmark *c, struct bytes *out);
/* Times after `now_ms`, which a wrong clock has written, become that. Returns false if the bytes
 * break a rule above. *out must be freed in any case. */
bool bookmark_decode(struct slice data, int64_t now_ms, struct bookmark *out);
uint64_t bookmark_author(struct slice data); /* 0: it is no bookmark */
void bookmark_free(struct bookmark *c);

#endif
