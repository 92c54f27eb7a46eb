#include "mirror/standby/site_ends.h"

#include "base/minmax.h"

#include <stdlib.h>

static void begin(struct site_ends *e, struct task *t, const struct link_run *run, size_t nodes_n)
{
    *e = (struct site_ends){.request = site_request(t, run, WIRE_SITE_ENDS),
                            .reply = TASK_NEW(t, const struct task_reply *, nodes_n),
                            .catalogue_version = INT64_MAX,
                            .copied_version = INT64_MAX,
                            .ending_age_ms = -1};
}

void site_ends_ask_local(struct site_ends *e, struct task *t, const struct link_run *run)
{
    const struct view *v = run->view;
    begin(e, t, run, v->nodes_n);
    for (size_t i = 0; i < v->nodes_n; i++)
        if (!v->node[i].fenced)
            e->reply[e->replies_n++] = site_ask_node(t, v->node[i].id, e->request);
}

void site_ends_ask_partner(struct site_ends *e, struct task *t, const struct link_run *run)
{
    begin(e, t, run, run->partner.nodes_n);
    for (size_t i = 0; i < run->partner.nodes_n; i++)
        e->reply[e->replies_n++] = site_ask_partner(t, run->partner.node[i], e->request);
}

static int compare_partitions(const void *left, const void *right)
{
    const site_end *a = left, *b = right;
    int order = memcmp(a->topic_id, b->topic_id, sizeof a->topic_id);
    return order ? order : (a->partition > b->partition) - (a->partition < b->partition);
}

/* Two nodes list a partition while its leadership moves. */
static void keep_newest_leaders(struct site_ends *e)
{
    size_t kept = 0;
    qsort(e->end, e->n, sizeof *e->end, compare_partitions);
    for (size_t i = 0; i < e->n; i++) {
        if (kept == 0 || compare_partitions(&e->end[kept - 1], &e->end[i]) != 0)
            e->end[kept++] = e->end[i];
        else if (e->end[i].leader_epoch > e->end[kept - 1].leader_epoch)
            e->end[kept - 1] = e->end[i];
    }
    e->n = kept;
}

static void add_node(struct site_ends *e, const struct wire_site_response *r)
{
    for (int32_t i = 0; i < r->ends_n; i++)
        e->end[e->n++] = r->ends[i];
    e->catalogue_version = (uint64_t)min_i64((int64_t)e->catalogue_version, r->catalogue_version);
    e->copied_version = (uint64_t)min_i64((int64_t)e->copied_version, r->copied_version);
    e->transactions_n += r->transaction_count;
    e->locks_n += r->lock_count;
    e->ending_age_ms = (int32_t)max_i64(e->ending_age_ms, r->ending_age_ms);
}

void site_ends_read(struct site_ends *e, struct task *t)
{
    int64_t listed = 0, wanted = -1;
    for (size_t i = 0; i < e->replies_n; i++) {
        const struct wire_site_response *r = e->reply[i]->response;
        listed += r ? r->ends_n : 0;
    }
    e->end = TASK_NEW(t, site_end, listed + 1);
    for (size_t i = 0; i < e->replies_n; i++) {
        const struct wire_site_response *r = e->reply[i]->response;
        if (site_reply_problem(e->reply[i], &e->problem) || !r)
            continue;
        add_node(e, r);
        wanted = max_i64(wanted, r->partition_count);
    }
    keep_newest_leaders(e);
    if (e->replies_n == 0)
        mirror_problem_set(&e->problem, "link.unreachable", "no node is known to be running");
    else if (!e->problem.code && (int64_t)e->n < wanted)
        mirror_problem_set(&e->problem, "link.source", "%lld of %lld partitions have no leader",
                           (long long)wanted - (long long)e->n, (long long)wanted);
}

const site_end *site_ends_find(const struct site_ends *e, const site_end *like)
{
    return bsearch(like, e->end, e->n, sizeof *e->end, compare_partitions);
}

/* A diverged copy may be long enough, but ends in an older epoch. */
bool site_end_is_reached(const site_end *target, const site_end *copy)
{
    return copy && copy->high_watermark >= target->end_offset &&
           (copy->last_epoch < 0 || copy->last_epoch >= target->last_epoch);
}

/* The primary may have deleted a topic, or truncated what it had not acknowledged. */
void site_ends_lower(site_end *target, size_t n, const struct site_ends *now)
{
    for (; n > 0; n--, target++) {
        const site_end *end = site_ends_find(now, target);
        target->end_offset = end ? min_i64(target->end_offset, end->end_offset) : 0;
        target->start_offset = end ? end->start_offset : 0;
        if (end && end->last_epoch < target->last_epoch)
            target->last_epoch = end->last_epoch;
    }
}

const struct view_topic *site_end_topic(const struct view *v, const site_end *end)
{
    struct topic_id id;
    memcpy(id.bytes, end->topic_id, sizeof id.bytes);
    return view_topic_by_id(v, &id);
}
