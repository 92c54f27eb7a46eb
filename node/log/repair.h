/* Damaged ranges of segment files: how they are located and replaced (docs/internals/repair.md).
 *
 * A read that fails leaves a *suspicion*. A *survey* reads the suspected place and turns it into
 * exact damaged ranges, or into nothing. A *repair* puts batches that the caller has obtained
 * elsewhere in the place of such ranges. A *scrub* reads everything and leaves suspicions.
 *
 * The steps of surveys and repairs touch only their own object and a disk, so they may run on any
 * thread. Everything else is called by the store's owner. */
#ifndef LOG_REPAIR_H
#define LOG_REPAIR_H

#include "log/store.h"

/* ---- what is known ---- */

enum damage_state {
    DAMAGE_FOUND,   /* no replica has been asked yet */
    DAMAGE_WAITING, /* a replica that may have a copy has not provided it */
    DAMAGE_LOST,    /* every other replica has responded, and none has a copy */
};

enum damage_skip { DAMAGE_KEEP, DAMAGE_SKIP_IF_LOST, DAMAGE_SKIP_ALWAYS };

/* What the owner notes about a range. It stays with those parts of it that remain damaged. */
struct damage_marks {
    enum damage_state state;
    enum damage_skip skip;
    bool announced, announced_lost;
};

/* The offsets [first, next) of one segment cannot be read. `first` may be below the log start. */
struct plog_damage {
    int64_t first, next;
    uint32_t position, end; /* in the segment's file */
    struct damage_marks marks;
};

/* Has a read failed since the last call? */
bool store_take_suspicion(struct store *s);
bool plog_has_damage(struct plog *p); /* or a suspicion */
bool plog_has_suspicion(const struct plog *p);
bool plog_is_suspect(const struct plog *p, int64_t offset);
/* The first damaged range that ends above both `offset` and the log start. NULL: none. Valid until
 * the store is called again. */
const struct plog_damage *plog_damage_from(const struct plog *p, int64_t offset);
/* Sets the marks of the damaged range that holds `offset`, if there is one. */
void plog_damage_mark(struct plog *p, int64_t offset, struct damage_marks marks);
/* Where the first stored batch begins: at or below the log start. */
int64_t plog_first_offset(const struct plog *p);
/* The path of the file that holds `offset`. */
void plog_path_at(const struct plog *p, int64_t offset, char path[DISK_PATH_MAX]);
/* The offsets [from, to) are to be surveyed. */
void plog_suspect(struct plog *p, int64_t from, int64_t to);

/* ---- surveys ---- */

struct survey;
/* Of the first suspicion of this replica. NULL: there is none. */
struct survey *plog_survey_begin(struct plog *p, uint64_t step_bytes);
void survey_step(struct survey *v, struct disk *disk); /* any thread */
/* After each step. 1: another step; 0: finished, and what it found is in the books; negative: the
 * file cannot be examined now, and the suspicion stays. */
int store_survey_stepped(struct store *s, struct survey *v, struct err *err);
void survey_free(struct survey *v);

/* ---- repairs ---- */

struct repair;
/* For the segment that holds `offset`, which is closed if it is the active one. *end: the offset at
 * which it ends. NULL: it is not settled on the disk yet, or is being surveyed; ask again. */
struct repair *plog_repair_begin(struct plog *p, int64_t offset, int64_t *end);
/* One whole batch that the caller has validated. Batches ascend, lie within the segment, and begin
 * in a damaged range, where a stored batch begins, or where the batch before them ends. */
void repair_add(struct repair *r, struct slice batch);
uint64_t repair_added_bytes(const struct repair *r);

struct repair_plan {
    /* The batches are probably the bytes that were here, so they may be written over the damage if
     * their size fits. Otherwise the segment is written anew. */
    bool may_overwrite;
    int64_t cleaned, purged; /* of the log from then on (clean.h) */
    uint64_t room_bytes;     /* the most that a new file may take */
    uint64_t step_bytes;
};
/* Before the first step. ERR_UNAVAILABLE: ask again soon; ERR_LIMIT: no room. */
int store_repair_plan(struct store *s, struct repair *r, const struct repair_plan *plan,
                      struct err *err);
bool repair_overwrites(const struct repair *r);
void repair_step(struct repair *r, struct disk *disk); /* any thread */
/* After each step. 1: another step; 0: the batches are in place; ERR_CONFLICT: the log has changed
 * meanwhile, and nothing was done; other errors: the disk's. */
int store_repair_stepped(struct store *s, struct repair *r, struct disk_ops *ops, struct err *err);
void repair_free(struct repair *r); /* memory only */

/* ---- scrubs ---- */

struct scrub;
/* Of what is stable now in all replicas, or in those of one topic. `rotate` selects the replica
 * that comes first. */
struct scrub *store_scrub_begin(struct store *s, const uint8_t *topic, uint64_t rotate);
/* The next piece, to be given to survey_step once and then to store_scrub_stepped. NULL: the scrub
 * is finished (*done), or waits for a survey. */
struct survey *store_scrub_next(struct store *s, struct scrub *c, uint64_t step_bytes, bool *done);
/* Returns the bytes that were read. */
uint64_t store_scrub_stepped(struct store *s, struct scrub *c, const struct survey *v);
struct scrub_progress {
    uint64_t done_bytes, total_bytes;
    uint64_t unreadable; /* files that could not be examined, for reasons other than damage */
};
struct scrub_progress scrub_progress(const struct scrub *c);
void scrub_free(struct scrub *c);

#endif
