/* Locating and replacing damaged ranges of segment files (docs/internals/log.md).
 *
 * A failed read records a *suspicion*. A *survey* reads the suspected area and either finds the
 * exact damaged ranges or clears it. A *repair* replaces such ranges with batches that the
 * caller has obtained elsewhere. A *scrub* reads everything and records suspicions.
 *
 * The steps of surveys and repairs touch only their own object and a disk, so they may run on
 * any thread. Everything else is called by the store's owner. */
#ifndef LOG_REPAIR_H
#define LOG_REPAIR_H

#include "log/store.h"

/* ---- known damage ---- */

enum damage_state {
    DAMAGE_FOUND,   /* no replica has been asked yet */
    DAMAGE_WAITING, /* a replica that may have a copy has not provided it */
    DAMAGE_LOST,    /* every other replica has responded, and none has a copy */
};

enum damage_skip { DAMAGE_KEEP, DAMAGE_SKIP_IF_LOST, DAMAGE_SKIP_ALWAYS };

/* The owner's annotations on a range. They carry over to the parts of it that remain damaged. */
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
bool plog_has_damage(struct plog *p); /* also true for a suspicion */
bool plog_has_suspicion(const struct plog *p);
bool plog_is_suspect(const struct plog *p, int64_t offset);
/* The first damaged range that ends above both `offset` and the log start. NULL: none. Valid until
 * the store is called again. */
const struct plog_damage *plog_damage_from(const struct plog *p, int64_t offset);
/* Sets the marks of the damaged range that holds `offset`, if there is one. */
void plog_damage_mark(struct plog *p, int64_t offset, struct damage_marks marks);
/* Returns the offset of the first stored batch, which is at or below the log start. */
int64_t plog_first_offset(const struct plog *p);
/* The path of the file that holds `offset`. */
void plog_path_at(const struct plog *p, int64_t offset, char path[DISK_PATH_MAX]);
/* Marks the offsets [from, to) for a survey. */
void plog_suspect(struct plog *p, int64_t from, int64_t to);

/* ---- surveys ---- */

struct survey;
/* Starts a survey of the replica's first suspicion. Returns NULL if there is none. */
struct survey *plog_survey_begin(struct plog *p, uint64_t step_bytes);
void survey_step(struct survey *v, struct disk *disk); /* any thread */
/* Call after each step. Returns 1 if another step is needed, or 0 when finished and the findings
 * are recorded. A negative result means that the file cannot be examined now; the suspicion
 * stays. */
int store_survey_stepped(struct store *s, struct survey *v, struct err *err);
void survey_free(struct survey *v);

/* ---- repairs ---- */

struct repair;
/* Starts a repair of the segment that holds `offset`, rolling it if it is active, and sets *end
 * to its end offset. Returns NULL if it is not yet durable or is being surveyed; try again
 * later. */
struct repair *plog_repair_begin(struct plog *p, int64_t offset, int64_t *end);
/* Adds one whole batch that the caller has validated. Batches must ascend and lie within the
 * segment. Each must begin in a damaged range, at the start of a stored batch, or at the end of
 * the previous added batch. */
void repair_add(struct repair *r, struct slice batch);
uint64_t repair_added_bytes(const struct repair *r);

/* Every batch that a rewrite stores, old or added, loses the records of this rule. Call it before
 * store_repair_plan, and do not allow overwriting if the rule concerns the segment. The rule's
 * context must outlive the repair. */
struct erase_rule;
void repair_set_rule(struct repair *r, const struct erase_rule *rule);

struct repair_plan {
    /* The batches are probably identical to the original bytes, so they may overwrite the damage
     * if their size fits. Otherwise the segment is rewritten. */
    bool may_overwrite;
    int64_t cleaned, purged; /* the log's new values (clean.h) */
    uint64_t room_bytes;     /* maximum size of a new file */
    uint64_t step_bytes;
};
/* Call before the first step. ERR_UNAVAILABLE: retry soon. ERR_LIMIT: not enough disk space. */
int store_repair_plan(struct store *s, struct repair *r, const struct repair_plan *plan,
                      struct err *err);
bool repair_overwrites(const struct repair *r);
void repair_step(struct repair *r, struct disk *disk); /* any thread */
enum repair_outcome {
    REPAIR_GOES_ON,  /* another step */
    REPAIR_DONE,     /* the batches are in place */
    REPAIR_GIVEN_UP, /* the log has changed meanwhile, and nothing was done; ERR_CONFLICT */
    REPAIR_FAILED,
};
/* Call after each step. The last two outcomes set *err. */
enum repair_outcome store_repair_stepped(struct store *s, struct repair *r, struct disk_ops *ops,
                                         struct err *err);
void repair_free(struct repair *r); /* frees memory only */

/* ---- scrubs ---- */

struct scrub;
/* Starts a scrub of the currently stable data of all replicas, or of those of one topic.
 * `rotate` selects the first replica. */
struct scrub *store_scrub_begin(struct store *s, const uint8_t *topic, uint64_t rotate);
/* Returns the next piece, to be passed once to survey_step and then to store_scrub_stepped.
 * Returns NULL if the scrub is finished (*done) or is waiting for a survey. */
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
