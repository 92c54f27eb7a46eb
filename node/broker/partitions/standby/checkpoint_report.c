#include "broker/partitions/standby/checkpoint_report.h"
#include "broker/partitions/standby/checkpoint_hold.h"
#include "broker/partitions/standby/checkpoint_tail.h"
#include "broker/partitions/standby/standby.h"
#include "broker/partitions/tier/space.h"

struct node_survey {
    struct broker *broker;
    const struct site_checkpoint *checkpoint;
    struct checkpoint_report report;
    struct bytes partitions, producers;
    struct tail_items items;
    int64_t budget_bytes;
    struct checkpoint_place at; /* of the partition that is being visited */
};

static uint64_t place_hash(struct checkpoint_place at)
{
    return hash_bytes(slice_of(at.topic.bytes, sizeof at.topic.bytes), (uint64_t)at.partition);
}

static size_t merge_surveyed_producers(struct node_survey *s)
{
    size_t n = checkpoint_merge_producers((void *)s->producers.p,
                                          s->producers.n / sizeof(struct checkpoint_producer));
    s->items.is_inexact |= n > CHECKPOINT_PRODUCERS_MAX;
    n = min_u64(n, CHECKPOINT_PRODUCERS_MAX);
    s->producers.n = n * sizeof(struct checkpoint_producer);
    return n;
}

static void survey_producer(void *arg, int64_t producer_id, int64_t number)
{
    struct node_survey *s = arg;
    struct checkpoint_producer producer = {.id = producer_id, .whole = number + 1};
    if (s->producers.n >= CHECKPOINT_ITEMS_MAX * sizeof producer)
        (void)merge_surveyed_producers(s);
    bytes_add(&s->producers, &producer, sizeof producer);
}

static void survey_add_partition(struct node_survey *s, const struct partition *p)
{
    int64_t end = plog_end_offset(p->log);
    int64_t open = p->outcomes ? txn_outcomes_first_unended(p->outcomes) : end;
    struct checkpoint_partition row = {s->at, min_i64(open, end), end};
    bytes_add(&s->partitions, &row, sizeof row);
}

/* ---- For the next checkpoint ---- */

/* After a resync, a truncation can also leave the checkpoint beyond the end of the log. */
static bool has_moved_on(const struct broker *b, const struct partition *p)
{
    const struct partition_checkpoint *c = &p->checkpoint;
    int64_t end = plog_end_offset(p->log);
    return checkpoint_is_behind(p) || c->start > p->start_wish ||
           (c->end > end && standby_is_from_before_resync(b, p, end, standby_last_epoch(p)));
}

static void survey_progress(struct node_survey *s, const struct partition *p)
{
    if (!has_moved_on(s->broker, p))
        return;
    survey_add_partition(s, p);
    if (p->outcomes)
        txn_outcomes_each_ended(p->outcomes, p->checkpoint.end, survey_producer, s);
}

/* ---- For a failover ---- */

static void survey_open(void *arg, int64_t producer_id)
{
    struct node_survey *s = arg;
    tail_items_add(&s->items, &s->items.opens,
                   (struct checkpoint_item){.at = s->at, .producer_id = producer_id});
}

/* After a producer's first commit that is left out in any case, its later ones add nothing. */
static void survey_commits(struct node_survey *s, const struct checkpoint_tail *t)
{
    const struct site_checkpoint *c = s->checkpoint;
    struct map beyond;
    map_init(&beyond, 0);
    for (size_t i = 0; i < t->commits_n; i++) {
        const struct tail_commit *commit = &t->commit[i];
        const struct checkpoint_producer *producer =
            checkpoint_find_producer(c->producer, c->producers_n, commit->producer_id);
        struct slice id = slice_of(&commit->producer_id, sizeof commit->producer_id);
        if (commit->number < (producer ? producer->visible : 0) ||
            (!checkpoint_keeps(c, commit->producer_id, commit->number) && map_put(&beyond, id, s)))
            continue;
        tail_items_add(&s->items, &s->items.parts,
                       (struct checkpoint_item){s->at, commit->producer_id, commit->number,
                                                commit->first_offset, 0});
    }
    map_free(&beyond);
}

/* Returns false if its log has not been read yet. */
static bool survey_tail(struct node_survey *s, struct partition *p)
{
    /* The log is being copied again, and lacks parts of transactions that the others keep. */
    s->items.is_inexact |= !p->checkpoint.is_pending && p->checkpoint.end > plog_end_offset(p->log);
    bool may_be_abandoned =
        s->checkpoint->state == CHECKPOINT_AWAITED && s->broker->view->site.status.resynced_ms > 0;
    if (may_be_abandoned && (partition_start(p) > 0 || p->topic->view->internal))
        tail_items_add(&s->items, &s->items.endings,
                       (struct checkpoint_item){.at = s->at,
                                                .producer_id = CHECKPOINT_LOG_START,
                                                .offset = partition_start(p)});
    if (!p->outcomes && !p->topic->view->internal)
        return true;
    const struct checkpoint_tail *t = checkpoint_tail_read(s->broker, p, &s->budget_bytes);
    if (!t)
        return false;
    if (t->offsets)
        tail_offsets_report(s->broker, t->offsets, &s->items);
    s->report.has_unexplained_offsets |=
        t->offsets && !s->checkpoint->is_exact &&
        (plog_start_offset(p->log) > p->checkpoint.end || tail_offsets_has_unexplained(t->offsets));
    survey_commits(s, t);
    if (t->offsets ? p->outcomes || may_be_abandoned : t->commits_n > 0)
        survey_add_partition(s, p);
    if (!p->outcomes)
        return true;
    txn_outcomes_each_ended(p->outcomes, 0, survey_producer, s);
    txn_outcomes_each_open(p->outcomes, survey_open, s);
    return true;
}

/* ---- The report ---- */

static bool survey_needs_space(const struct broker *b, const struct partition *p)
{
    const struct view_topic *t = p->topic->view;
    return (t->tiering.on || t->compaction.on) && checkpoint_held_offset(p) < INT64_MAX &&
           tier_space_is_short(b);
}

static void survey_partition(struct node_survey *s, struct partition *p, bool is_for_failover)
{
    s->report.all_sum += place_hash(s->at);
    s->report.lacks_space |= p && survey_needs_space(s->broker, p);
    s->report.has_readers |=
        p && (p->checkpoint.has_readers || p->erase_pass) && checkpoint_held_offset(p) < INT64_MAX;
    if (!p || !p->lead)
        return;
    if (!is_for_failover)
        survey_progress(s, p);
    if (!is_for_failover || survey_tail(s, p))
        s->report.led_sum += place_hash(s->at);
    else
        s->report.is_reading = true;
}

static const struct checkpoint_item *items_in(const struct bytes *list, size_t *n)
{
    *n = list->n / sizeof(struct checkpoint_item);
    return (const void *)list->p;
}

void checkpoint_report_write(struct broker *b, bool is_for_failover, struct bytes *out)
{
    struct node_survey s = {
        .broker = b, .checkpoint = view_checkpoint(b->view), .budget_bytes = TAIL_STEP_BYTES};
    struct checkpoint_report *r = &s.report;
    for (struct map_iter it = {0}; map_next(&b->partitions.topics_by_id, &it);) {
        const struct topic_row *t = it.value;
        for (int32_t i = 0; !t->view->is_retained && i < t->partitions_n; i++) {
            s.at = (struct checkpoint_place){t->id, i};
            survey_partition(&s, t->partition[i], is_for_failover);
        }
    }
    r->version = s.checkpoint->version;
    r->partition = (const void *)s.partitions.p;
    r->partitions_n = s.partitions.n / sizeof *r->partition;
    r->producers_n = merge_surveyed_producers(&s);
    r->producer = (const void *)s.producers.p;
    r->part = items_in(&s.items.parts, &r->parts_n);
    r->read = items_in(&s.items.reads, &r->reads_n);
    r->open = items_in(&s.items.opens, &r->opens_n);
    r->ending = items_in(&s.items.endings, &r->endings_n);
    r->is_inexact = s.items.is_inexact;
    checkpoint_report_pack(r, out);
    bytes_free(&s.partitions);
    bytes_free(&s.producers);
    bytes_free(&s.items.parts);
    bytes_free(&s.items.reads);
    bytes_free(&s.items.opens);
    bytes_free(&s.items.endings);
}
