#include "broker/progress.h"

#include "broker/coordinators/queue_offsets.h"
#include "broker/queues/attempts.h"
#include "broker/site.h"

struct progress_search {
    struct broker *broker;
    const struct progress_query *query;
    struct slice pattern, topic;
    int32_t partition;
    int64_t offset;
    bool has_passed;
};

static void check_group(struct progress_search *s, struct slice group)
{
    const struct progress_query *q = s->query;
    struct coordinator *c;
    struct group_offset_fact committed;
    struct queue_progress queue;
    *q->budget -= *q->budget > 0;
    if (groups_find(s->broker, group, false, &c) != 0)
        return;
    if (group_offset_find(c->shard, group, s->topic, s->partition, &committed)) {
        if (committed.offset > s->offset && !s->has_passed)
            q->visit(q->arg, group, PROGRESS_PASSED);
        s->has_passed |= committed.offset > s->offset;
    } else if (queue_offsets_find(c, &(struct queue_name){group, s->topic, s->partition}, &queue) &&
               s->offset < queue.front) {
        bool is_finished = s->offset < queue.start || queue.unfinished == 0;
        q->visit(q->arg, group, is_finished ? PROGRESS_PASSED : PROGRESS_UNDECIDED);
    }
}

static bool check_if_fits(void *arg, const struct group_fact *g)
{
    struct progress_search *s = arg;
    if (*s->query->budget == 0 || !access_pattern_fits(s->pattern, g->id))
        return false;
    check_group(s, g->id);
    return true;
}

bool broker_find_progress(struct broker *b, const struct name_list *groups, struct slice topic,
                          int32_t partition, int64_t offset, const struct progress_query *q)
{
    struct progress_search s = {
        .broker = b, .query = q, .topic = topic, .partition = partition, .offset = offset};
    const struct topic_row *t = topic_by_name(b, topic);
    for (size_t i = 0; i<groups->n && * q->budget> 0; i++) {
        s.pattern = groups->item[i];
        if (s.pattern.n > 0 && s.pattern.p[s.pattern.n - 1] == '*')
            broker_groups_in_order(b, slice_of(s.pattern.p, s.pattern.n - 1), true, check_if_fits,
                                   &s);
        else
            check_group(&s, s.pattern);
    }
    if (t)
        queue_attempts_visit(b, groups, &t->id, partition, offset, q);
    return t && *q->budget > 0;
}

int32_t broker_count_coordinators(const struct broker *b)
{
    int32_t n = 0;
    for (const struct coordinator *c = b->coordinators.first; c; c = c->next)
        n += c->state == COORDINATOR_SERVES && !groups_may_be_old(b, c);
    return broker_originates(b) ? n : 0;
}
