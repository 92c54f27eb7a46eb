/* REQUEST_SITE_COPY: turns a complete copy into one change of a standby's catalogue. Internal to
 * the module. */
#ifndef DECIDE_SITE_IMPORT_H
#define DECIDE_SITE_IMPORT_H

#include "catalogue/standby/site_copy.h"
#include "decide/plan.h"

/* Does some of the work, and returns false when all is done. */
bool decide_site_copy(struct plan *p, size_t work);
void site_import_end(struct plan *p); /* at any time, and for any plan */

/* --- shared by site_import*.c --- */

/* A topic ID that the copy mentions. */
struct imported_topic {
    struct slice id;
    const struct view_topic *old;  /* NULL: this site does not have it */
    const struct slice *row;       /* in the copy; NULL: its row is not written */
    bool lost_name;                /* the row of its name is deleted, or has another ID */
    bool gains_parts, loses_parts; /* rows of config or topic_history */
};

struct importing {
    struct plan *p;
    struct site_page page;  /* the last one */
    struct site_copy *copy; /* owned */
    size_t stage, at;
    size_t budget; /* rows that the current step may still visit */
    struct bytes position;
    struct imported_topic **topic;
    size_t topics_n, topics_cap;
    struct map topic_by_id;
    size_t written, deleted, retained;
    bool renames, rewinds;
};

/* Reads the row as it will be. Its cells are valid until the end of the step. */
static inline bool import_get(struct importing *x, struct row *r)
{
    const struct slice *copied = site_copy_find(x->copy, r);
    if (copied)
        return site_copy_read(copied, r);
    return r->table->id != TABLE_PARTITION && !row_is_retained(x->p->v, r) &&
           rows_get(&x->p->c->rows, r, &x->p->c->scratch);
}

/* Rejects the copy unless the condition holds, and returns the condition. */
static inline bool import_require(struct importing *x, bool holds, const char *otherwise)
{
    if (!holds)
        outcome_set(x->p->out, ERR_INVALID, "link.protocol",
                    "the copy of the primary's catalogue is inconsistent: %s", otherwise);
    return holds;
}

/* site_import_topic.c. All names are released before any topic is written. */
void import_release_name(struct importing *x, const struct imported_topic *t);
void import_topic(struct importing *x, const struct imported_topic *t);

#endif
