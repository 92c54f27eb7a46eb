#include "broker/partitions/tier/rescue.h"
#include "broker/partitions/tier/build.h"
#include "broker/partitions/tier/cache.h"
#include "broker/partitions/tier/call.h"
#include "broker/partitions/transactions/stable.h"

#include "base/log.h"
#include "base/minmax.h"

static struct tier_rescue *rescue_of(const struct broker *b, const struct partition *p)
{
    struct tier_rescue *r = TAILQ_FIRST(&b->partitions.tiering->rescues);
    while (r && memcmp(&r->partition, plog_id(p->log), sizeof r->partition) != 0)
        r = TAILQ_NEXT(r, link);
    return r;
}

bool tier_rescue_exists(const struct broker *b, const struct partition *p)
{
    return rescue_of(b, p) != NULL;
}

static void rescue_free(struct broker *b, struct tier_rescue *r)
{
    if (r->job)
        r->job->rescue = NULL;
    tier_call_cancel(b, &r->call);
    TAILQ_REMOVE(&b->partitions.tiering->rescues, r, link);
    mem_free(r);
}

void tier_rescue_end(struct broker *b, const struct partition *p)
{
    struct tier_rescue *r = rescue_of(b, p);
    if (r)
        rescue_free(b, r);
}

void tier_rescues_free(struct broker *b)
{
    for (struct tier_rescue *r = TAILQ_FIRST(&b->partitions.tiering->rescues), *next; r; r = next) {
        next = TAILQ_NEXT(r, link);
        rescue_free(b, r);
    }
}

/* A standby's records are at the primary too, and a borrowed log is a temporary copy. */
bool tier_rescue_request(struct broker *b, struct partition *p)
{
    struct partition_tier row = partition_tier_row(p);
    struct tier_rescue *r = rescue_of(b, p);
    int64_t first = max_i64(row.start, plog_start_wanted(p->log));
    int64_t end = min_i64(row.end, plog_end_offset(p->log));
    if (first >= end || b->config.borrowed || site_copies(&b->view->site))
        return true;
    if (r && r->leader_epoch == p->view->leader_epoch)
        return r->next >= r->end;
    tier_rescue_end(b, p);
    r = MEM_NEW(struct tier_rescue);
    *r = (struct tier_rescue){.partition = *plog_id(p->log),
                              .leader_epoch = p->view->leader_epoch,
                              .next = first,
                              .end = end};
    tier_prefix(b->view->cluster_id, &p->topic->id, p->index, r->prefix);
    TAILQ_INSERT_TAIL(&b->partitions.tiering->rescues, r, link);
    b->partitions.tiering->is_due = true;
    log_event(LOG_WARN, "tier", "the elected replica waits until the store has its records",
              LOG_S("topic", p->topic->name), LOG_I("partition", p->index), LOG_I("first", first),
              LOG_I("last", end - 1));
    return false;
}

/* ---- finding what is missing ---- */

static void rescue_confirmed(struct broker *b, struct tier_call *call, struct tier_op *op)
{
    struct tier_rescue *r = OWNER_OF(call, struct tier_rescue, call);
    (void)b;
    (void)op;
    r->next = r->call_end;
}

static void rescue_read_failed(struct broker *b, struct tier_call *call, const struct tier_op *op)
{
    struct tier_rescue *r = OWNER_OF(call, struct tier_rescue, call);
    if ((op->status != TIER_MISSING && op->status != TIER_DAMAGED) ||
        call->failures < TIER_DAMAGE_FAILURES)
        return;
    tier_call_cancel(b, call);
    r->missing_end = min_i64(r->call_end, r->end);
}

/* If the manifest cannot be read, the records are uploaded. A sweep deletes needless uploads. */
static void rescue_read(struct broker *b, struct tier_rescue *r, struct partition *p)
{
    struct partition_tier row = partition_tier_row(p);
    struct tier_query query = {
        .offset = r->next, .least_ms = INT64_MIN, .level = TIER_LEVEL_OBJECT};
    struct tier_place place;
    struct tier_asker a;
    tier_asker_init(&a, b, p);
    enum tier_result result = tier_find(&a.source, &row, query, &place);
    if (result == TIER_NONE) {
        r->next = r->end;
    } else if (result != TIER_FOUND) {
        if (result == TIER_FAILED || tier_cache_is_lost(b, p, r->next))
            r->missing_end = r->next + 1;
    } else if (place.is_gap) {
        r->next = place.entry.end;
    } else if (tier_entry_is_placeholder(&place.entry)) {
        r->missing_end = place.entry.end;
    } else {
        struct tier_op *op = tier_op_new(TIER_OP_GET, "");
        tier_name(r->prefix, &place.entry, false, op->name);
        op->position = place.entry.position;
        op->size_bytes = place.entry.block_bytes;
        memcpy(op->digest, place.entry.digest, sizeof op->digest);
        r->call = (struct tier_call){.done = rescue_confirmed, .failed = rescue_read_failed};
        r->call_end = place.entry.end;
        tier_call_begin(b, &r->call, op);
    }
}

/* ---- uploading it ---- */

/* From this offset on, a later leader may have replaced records, or aborted their transactions.
 * In a pair of sites, an object's name cannot have the epoch of its batches. */
static int64_t certain_end(const struct broker *b, const struct partition *p)
{
    struct partition_tier row = partition_tier_row(p);
    int64_t end = plog_end_offset(p->log);
    int32_t epoch = plog_epoch_at(p->log, end - 1);
    if (end >= row.end || epoch < 0 || epoch > row.root.leader_epoch || b->view->site.version != 0)
        return 0;
    return epoch == row.last_epoch && !p->outcomes && !p->incomplete ? end
                                                                     : partition_stable_offset(p);
}

/* An erasure may have replaced the segment, so only repeated failures show damage. */
static void rescue_build_failed(const struct broker *b, struct tier_rescue *r, int64_t resume)
{
    if (++r->failures < TIER_DAMAGE_FAILURES)
        r->again_ms = b->now_ms + TIER_TICK_MS;
    else
        r->next = resume;
}

static void rescue_built(struct broker *b, struct work *work)
{
    struct tier_build *job = (struct tier_build *)work;
    struct tier_rescue *r = job->rescue;
    if (r)
        r->job = NULL;
    if (r && job->body) {
        r->failures = 0;
        r->call = (struct tier_call){.done = rescue_confirmed};
        r->call_end = job->end;
        tier_call_begin(b, &r->call, tier_put_file(r->prefix, &job->entry, false, job->body));
    } else if (r && job->failed_offset > r->next && job->failed_offset < job->end) {
        r->intact_end = job->failed_offset;
    } else if (r) {
        rescue_build_failed(b, r, r->next + 1);
    }
    tier_build_free(work);
}

static void rescue_upload(struct broker *b, struct tier_rescue *r, struct partition *p)
{
    int64_t certain = certain_end(b, p);
    int64_t limit = r->next < certain ? certain : plog_end_offset(p->log);
    if (r->next >= certain && b->view->level < VIEW_LEVEL_SIXTH) {
        r->next = r->end; /* an older leader would keep such an object even after an erasure */
        return;
    }
    limit = r->next < r->intact_end ? min_i64(limit, r->intact_end) : limit;
    r->job = tier_build_new(b, p, r->next, limit, b->partitions.tiering->config.object_bytes);
    if (!r->job) {
        const struct plog_damage *d = plog_damage_from(p->log, r->next);
        rescue_build_failed(b, r, d && d->first <= r->next ? d->next : limit);
        return;
    }
    r->job->leader_epoch =
        r->next < certain ? plog_epoch_at(p->log, r->job->end - 1) : TIER_EPOCH_UNCERTAIN;
    r->job->rescue = r;
    r->job->work.done = rescue_built;
    broker_effect(b, EFFECT_WORK)->work = &r->job->work;
}

static void rescue_advance(struct broker *b, struct tier_rescue *r, struct partition *p)
{
    if (r->job || tier_call_is_pending(&r->call) || b->now_ms < r->again_ms || !tier_is_usable(b))
        return;
    if (r->next < r->end && r->next >= r->missing_end)
        rescue_read(b, r, p);
    if (r->next < min_i64(r->missing_end, r->end) && plog_written_offset(p->log) >= r->end)
        rescue_upload(b, r, p);
}

struct partition *tier_rescue_step(struct broker *b)
{
    struct tier_rescue *r = TAILQ_FIRST(&b->partitions.tiering->rescues), *next;
    for (int i = 0; r && i < TIER_RESCUES_MAX; i++, r = next) {
        struct partition *p = tier_partition_by_id(b, &r->partition);
        next = TAILQ_NEXT(r, link);
        if (!p) {
            rescue_free(b, r);
            continue;
        }
        rescue_advance(b, r, p);
        if (r->next >= r->end)
            return p;
    }
    return NULL;
}
