#include "broker/partitions/standby/standby.h"
#include "broker/partitions/tier/build.h"
#include "broker/partitions/tier/call.h"
#include "broker/partitions/tier/steps.h"
#include "broker/partitions/transactions/stable.h"

#include "base/log.h"
#include "base/minmax.h"
#include "log/limits.h"
#include "log/repair.h"

int64_t tier_upload_base(const struct tier_leader *l)
{
    return l->row.version ? l->row.end : l->partition->start_wish;
}

static int64_t next_offset(const struct tier_leader *l)
{
    const struct tier_upload *last = TAILQ_LAST(&l->uploads, tier_uploads);
    return last ? last->entry.end : tier_upload_base(l);
}

static void upload_free(struct broker *b, struct tier_upload *u)
{
    struct tiering *all = b->partitions.tiering;
    if (u->build)
        u->build->upload = NULL; /* it keeps its place until it returns */
    else if (!u->is_stored)
        all->uploading_n--;
    all->is_due = true;
    tier_call_cancel(b, &u->put);
    TAILQ_REMOVE(&u->leader->uploads, u, link);
    u->leader->uploads_n--;
    mem_free(u);
}

static void cancel_from(struct broker *b, struct tier_upload *first)
{
    for (struct tier_upload *u = first, *next; u; u = next) {
        next = TAILQ_NEXT(u, link);
        upload_free(b, u);
    }
}

static void dequeue(struct tiering *all, struct tier_leader *l)
{
    if (l->awaits_upload)
        TAILQ_REMOVE(&all->uploaders, l, upload_link);
    l->awaits_upload = false;
}

void tier_uploads_cancel(struct broker *b, struct tier_leader *l)
{
    cancel_from(b, TAILQ_FIRST(&l->uploads));
    dequeue(b->partitions.tiering, l);
}

void tier_uploads_cancel_erased(struct broker *b, struct tier_leader *l,
                                const struct partition_erasures *erasures)
{
    struct tier_upload *u = TAILQ_FIRST(&l->uploads);
    while (u && !tier_has_erased(erasures, &u->entry, (int64_t)u->entry.version))
        u = TAILQ_NEXT(u, link);
    cancel_from(b, u);
}

void tier_uploads_settle(struct broker *b, struct tier_leader *l)
{
    struct tier_upload *u = TAILQ_FIRST(&l->uploads);
    while (u && u->entry.end <= tier_upload_base(l)) {
        struct tier_upload *next = TAILQ_NEXT(u, link);
        upload_free(b, u);
        u = next;
    }
    if (u && u->entry.first != tier_upload_base(l))
        cancel_from(b, u);
}

/* ---- one upload ---- */

static void stored(struct broker *b, struct tier_call *call, struct tier_op *op)
{
    struct tier_upload *u = OWNER_OF(call, struct tier_upload, put);
    (void)op;
    u->is_stored = true;
    b->partitions.tiering->uploading_n--;
    tier_wake(b, u->leader);
}

static void build_failed(struct broker *b, struct tier_upload *u, const struct tier_build *job)
{
    struct partition *p = u->leader->partition;
    /* An erasure replaces segments, possibly while they are being read. */
    bool may_be_replaced = job->err.code != ERR_CORRUPT && view_erased(p->topic->view, p->index);
    if (job->failed_offset >= plog_start_wanted(p->log) && !may_be_replaced) {
        log_event(LOG_ERROR, "tier", "damaged records are not uploaded",
                  LOG_S("topic", p->topic->name), LOG_I("partition", p->index),
                  LOG_I("offset", job->failed_offset), LOG_T("why", job->err.msg));
        plog_suspect(p->log, job->failed_offset, job->failed_offset + 1);
    }
    u->leader->upload_again_ms = b->now_ms + TIER_TICK_MS;
    cancel_from(b, u);
}

static void built(struct broker *b, struct work *work)
{
    struct tier_build *job = (struct tier_build *)work;
    struct tier_upload *u = job->upload;
    if (u)
        u->build = NULL;
    if (!u) {
        b->partitions.tiering->uploading_n--;
        b->partitions.tiering->is_due = true;
    } else if (!job->body) {
        build_failed(b, u, job);
    } else {
        ASSERT(job->entry.first == u->entry.first && job->entry.end == u->entry.end);
        u->entry = job->entry;
        u->last_crc = job->last_crc;
        tier_call_begin(b, &u->put, tier_put_file(u->leader->prefix, &u->entry, false, job->body));
    }
    tier_build_free(work);
}

/* Objects are small enough for retention and the local limits to be as exact as with segments. */
static uint64_t object_bytes(const struct tiering *all, const struct view_topic *t)
{
    int64_t most = all->config.object_bytes;
    if (t->retention_bytes >= 0)
        most = min_i64(most, t->retention_bytes / LOG_RETENTION_PARTS);
    if (t->tiering.local_bytes >= 0)
        most = min_i64(most, t->tiering.local_bytes / 2);
    return (uint64_t)max_i64(most, all->config.piece_bytes);
}

static int64_t longest_wait_ms(const struct tiering *all, const struct view_topic *t)
{
    int64_t part = max_i64(t->retention_ms / LOG_RETENTION_PARTS, LOG_RETENTION_SPAN_MS);
    return min_i64(all->config.upload_after_ms, t->retention_ms < 0 ? INT64_MAX : part);
}

static void upload_begin(struct broker *b, struct tier_leader *l)
{
    struct tiering *all = b->partitions.tiering;
    struct partition *p = l->partition;
    struct tier_build *job = tier_build_new(b, p, next_offset(l), partition_stable_offset(p),
                                            object_bytes(all, p->topic->view));
    if (!job) {
        l->upload_again_ms = b->now_ms + TIER_TICK_MS;
        return;
    }
    struct tier_upload *u = job->upload = MEM_NEW(struct tier_upload);
    *u = (struct tier_upload){
        .leader = l,
        .build = job,
        .put.done = stored,
        .entry = {.first = job->first, .end = job->end, .version = job->version},
        .markers_end = txn_outcomes_markers_end(p->outcomes, job->end),
        .last_epoch = plog_epoch_at(p->log, job->end - 1)};
    TAILQ_INSERT_TAIL(&l->uploads, u, link);
    l->uploads_n++;
    all->uploading_n++;
    if (job->end >= l->waiting_end)
        l->waiting_since_ms = 0;
    job->work.done = built;
    broker_effect(b, EFFECT_WORK)->work = &job->work;
}

/* ---- scheduling ---- */

static bool is_due(struct broker *b, struct tier_leader *l)
{
    const struct tiering *all = b->partitions.tiering;
    struct partition *p = l->partition;
    const struct view_topic *t = p->topic->view;
    int64_t next = next_offset(l), stable = partition_stable_offset(p);
    /* Only stable records are uploaded. Those that a refill or a resync may yet replace wait,
     * unless a replica needs their space. */
    bool has_records = t->tiering.on && next < stable;
    bool is_held = has_records && l->space_end <= next &&
                   (tier_tail_is_provisional(p) || standby_holds_tier(b, p));
    if (!has_records || is_held) {
        l->waiting_since_ms = 0;
        return false;
    }
    if (!l->waiting_since_ms) {
        l->waiting_since_ms = b->now_ms;
        l->waiting_end = stable;
    }
    if (l->wanted_end > next || b->now_ms - l->waiting_since_ms >= longest_wait_ms(all, t))
        return true;
    plog_place_find(b->store, p->log, next, &l->next_place);
    if (plog_bytes_from(p->log, &l->next_place) < object_bytes(all, t))
        return false;
    struct plog_place end = {0}; /* most of those bytes may be in an open transaction */
    plog_place_find(b->store, p->log, stable, &end);
    return plog_bytes_from(p->log, &l->next_place) - plog_bytes_from(p->log, &end) >=
           object_bytes(all, t);
}

static bool may_begin(const struct broker *b, const struct tier_leader *l)
{
    const struct partition *p = l->partition;
    /* The object would have deleted records, and a version that says it is erased. */
    if (standby_lacks_erasure_start(b, p, view_erased(p->topic->view, p->index)))
        return false;
    if (!tier_is_usable(b) || l->is_detached || p->incomplete)
        return false;
    /* Only a partition that has a row is swept after tiering is turned off, so that comes first. */
    if (l->row.version == 0)
        return false;
    if (l->uploads_n >= TIER_STAGED_MAX || b->now_ms < l->upload_again_ms)
        return false;
    /* The next records must not be about to be deleted, and the log must still have them. */
    return next_offset(l) >= l->start_wish && next_offset(l) >= plog_start_wanted(p->log);
}

void tier_upload_look(struct broker *b, struct tier_leader *l)
{
    struct tiering *all = b->partitions.tiering;
    bool due = is_due(b, l);
    if (tier_upload_base(l) >= l->due_end || (!due && l->uploads_n == 0))
        l->due_ms = 0;
    if (due && !l->due_ms) {
        l->due_ms = b->now_ms;
        l->due_end = partition_stable_offset(l->partition);
    }
    if (!due || !may_begin(b, l)) {
        dequeue(all, l);
    } else if (!l->awaits_upload) {
        TAILQ_INSERT_TAIL(&all->uploaders, l, upload_link);
        l->awaits_upload = true;
    }
}

void tier_uploads_start(struct broker *b)
{
    struct tiering *all = b->partitions.tiering;
    while (all->uploading_n < TIER_UPLOADS_MAX && !TAILQ_EMPTY(&all->uploaders)) {
        struct tier_leader *l = TAILQ_FIRST(&all->uploaders);
        dequeue(all, l);
        if (may_begin(b, l) && is_due(b, l))
            upload_begin(b, l);
        tier_upload_look(b, l);
    }
}
