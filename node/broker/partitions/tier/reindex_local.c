/* A rebuild uploads the local records that no object has intact. */
#include "broker/partitions/standby/standby.h"
#include "broker/partitions/tier/build.h"
#include "broker/partitions/tier/cache.h"
#include "broker/partitions/tier/call.h"
#include "broker/partitions/tier/damage.h"
#include "broker/partitions/tier/reindex_state.h"

#include "base/log.h"
#include "base/minmax.h"
#include "log/repair.h"

enum { BUILD_FAILURES_MAX = 3 };

void reindex_cancel_upload(struct broker *b, struct tier_reindex *r)
{
    if (r->job)
        r->job->reindex = NULL; /* it keeps its place until it returns */
    else if (r->is_uploading)
        b->partitions.tiering->reindex_uploads_n--;
    tier_call_cancel(b, &r->put);
    r->job = NULL;
    r->is_uploading = false;
}

static void local_stored(struct broker *b, struct tier_call *call, struct tier_op *op)
{
    struct tier_reindex *r = OWNER_OF(call, struct tier_reindex, put);
    log_event(LOG_WARN, "tier", "a damaged or missing object was uploaded again",
              LOG_T("name", op->name));
    reindex_cancel_upload(b, r);
    tier_parts_append(&r->parts, (struct tier_part){.entry = r->upload, .is_new = true});
    r->offset = r->upload.end;
    r->differs = true;
    r->build_failures = 0;
    tier_wake(b, r->leader);
}

/* An erasure may have replaced the segment while it was being read, so the build is repeated. */
static void local_built(struct broker *b, struct work *work)
{
    struct tier_build *job = (struct tier_build *)work;
    struct tier_reindex *r = job->reindex;
    if (!r) { /* it was cancelled, and has kept its place until now */
        b->partitions.tiering->reindex_uploads_n--;
        tier_build_free(work);
        return;
    }
    ASSERT(r->job == job && r->is_uploading);
    r->job = NULL;
    if (!job->body) {
        struct plog *log = r->leader->partition->log;
        if (job->err.code == ERR_CORRUPT && job->failed_offset >= plog_start_wanted(log))
            plog_suspect(log, job->failed_offset, job->failed_offset + 1);
        reindex_cancel_upload(b, r);
        r->build_failures++;
        r->build_again_ms = b->now_ms + TIER_TICK_MS;
    } else {
        r->upload = job->entry;
        r->put.done = local_stored;
        tier_call_begin(b, &r->put, tier_put_file(r->leader->prefix, &r->upload, false, job->body));
    }
    tier_build_free(work);
}

/* Returns NULL if the log cannot provide the first offset. An object that is only damaged is cut
 * where the new one begins, so the new one has to reach its end. */
static struct tier_build *local_build(struct broker *b, struct tier_reindex *r,
                                      const struct tier_part *part, struct tier_gap range)
{
    uint64_t max_bytes =
        part->is_missing ? b->partitions.tiering->config.object_bytes : TIER_BLOCK_MAX_BYTES;
    if (r->build_failures >= BUILD_FAILURES_MAX)
        return NULL;
    struct tier_build *job =
        tier_build_new(b, r->leader->partition, range.first, range.end, max_bytes);
    if (!job || part->is_missing || job->end == range.end)
        return job;
    tier_build_free(&job->work);
    return NULL;
}

static bool may_build(const struct broker *b, const struct tier_reindex *r)
{
    const struct partition *p = r->leader->partition;
    if (b->partitions.tiering->reindex_uploads_n >= TIER_REINDEX_UPLOADS_MAX)
        return false;
    if (b->now_ms < r->build_again_ms)
        return false;
    /* Below the primary's log start nothing was searched, so the log may have erased records. */
    return !standby_lacks_erasure_start(b, p, view_erased(p->topic->view, p->index));
}

/* Returns true when the log has nothing more for this part. */
static bool part_upload(struct broker *b, struct tier_reindex *r, const struct tier_part *part)
{
    struct partition *p = r->leader->partition;
    while (!r->is_uploading) { /* each round raises the offset */
        int64_t local = max_i64(plog_start_wanted(p->log), r->leader->row.start);
        struct tier_gap range = {max_i64(r->offset, local), part->entry.end};
        if (!tier_gaps_exclude(part->is_missing ? bytes_slice(&r->gaps) : SLICE_NULL, &range))
            return true;
        r->leader->needs_reindex = true; /* so that the records stay on the disks */
        if (!may_build(b, r)) {
            tier_cache_await(b, p);
            return false;
        }
        r->job = local_build(b, r, part, range);
        if (!r->job) {
            /* The log may have the records after its damage. These can fill a missing part, but
             * would cut off the rest of a damaged object. */
            const struct plog_damage *d = plog_damage_from(p->log, range.first);
            r->offset = d && part->is_missing ? d->next : range.end;
            r->build_failures = 0;
            continue;
        }
        r->is_uploading = true;
        r->job->reindex = r;
        r->job->work.done = local_built;
        b->partitions.tiering->reindex_uploads_n++;
        broker_effect(b, EFFECT_WORK)->work = &r->job->work;
    }
    return false;
}

/* The first offset of the part that the store lacks and the log may have, or else its end. */
static int64_t first_wanted(const struct tier_reindex *r, const struct tier_part *part)
{
    const struct tier_entry *e = &part->entry;
    if (part->is_missing)
        return e->first;
    int64_t local = max_i64(e->first, plog_start_wanted(r->leader->partition->log));
    const struct tier_damage *d = tier_damage_from(r->leader, local);
    if (d && tier_name_eq(&d->object, e))
        return min_i64(d->first, e->end);
    return e->end;
}

bool reindex_upload_local(struct broker *b, struct tier_reindex *r)
{
    for (; r->next_part < r->covered.n; r->next_part++) {
        const struct tier_part *part = &r->covered.part[r->next_part];
        if (!r->has_part) {
            tier_parts_append(&r->parts, *part);
            r->offset = first_wanted(r, part);
            r->has_part = true;
        }
        if (!part_upload(b, r, part))
            return false;
        tier_parts_close(&r->parts, part->entry.end, part->entry.newest_ms);
        r->has_part = false;
    }
    tier_parts_free(&r->covered);
    return true;
}
