/* Deletes a group on request. Its records go first: without the group's offsets, processed retries
 * would wait again. Each step can be repeated, so an interrupted deletion can be too. */
#include "broker/coordinators/waiting_groups.h"

#include "broker/coordinators/queue_offsets.h"

enum { DELETIONS_MAX = 1024 }; /* that wait for leaders */

struct group_deletion {
    LIST_ENTRY(group_deletion) link;
    struct group_call call; /* only what identifies the reply */
    struct bytes group;
    struct broker_deletion *request, own; /* borrowed, or `own` */
    struct waiting_survey survey;
};

static void deletion_free(struct broker *b, struct group_deletion *d)
{
    LIST_REMOVE(d, link);
    b->coordinators.waiting.deletions_n--;
    waiting_survey_cancel(b, &d->survey);
    bytes_free(&d->group);
    mem_free(d);
}

void group_deletions_free(struct broker *b)
{
    while (!LIST_EMPTY(&b->coordinators.waiting.deletions))
        deletion_free(b, LIST_FIRST(&b->coordinators.waiting.deletions));
}

/* Deletes the group at `c`, unless there is an error. */
static void deletion_end(struct broker *b, struct group_deletion *d, struct coordinator *c,
                         int16_t error)
{
    if (!error)
        error = groups_delete_at(b, c, &d->call, bytes_slice(&d->group));
    if (error)
        groups_reply(b, &(struct group_reply){
                            .request = d->call.request, .part = d->call.part, .error = error});
    deletion_free(b, d);
}

static bool is_in_use(const struct broker *b, const struct coordinator *c, struct slice group,
                      struct broker_deletion *request)
{
    if (groups_is_in_use(b, c, group))
        return true;
    request->workers_ms = queue_offsets_workers_ms(c, group, SLICE_NULL);
    return request->workers_ms > 0;
}

/* Returns the error that ends the deletion after a survey, or 0 and the coordinator. */
static int16_t check_survey(struct broker *b, const struct group_deletion *d,
                            struct coordinator **c)
{
    int16_t error = groups_find(b, bytes_slice(&d->group), true, c);
    if (error)
        return error;
    if (is_in_use(b, *c, bytes_slice(&d->group), d->request))
        return WIRE_E_NON_EMPTY_GROUP;
    return d->survey.sums.is_incomplete ? WIRE_E_COORDINATOR_NOT_AVAILABLE : 0;
}

static void add_queue_retries(void *arg, const struct queue_progress *q)
{
    *(int64_t *)arg += q->waiting;
}

/* Notes what waits, and returns whether that prevents the deletion. A queue retries in place. */
static bool would_lose_records(const struct coordinator *c, struct slice group,
                               struct waiting_sums sums, struct broker_deletion *request)
{
    queue_offsets_each(c, group, add_queue_retries, &sums.retries);
    request->retries = sums.retries;
    request->dead_letters = sums.dead_letters;
    return !request->discards && (sums.retries > 0 || sums.dead_letters > 0);
}

static void records_deleted(struct broker *b, struct waiting_survey *s)
{
    struct group_deletion *d = OWNER_OF(s, struct group_deletion, survey);
    struct coordinator *c;
    int16_t error = check_survey(b, d, &c);

    /* Records have arrived meanwhile. The next attempt counts them. */
    if (!error && s->sums.has_records)
        error = WIRE_E_COORDINATOR_NOT_AVAILABLE;
    deletion_end(b, d, c, error);
}

static void records_counted(struct broker *b, struct waiting_survey *s)
{
    struct group_deletion *d = OWNER_OF(s, struct group_deletion, survey);
    struct slice group = bytes_slice(&d->group);
    struct coordinator *c;
    int16_t error = check_survey(b, d, &c);
    if (!error && would_lose_records(c, group, s->sums, d->request))
        error = WIRE_E_NON_EMPTY_GROUP;

    /* Other groups can process the retries of a group that does not exist (committed_call.h). */
    if (error || !s->sums.has_records ||
        !group_find_fact(c->shard, group, &(struct group_fact){0})) {
        deletion_end(b, d, c, error);
        return;
    }
    s->done = records_deleted;
    waiting_survey_begin(b, s, group,
                         d->request->discards ? WAITING_DROP_ALL : WAITING_DROP_PROCESSED);
}

int16_t group_deletion_begin(struct broker *b, struct coordinator *c, const struct group_call *call,
                             struct slice group_id, struct broker_deletion *deletion)
{
    struct broker_deletion plain = {0};
    if (is_in_use(b, c, group_id, deletion ? deletion : &plain))
        return WIRE_E_NON_EMPTY_GROUP;
    if (!view_allows(b->view, FEATURE_WAITING_GROUPS) || !waiting_topics_of(b, group_id)) {
        if (would_lose_records(c, group_id, (struct waiting_sums){0}, deletion ? deletion : &plain))
            return WIRE_E_NON_EMPTY_GROUP;
        return groups_delete_at(b, c, call, group_id);
    }
    if (b->coordinators.waiting.deletions_n == DELETIONS_MAX)
        return WIRE_E_COORDINATOR_NOT_AVAILABLE;
    struct group_deletion *d = MEM_NEW(struct group_deletion);
    d->call = (struct group_call){.request = call->request, .part = call->part};
    d->request = deletion ? deletion : &d->own;
    d->survey.done = records_counted;
    bytes_add_slice(&d->group, group_id);
    LIST_INSERT_HEAD(&b->coordinators.waiting.deletions, d, link);
    b->coordinators.waiting.deletions_n++;
    waiting_survey_begin(b, &d->survey, group_id, WAITING_COUNT);
    return 0;
}

/* NOT_COORDINATOR is the response of a node that has nothing to do with the group: one that had may
 * have deleted it, and says COORDINATOR_NOT_AVAILABLE. */
void groups_delete(struct broker *b, uint64_t id, struct slice group_id,
                   struct broker_deletion *deletion)
{
    struct coordinator *c;
    int16_t error = groups_find(b, group_id, true, &c);
    if (!c) {
        bool here =
            error == WIRE_E_COORDINATOR_LOAD_IN_PROGRESS || error == WIRE_E_INVALID_GROUP_ID;
        groups_done(b, id, here ? error : WIRE_E_NOT_COORDINATOR);
        return;
    }
    struct group_call call = {.request = id | GROUPS_ASKED_BY_EVENT};
    error = group_deletion_begin(b, c, &call, group_id, deletion);
    if (error)
        groups_done(b, id, error);
}
