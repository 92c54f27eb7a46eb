/* What is told of groups and of how far they are behind: steps of a walk over those that are
 * coordinated here, and how far the partitions are that are led here. */
#include "broker/lag.h"
#include "broker/coordinators/groups.h"
#include "broker/coordinators/queue_offsets.h"
#include "broker/partitions/produce_steps.h"
#include "broker/partitions/retry_delay.h"
#include "broker/partitions/tier/read.h"
#include "broker/partitions/unread.h"
#include "catalogue/groups/view_groups.h"
#include "group/share.h"
#include "log/arrival.h"

int16_t broker_group(struct broker *b, struct slice group_id, const struct group_shard **out)
{
    struct coordinator *c;
    int16_t error = groups_find(b, group_id, true, &c);
    *out = error ? NULL : c->shard;
    return error;
}

struct queue_visitor {
    void (*offset)(void *arg, const struct group_offset_fact *o);
    void *arg;
};

static void visit_queue(void *arg, const struct queue_progress *q)
{
    const struct queue_visitor *v = arg;
    v->offset(v->arg, &(struct group_offset_fact){.group = q->group,
                                                  .topic = q->topic,
                                                  .partition = q->partition,
                                                  .offset = q->start,
                                                  .leader_epoch = q->leader_epoch,
                                                  .front = q->front,
                                                  .unfinished = q->unfinished,
                                                  .waiting = q->waiting,
                                                  .moved = q->moved,
                                                  .ordered = q->ordered});
}

void broker_group_queues(struct broker *b, struct slice group_id,
                         void (*offset)(void *arg, const struct group_offset_fact *o), void *arg)
{
    struct coordinator *c;
    if (groups_find(b, group_id, false, &c) == 0)
        queue_offsets_each(c, group_id, visit_queue, &(struct queue_visitor){offset, arg});
}

static void count_queue(void *arg, const struct queue_progress *q)
{
    (void)q;
    ((struct group_fact *)arg)->offsets_n++;
}

/* The serving one with the smallest index that is not below `from`. */
static struct coordinator *next_coordinator(const struct broker *b, int32_t from)
{
    struct coordinator *best = NULL;
    for (struct coordinator *c = b->coordinators.first; c; c = c->next) {
        int32_t at = c->partition->index;
        if (c->state == COORDINATOR_SERVES && at >= from && (!best || at < best->partition->index))
            best = c;
    }
    return best;
}

bool broker_groups_walk(struct broker *b, struct broker_walk *w, size_t rows,
                        void (*group)(void *arg, const struct group_fact *g),
                        void (*offset)(void *arg, const struct group_offset_fact *o), void *arg)
{
    struct coordinator *c = next_coordinator(b, w->partition);
    if (!c)
        return false;
    w->inside = w->inside && c->partition->index == w->partition;
    w->partition = c->partition->index;
    w->inside = group_walk(c->shard, !w->inside, rows, group, offset, arg);
    w->partition += !w->inside;
    return true;
}

/* The next group of one coordinator. */
struct head {
    const struct coordinator *coordinator;
    struct group_fact fact;
};

void broker_groups_in_order(const struct broker *b, struct slice from, bool inclusive,
                            bool (*visit)(void *arg, const struct group_fact *g), void *arg)
{
    struct head *head = NULL;
    size_t n = 0, cap = 0;
    for (const struct coordinator *c = b->coordinators.first; c; c = c->next) {
        MEM_ROOM(head, n, cap, 16);
        head[n].coordinator = c;
        n += c->state == COORDINATOR_SERVES &&
             group_next_fact(c->shard, from, inclusive, &head[n].fact);
    }
    while (n > 0) {
        struct head *least = head;
        for (size_t i = 1; i < n; i++)
            least = slice_cmp(head[i].fact.id, least->fact.id) < 0 ? &head[i] : least;
        if (group_fact_is_share(&least->fact))
            queue_offsets_each(least->coordinator, least->fact.id, count_queue, &least->fact);
        if (!visit(arg, &least->fact))
            break;
        if (!group_next_fact(least->coordinator->shard, least->fact.id, false, &least->fact))
            *least = head[--n];
    }
    mem_free(head);
}

struct uncommitted_walk {
    struct broker *broker;
    size_t rows, rows_max;
    void (*visit)(void *arg, struct slice group, struct slice topic, int32_t partition);
    void *arg;
};

static void visit_uncommitted(void *arg, const struct group_offset_fact *o)
{
    struct uncommitted_walk *w = arg;
    w->rows++;
    w->visit(w->arg, o->group, o->topic, o->partition);
}

static bool walk_uncommitted(void *arg, const struct group_fact *g)
{
    struct uncommitted_walk *w = arg;
    const struct group_shard *shard;
    if (g->members_n > 0 && !group_fact_is_share(g) && !broker_group(w->broker, g->id, &shard)) {
        w->rows += g->offsets_n;
        group_each_uncommitted(shard, g->id, visit_uncommitted, w);
    }
    return w->rows <= w->rows_max;
}

bool broker_each_uncommitted(struct broker *b, size_t rows_max,
                             void (*visit)(void *arg, struct slice group, struct slice topic,
                                           int32_t partition),
                             void *arg)
{
    struct uncommitted_walk w = {.broker = b, .rows_max = rows_max, .visit = visit, .arg = arg};
    broker_groups_in_order(b, SLICE_LIT(""), true, walk_uncommitted, &w);
    return w.rows <= rows_max;
}

struct unassigned_walk {
    struct broker *broker;
    const struct group_shard *shard;
    struct map topics; /* that have been visited */
    void (*visit)(void *arg, const struct group_offset_fact *o);
    void *arg;
};

static void visit_topic_of(void *arg, const struct group_offset_fact *committed)
{
    struct unassigned_walk *w = arg;
    const struct topic_row *t = topic_by_name(w->broker, committed->topic);
    if (!t || map_put(&w->topics, committed->topic, w))
        return;
    for (int32_t i = 0; i < t->view->partitions_n; i++) {
        struct group_offset_fact found;
        if (!group_offset_find(w->shard, committed->group, committed->topic, i, &found))
            w->visit(w->arg, &(struct group_offset_fact){.group = committed->group,
                                                         .topic = committed->topic,
                                                         .partition = i,
                                                         .offset = -1,
                                                         .leader_epoch = -1});
    }
}

void broker_group_unassigned(struct broker *b, const struct group_fact *g,
                             void (*visit)(void *arg, const struct group_offset_fact *o), void *arg)
{
    struct unassigned_walk w = {.broker = b, .visit = visit, .arg = arg};
    if (g->members_n > 0 || !slice_eq_str(g->protocol_type, "consumer") ||
        broker_group(b, g->id, &w.shard) != 0)
        return;
    map_init(&w.topics, 0);
    group_each_offset(w.shard, g->id, visit_topic_of, &w);
    map_free(&w.topics);
}

bool broker_lag_place(const struct broker *b, struct slice topic, int32_t partition,
                      uint8_t topic_id[16], int32_t *leader)
{
    const struct topic_row *t = topic_by_name(b, topic);
    if (!t || partition < 0 || partition >= t->view->partitions_n)
        return false;
    memcpy(topic_id, t->id.bytes, sizeof t->id.bytes);
    *leader = t->view->partition[partition].leader;
    return true;
}

/* A record with an old timestamp has been waiting for its consumer only since its arrival, and a
 * retry since it became due. */
static int64_t waiting_since_ms(struct broker *b, struct partition *p, int64_t offset)
{
    int64_t time_ms;
    if (plog_time_at(b->store, p->log, offset, &time_ms, NULL))
        return -1;
    return plog_retention_time(p->log, offset, time_ms) + retry_wait_ms(b, p);
}

static bool find_tiered_since(struct broker *b, struct partition *p, int64_t offset,
                              int64_t *time_ms)
{
    if (partition_time_at(b, p, offset, time_ms) != TIER_FOUND)
        return false;
    *time_ms = plog_retention_time(p->log, offset, *time_ms);
    return true;
}

/* Without a committed offset no result is remembered, so only such partitions are searched. */
static bool may_have_no_record(struct broker *b, const struct partition *p)
{
    return p->outcomes || quarantine_exists(b, p->topic);
}

bool broker_lag_look(struct broker *b, const uint8_t topic_id[16], int32_t partition,
                     int64_t offset, int64_t time_of, bool may_look, struct broker_lag *out)
{
    const struct topic_row *t = topic_by_id(b, topic_id);
    struct partition *p =
        t && partition >= 0 && partition < t->partitions_n ? t->partition[partition] : NULL;
    *out = (struct broker_lag){.time_ms = -1};
    /* A new leader does not know at first how far its predecessor was (KIP-207). */
    if (!p || !p->lead || p->high_watermark < replica_leader_epoch_start(p->lead))
        return false;
    out->known = true;
    out->start = partition_start(p);
    out->end = ladder_bound(b, p, false, p->high_watermark);
    if (offset > out->end && offset <= p->high_watermark) /* a reset has skipped waiting retries */
        out->end = offset;
    out->first = offset > out->start ? offset : out->start;
    if (unread_is_known_empty(p, out->first, out->end))
        out->end = out->first;
    bool is_remembered = out->first == time_of && !unread_may_be_erased(p, out->first, out->end);
    if (out->first >= out->end || is_remembered || !may_look ||
        (offset < 0 && !may_have_no_record(b, p)))
        return false;
    bool is_tiered = tier_serves(p, out->first);
    if (is_tiered && offset < 0)
        return true;
    struct unread unread = is_tiered ? unread_first_tiered(b, p, out->first, out->end)
                                     : unread_first(b, p, out->first, out->end);
    if (unread.offset >= out->end)
        out->end = out->first;
    else if (tier_serves(p, unread.offset))
        unread.settled &= find_tiered_since(b, p, unread.offset, &out->time_ms);
    else if (offset >= 0)
        out->time_ms = waiting_since_ms(b, p, unread.offset);
    if (!unread.settled)
        out->first = -1;
    return true;
}

bool broker_group_has_webhook(const struct broker *b, struct slice group_id, struct slice topic)
{
    return view_group_webhook(b->view, group_id, topic) != NULL;
}

int64_t broker_retention_ms(const struct broker *b, struct slice topic)
{
    const struct topic_row *t = topic_by_name(b, topic);
    const struct contract *k = t ? t->view->contract : NULL;
    return k && k->retention.cleanup != CLEANUP_COMPACT ? k->retention.time_ms : 0;
}
