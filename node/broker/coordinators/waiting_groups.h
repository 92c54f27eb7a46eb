/* Retries and dead letters are part of their group's state. The coordinator asks their leaders for
 * them (waiting_call.h), creates a group for which records wait, and keeps it. */
#ifndef BROKER_COORDINATORS_WAITING_GROUPS_H
#define BROKER_COORDINATORS_WAITING_GROUPS_H

#include "broker/coordinators/groups.h"
#include "broker/waiting_call.h"

/* ---- waiting_index.c: the retry and dead-letter topics of each group ---- */

struct waiting_topic {
    struct waiting_topic *next; /* of the same group */
    struct topic_id id;
};

/* NULL: it has none. The list is valid until the view changes. */
const struct waiting_topic *waiting_topics_of(struct broker *b, struct slice group);
/* False only if their leaders have recently found them all empty. */
bool waiting_group_may_have_records(struct broker *b, struct slice group);
void waiting_index_free(struct broker *b);

/* ---- waiting_survey.c: one round of calls ---- */

struct waiting_sums {
    int64_t retries, dead_letters;
    bool has_records; /* also processed ones */
    bool is_incomplete;
};

/* Lives in the caller's memory. Zero-initialize it and set `done`. */
struct waiting_survey {
    void (*done)(struct broker *b, struct waiting_survey *s); /* never within _begin */
    struct waiting_sums sums;
    struct survey_work *work; /* owned; NULL: not pending */
};

/* Surveys one group or, with SLICE_NULL, all that this node coordinates. Whatever the step, a group
 * for which records wait exists afterwards, if there is room for it. */
void waiting_survey_begin(struct broker *b, struct waiting_survey *s, struct slice group,
                          enum waiting_step step);
void waiting_survey_cancel(struct broker *b, struct waiting_survey *s); /* need not be pending */
void waiting_serve_notice(struct broker *b, struct peer_incoming *in);

/* ---- waiting_groups.c: the regular surveys ---- */

void waiting_groups_tick(struct broker *b);
void waiting_groups_free(struct broker *b);

/* ---- deletion.c ---- */

/* Deletes a group with its processed retries, unless records wait for it. Returns 0 if a
 * group_reply follows, possibly during this call, and otherwise the error. `deletion` is borrowed
 * until then. */
int16_t group_deletion_begin(struct broker *b, struct coordinator *c, const struct group_call *call,
                             struct slice group_id, struct broker_deletion *deletion /* or NULL */);
/* EVENT_GROUP_DELETE */
void groups_delete(struct broker *b, uint64_t id, struct slice group_id,
                   struct broker_deletion *deletion);
void group_deletions_free(struct broker *b);

#endif
