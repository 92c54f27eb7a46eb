/* All that a node knows of one relation: a lane for each partition, and their join. It performs no
 * request itself, and one thread at a time may use it. */
#ifndef REPLIES_PROGRESS_H
#define REPLIES_PROGRESS_H

#include "replies/lane.h"
#include "replies/query.h"

/* One topic. */
struct source {
    struct topic_id id;
    enum lane_role role;
    const struct view_topic *topic; /* NULL: a topic of copies that no longer counts */
    struct slice place;             /* of its IDs */
    struct lane *lane;
    int32_t lanes_n;
};

struct progress {
    const struct view *view; /* a reference */
    const struct view_relation *relation;
    struct source *source; /* `to`, then `with`, then the copies; none is ever removed */
    size_t sources_n, sources_cap;
    struct join join;
    struct id_reader reader;
    struct record_condition *condition;
    uint64_t seed; /* of the hashes; it is never stored */

    enum relation_origin origin;
    int64_t since_ms;
    int64_t without_id;
    int64_t started_ms, matched_ms, swept_ms;
    int64_t checked_ms;         /* as in relation_status */
    struct id_entries dropped;  /* requests that were dismissed or are gone, by place */
    uint64_t erasures, deleted; /* sums that change if there is something to sweep */
    bool needs_sweep;
    bool is_unsaved;
    int64_t resave_ms; /* the bookmark is outdated when checked_ms reaches this; 0: never */
};

struct progress_start {
    const struct gateway *gateway;
    const struct scratch_io *io;
    const struct view *view;
    const struct view_relation *relation; /* for which view_relation_check holds */
    uint64_t seed;
    int64_t now_ms;
    bool is_reset; /* begin again, with all records that the topics have */
};

/* ---- progress_start.c ---- */

/* Continues from the relation's bookmark or declaration if that is possible. */
struct progress *progress_new(const struct progress_start *start);
/* Adopts a newer view. False: its offsets no longer mean the same, so it must be freed. */
bool progress_follow(struct progress *p, const struct view *v, const struct view_relation *r);
void progress_free(struct progress *p); /* NULL is allowed */

/* ---- progress.c ---- */

/* Is it still open where a partition of `with` begins? Requests must not begin before that, because
 * only the producers' timestamps would then find the replies that came in between. */
bool progress_seeks_replies(const struct progress *p);
void progress_request(const struct progress *p, struct poll *poll);
/* Reads the responses. The times are as in lane_context. */
void progress_take(struct progress *p, const struct poll *poll, int64_t asked_ms, int64_t got_ms);
bool progress_needs_match(const struct progress *p, int64_t now_ms);
/* Brings the open requests and checked_ms up to date with what has been read. */
int progress_match(struct progress *p, int64_t now_ms, struct err *err);
/* A join_test of a progress: has this request been dropped, deleted or erased? */
bool progress_is_gone(void *arg, const struct id_entry *e);
/* The next match removes this request, now or when it is read. */
void progress_drop(struct progress *p, int32_t partition, int64_t offset);

bool progress_is_advancing(const struct progress *p); /* the next poll should follow at once */
/* Has it read all that was readable at this time, apart from partitions that are at fault? */
bool progress_has_reached(const struct progress *p, int64_t time_ms);
bool progress_lacks_copies(const struct progress *p, int64_t time_ms);
/* Requests that were readable until this time are due. With `at_once`, all are if no reply is
 * left to read. */
int64_t progress_due_ms(const struct progress *p, bool at_once);
void progress_status(const struct progress *p, bool at_once, struct relation_status *out);

/* ---- progress_save.c. Call these directly after progress_match. ---- */

bool progress_can_save(const struct progress *p);
/* Leaves *out empty if the bookmark cannot be made small enough. *accounted receives those of
 * the relation's dismissals that nobody needs any more; the caller frees it. */
int progress_save(struct progress *p, uint64_t author, struct bytes *out,
                  struct relation_place **accounted, size_t *accounted_n, struct err *err);

#endif
