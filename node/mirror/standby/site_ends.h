/* Asks every node of one site for the ends of the partitions that it leads, within a step of a
 * task. All memory is the task's. */
#ifndef MIRROR_SITE_ENDS_H
#define MIRROR_SITE_ENDS_H

#include "mirror/standby/site_call.h"

typedef struct wire_site_response_end site_end;

struct site_ends {
    struct wire_site_request *request; /* may be changed until the step ends */
    const struct task_reply **reply;
    size_t replies_n;

    /* After site_ends_read: */
    site_end *end; /* sorted; one for each partition */
    size_t n;
    struct mirror_problem problem; /* why partitions are missing; no code if none are */
    uint64_t catalogue_version, copied_version; /* the lowest of the nodes */
    int64_t transactions_n, locks_n;
    int32_t ending_age_ms; /* the highest; -1: none */
};

void site_ends_ask_local(struct site_ends *e, struct task *t, const struct link_run *run);
void site_ends_ask_partner(struct site_ends *e, struct task *t, const struct link_run *run);
void site_ends_read(struct site_ends *e, struct task *t); /* in the next step */
/* The same partition in `e`, or NULL. */
const site_end *site_ends_find(const struct site_ends *e, const site_end *like);
/* Has `copy`, which may be NULL, replicated the log up to the end of `target`? */
bool site_end_is_reached(const site_end *target, const site_end *copy);
/* Limits earlier ends of the primary to what it has `now`. */
void site_ends_lower(site_end *target, size_t n, const struct site_ends *now);
/* NULL if the view does not have it. */
const struct view_topic *site_end_topic(const struct view *v, const site_end *end);

#endif
