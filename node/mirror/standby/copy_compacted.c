/* Compaction makes the records of transactions ordinary ones, which a failover cannot leave out,
 * and a copy that has missed tombstones is emptied. Before either takes effect here, the checkpoint
 * is marked as not exact. That also discards the supervisor's samples, so the checkpoint becomes
 * exact again only after a barrier that covers the compacted records. */
#include "mirror/copy/copy.h"

#include "base/minmax.h"
#include "catalogue/standby/checkpoint.h"

/* As cleaner_has_missed, which decides. */
bool copy_may_have_missed(const struct copy_partition *p, int64_t purged_offset)
{
    int64_t own = p->exact.purged_offset;
    return purged_offset != own && max_i64(purged_offset, own) > p->next;
}

/* A batch that is still transactional and follows its predecessor has not been compacted. */
static bool may_be_compacted(const struct copy_partition *p,
                             const struct wire_fetch_response_partition *got)
{
    struct wire_batch batch;
    int64_t next = p->next;
    for (struct slice rest = got->records;
         next < got->compacted_end && wire_batch_parse(rest, &batch, NULL) == 0;
         rest = slice_from(rest, batch.bytes.n)) {
        if (batch.base_offset != next || !(batch.attributes & WIRE_BATCH_TRANSACTIONAL))
            return true;
        next = wire_batch_last_offset(&batch) + 1;
    }
    return false;
}

/* These records follow a gap, or are the first of a log that does not begin at 0. A rewrite of the
 * groups' log matters only if that has had transactions, as compacted_end shows. */
static bool may_be_rewritten(const struct copy_partition *p,
                             const struct wire_fetch_response_partition *got)
{
    return got->records.n > 0 && got->compacted_end > 0 &&
           (p->exact.gap_end > p->next || (p->next > 0 && p->exact.last_epoch < 0));
}

static bool needs_inexact_checkpoint(const struct copy_partition *p,
                                     const struct wire_fetch_response_partition *got)
{
    int64_t end = got->compacted_end;
    if (got->error_code || got->diverging_epoch.end_offset >= 0 || end < p->exact.marked_end ||
        end == INT64_MAX)
        return false;
    if (p->topic->view->internal)
        return may_be_rewritten(p, got);
    return copy_may_have_missed(p, got->purged_offset) || may_be_compacted(p, got);
}

/* After a failure, the next turn asks again. */
static void on_checkpoint_marked(void *copier)
{
    struct copier *c = copier;
    bool is_marked = !c->rows_reply->problem;
    c->rows_reply = NULL;
    task_reset(&c->rows);
    for (struct copy_partition *p = TAILQ_FIRST(&c->partitions); p; p = TAILQ_NEXT(p, order)) {
        if (is_marked)
            p->exact.marked_end = max_i64(p->exact.marked_end, p->exact.marking_end);
        p->exact.marking_end = 0;
    }
    if (is_marked)
        copy_wake(c);
}

static void mark_checkpoint(struct copier *c)
{
    const struct site_checkpoint *old = view_checkpoint(c->run->view);
    struct checkpoint_change change = {
        .step = old->state == CHECKPOINT_HOLDING ? CHECKPOINT_ADVANCE : CHECKPOINT_AWAIT,
        .version = old->version,
        .to = {.producer = old->producer, .producers_n = old->producers_n}};
    struct request *r = run_request_of_kind(c->run, REQUEST_SITE_CHECKPOINT);
    struct bytes packed = {0};
    checkpoint_change_pack(&change, &packed);
    r->site.version = c->run->view->site.version;
    r->site.data = arena_copy(&r->arena, bytes_slice(&packed));
    bytes_free(&packed);
    c->rows_reply = task_ask_catalogue(&c->rows, r);
    task_then(&c->rows, on_checkpoint_marked);
}

bool copy_awaits_inexact_checkpoint(struct copy_lane *l)
{
    const struct wire_fetch_response *r = l->reply->response;
    struct copier *c = l->copier;
    bool waits = false;
    for (int32_t i = 0; i < r->responses_n; i++) {
        const struct copy_topic *t = copy_find_topic(l, &r->responses[i]);
        for (int32_t k = 0; k < r->responses[i].partitions_n; k++) {
            const struct wire_fetch_response_partition *got = &r->responses[i].partitions[k];
            struct copy_partition *p = copy_find(t, got->partition_index);
            if (!p || p->asked_by != l || !needs_inexact_checkpoint(p, got))
                continue;
            waits = true;
            if (!c->rows_reply)
                p->exact.marking_end = got->compacted_end + 1;
        }
    }
    if (waits && !c->rows_reply)
        mark_checkpoint(c);
    return waits;
}
