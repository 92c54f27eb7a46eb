/* Decides which records of a tiered partition are deleted, and which only leave the disks. Only the
 * leader decides. The partition has three offsets:
 *
 *   log start    l->row.start   The records below it are deleted, and clients cannot read them.
 *   tiered end   l->row.end     The committed manifest has the records from the log start to here.
 *   local start  p->start_wish  The replicas remove the records below it from their disks.
 *
 * DELETING RECORDS. Retention (tier_retain) drops the oldest object if its newest record is older
 * than the limit of time, or if the partition reaches the limit of size even without it.
 * DeleteRecords, an operator's cut, and retention that passes all objects request a log start in
 * l->start_wish instead. Either way, nothing is deleted until the catalogue has committed a row
 * with the higher log start (propose.c). Only a standby also lowers the tiered end (tiering_cut).
 * garbage.c says when the objects then leave the store.
 *
 * REMOVING LOCAL COPIES. tier_trim raises the local start, never beyond the high watermark. Records
 * below the committed log start go without further conditions, even if they were never uploaded.
 * Any other record goes only if all of this holds:
 *
 * 1. There is a reason: a local limit or a replica's need for space (tier_retain_locally), or
 *    damage to the local copy (tier_trim).
 * 2. It is neither in a window of deduplication (windows_start) nor at or above the last stable
 *    offset. An operator who skips local damage overrides the windows.
 * 3. It is below the tiered end (invariant 88). An upload that is stored but not committed does not
 *    count, because the next leader would delete it as an orphan.
 * 4. It is below the first damage that is known in the tier (trim_limit).
 * 5. The store is known to have it: this leader has read its object's footer when the record was
 *    about to go. tier_read_back has the conditions, and one exception for a disk that is filling.
 *
 * The followers raise their starts first (tiering_local_start_consent), and the leader raises its
 * own when all in-sync replicas have done so, if there are at least min.insync.replicas (start.c).
 * Each replica removes a segment's file once its start is durable and has reached the end of that
 * segment (log_plog_trim), and may deallocate the beginning of a file earlier (log/hole.c).
 * Segments do not correspond to objects, so all rules are in terms of offsets. */
#include "broker/partitions/once/once_memory.h"
#include "broker/partitions/start.h"
#include "broker/partitions/tier/damage.h"
#include "broker/partitions/tier/steps.h"
#include "broker/partitions/transactions/stable.h"
#include "broker/partitions/unfinished.h"

#include "base/minmax.h"
#include "catalogue/restore/view_hold.h"
#include "catalogue/retention.h"
#include "log/arrival.h"
#include "policy/contract.h"

/* ---- the log start ---- */

/* While an unfinished record is only in the tier, or has expired, all records wait with it. */
static int64_t time_to_keep(struct broker *b, struct partition *p)
{
    int64_t keep_ms = once_memory_retention_ms(p->topic->view), first = INT64_MAX;
    if (unfinished_are_kept(p->topic->view))
        first = unfinished_first(b, p, UNFINISHED_ANY);
    if (first == INT64_MAX || first >= plog_retention_within(p->log, keep_ms, -1, b->now_ms))
        return keep_ms;
    return max_i64(keep_ms, unfinished_retention_ms(b, p->topic->view));
}

/* The limit of time by which a manifest drops whole objects. What is still local expires no sooner
 * than it would without the tier, and nothing ages while the clock is in doubt. The log's arrival
 * times also cover the records that only the tier has. */
static struct tier_retention retention_by_time(const struct broker *b, const struct partition *p,
                                               int64_t keep_ms)
{
    struct tier_retention r = {.expired_ms = INT64_MIN, .keep_bytes = -1};
    r.expirable = min_i64(plog_retention_within(p->log, keep_ms, -1, b->now_ms),
                          plog_unexpired_offset(p->log, keep_ms, b->now_ms));
    if (keep_ms >= 0 && !b->group_time.doubted)
        r.expired_ms = b->time_ms - keep_ms;
    return r;
}

/* The log start that the retention limits demand without a reading of the manifest; 0: none.
 * `aged` and `excess` are the starts that the limits of time and size give for the local log. A
 * start deletes all that is below it, so they count only if the tiered records may go too. */
static int64_t start_by_local_log(const struct tier_leader *l, const struct tier_retention *r,
                                  int64_t excess)
{
    int64_t local = plog_start_wanted(l->partition->log), base = tier_upload_base(l);
    int64_t aged = r->expirable, offset = 0;

    /* By time, the newest tiered record must have expired. If no local segment has, `aged` is just
     * the local start, and is used only if the tier ends exactly there. */
    bool tier_has_expired = l->row.root.size_bytes == 0 || l->row.newest_ms < r->expired_ms;
    if (tier_has_expired && (aged > local || aged == base))
        offset = aged;

    /* By size, the records that are not tiered must fill the limit by themselves. Otherwise the
     * next manifest decides which objects stay. */
    if (excess > local && excess >= base)
        offset = max_i64(offset, excess);
    return offset;
}

/* The end of the oldest object if these limits drop it; otherwise 0. */
static int64_t start_by_oldest_object(const struct tier_leader *l, const struct tier_retention *r)
{
    return tier_retention_is_due(&l->row, r) ? l->row.oldest_end : 0;
}

/* A manifest drops no object that a queue needs. Such objects go one at a time, by a log start that
 * waits for the queues (unfinished.h). `offset` is the start that retention asks for so far, and
 * the result is the one that is permitted. */
static int64_t await_queues(struct broker *b, struct tier_leader *l, int64_t offset)
{
    struct partition *p = l->partition;
    struct unfinished_expiry expiry = {.start = max_i64(partition_start(p), l->start_wish),
                                       .end = offset};
    int64_t oldest_end = start_by_oldest_object(l, &l->retention);
    int64_t needed_from = unfinished_first(b, p, UNFINISHED_NEEDED);
    l->retention.has_needed = needed_from != INT64_MAX;
    l->retention.needed_from = needed_from;
    if (oldest_end > needed_from)
        expiry.end = max_i64(expiry.end, oldest_end);

    /* An outdated row says nothing about the age of the records that the store really has. */
    if (l->is_detached)
        expiry.end = 0;
    int64_t limit_ms = expiry.end > expiry.start ? unfinished_limit_ms(b, p->topic->view) : -1;
    if (limit_ms >= 0) {
        struct tier_retention limit = retention_by_time(b, p, limit_ms);
        expiry.overdue =
            max_i64(start_by_local_log(l, &limit, 0), start_by_oldest_object(l, &limit));
    }
    return unfinished_expire(b, p, expiry);
}

void tier_retain(struct broker *b, struct tier_leader *l)
{
    struct partition *p = l->partition;
    const struct view_topic *t = p->topic->view;
    ASSERT(p->tier == l);

    /* A standby takes its log start from the primary. A link or a restore's hold can suspend
     * retention. */
    bool originates = site_originates(&b->view->site);
    int64_t keep_ms = -1, keep_bytes = -1;
    plog_defer_expiry(p->log, view_defers_expiry(b->view, t, t->retention_ms, b->time_ms));
    if (originates && !view_suspends_retention(b->view, t)) {
        keep_ms = time_to_keep(b, p);
        keep_bytes = t->retention_bytes;
    }

    int64_t excess = plog_retention_within(p->log, -1, keep_bytes, b->now_ms);
    plog_place_find(b->store, p->log, tier_upload_base(l), &l->end_place);
    int64_t untiered_bytes = (int64_t)plog_least_bytes_from(p->log, &l->end_place);

    /* The limits by which the next manifest drops whole objects, oldest first. The size limit is
     * for the whole partition, so untiered records count against it. */
    l->retention = retention_by_time(b, p, keep_ms);
    if (keep_bytes >= 0)
        l->retention.keep_bytes = max_i64(keep_bytes - untiered_bytes, 0);

    /* Retention leaves an open transaction whole, but an operator's cut does not wait for one. */
    int64_t offset =
        min_i64(start_by_local_log(l, &l->retention, excess), partition_stable_offset(p));
    offset = max_i64(await_queues(b, l, offset), start_cut(p));

    if (originates && !l->is_detached && offset > partition_start(p))
        l->start_wish = max_i64(l->start_wish, offset);
}

/* ---- which local copies should go ---- */

/* The end of the first segments whose last append was before that time. */
static int64_t appended_before(const struct partition *p, int64_t time_ms)
{
    struct plog_span span;
    int64_t end = 0;
    for (uint32_t i = 0; plog_span_at(p->log, i, &span); i++) {
        if (span.size_bytes > 0 && (span.appended_ms <= 0 || span.appended_ms >= time_ms))
            break;
        end = span.end;
    }
    return end;
}

/* A window is found by timestamps, and one in the future would hold it open. Its records cannot
 * have been appended long before it began. The margin is for the clocks of other nodes. */
static int64_t window_first(const struct broker *b, const struct partition *p,
                            int64_t by_timestamps, int64_t window_ms)
{
    int64_t margin_ms = 2 * (int64_t)CONTRACT_ONCE_SLACK_MS;
    return max_i64(by_timestamps, appended_before(p, b->early_ms - window_ms - margin_ms));
}

/* The first offset that has to stay for its idempotency key, if the records below `offset` are to
 * go; INT64_MAX: none has. Any topic may have such keys, and a leader loads them only when a
 * request brings one. It therefore loads those of earlier leaders before it removes records of
 * their window. */
static int64_t keys_start(struct broker *b, struct tier_leader *l, int64_t offset)
{
    struct partition *p = l->partition;
    if (l->inherited_end > 0) {
        int64_t first = once_memory_keys_start(b, p);
        if (first >= offset)
            return first; /* the window is not affected, so nothing has to be loaded yet */
        if (first < l->inherited_end && !once_memory_loads_keys(b, p, l->inherited_end))
            return first; /* the whole window stays until it is known whether it has keys */
        l->inherited_end = 0;
    }
    if (!p->keys || txn_once_count(p->keys->ids) == 0)
        return INT64_MAX;
    return window_first(b, p, once_memory_keys_start(b, p), p->keys->window_ms);
}

/* The first offset in any window of deduplication; INT64_MAX: there is none. Idempotency keys and
 * signatures are reloaded only from the local log, so without these records a new leader would
 * accept duplicates and replays. IDs can be read from the tier, but a restart should not need it.
 */
static int64_t windows_start(struct broker *b, struct tier_leader *l, int64_t offset)
{
    struct partition *p = l->partition;
    int64_t first = keys_start(b, l, offset);
    if (p->once && view_allows(b->view, FEATURE_IDS_ON_DISK)) {
        first = min_i64(first, once_memory_unsaved_from(p, offset));
    } else if (p->once) {
        int64_t ids_from = once_memory_window_start(b, p->once);
        first = min_i64(first, window_first(b, p, ids_from, p->once->window_ms));
    }
    if (p->signed_until_ms <= b->early_ms)
        return first;
    int64_t window_ms = 2 * p->replay_window_ms, signed_from;
    if (plog_find_batch_time(b->store, p->log, b->early_ms - window_ms, &signed_from, NULL))
        return 0; /* the window is unknown, so everything stays */
    if (signed_from >= 0)
        first = min_i64(first, window_first(b, p, signed_from, window_ms));
    return first;
}

/* The end of the segments whose timestamps are older than local_ms, as far as uploads have begun.
 * The log keeps records for some minutes whatever their timestamps, because it may have their only
 * copy. That is needless for tiered ones, unless they would then expire from the tier too. */
static int64_t expired_end(const struct broker *b, const struct tier_leader *l, int64_t local_ms)
{
    const struct tier_upload *last = TAILQ_LAST(&l->uploads, tier_uploads);
    struct plog_span span;
    int64_t end = 0;
    for (uint32_t i = 0; plog_span_at(l->partition->log, i, &span); i++) {
        if (span.end <= l->partition->start_wish)
            continue;
        if (span.newest_ms < 0 || span.newest_ms >= b->early_ms - local_ms ||
            span.newest_ms < l->retention.expired_ms)
            break;
        end = span.end;
    }
    return min_i64(end, last ? last->entry.end : l->row.end);
}

/* Rules 1 and 2. The results may be above the tiered end, which makes an upload or a commit due. */
void tier_retain_locally(struct broker *b, struct tier_leader *l)
{
    struct partition *p = l->partition;
    const struct view_topic *t = p->topic->view;
    ASSERT(p->tier == l);

    /* The log's own limits are the lower of the local and the total ones (topics.c). */
    int64_t wanted = plog_retention_look(b->store, p->log, b->now_ms), expired = 0;
    if (t->tiering.on) {
        int64_t local_ms = t->tiering.local_ms;
        if (local_ms < 0)
            local_ms = once_memory_retention_ms(t);
        wanted = max_i64(wanted, l->space_end);
        /* A record counts as no younger than its append, so no producer's clock keeps it here. */
        if (local_ms >= 0) {
            wanted = max_i64(wanted, appended_before(p, b->early_ms - local_ms));
            expired = expired_end(b, l, local_ms);
        }
    } else {
        /* Nothing more is uploaded, so only what is already tiered can make space. */
        wanted = max_i64(wanted, min_i64(l->space_end, l->row.end));
    }

    /* Finding the windows may read from the disk, so it is done only if something would go. */
    int64_t most = min_i64(max_i64(wanted, expired), partition_stable_offset(p));
    if (most > p->start_wish)
        most = min_i64(most, windows_start(b, l, most));
    else
        most = 0;
    l->wanted_end = wanted > p->start_wish ? min_i64(wanted, most) : 0;
    l->expired_end = min_i64(expired, most);
}

/* ---- which of them may go ---- */

/* The end of the last tiered records that no replica has intact on its disk; 0: there are none, or
 * they have to stay. Once the local start has passed them, they are read from the store. */
static int64_t lost_end(struct broker *b, struct tier_leader *l)
{
    struct partition *p = l->partition;
    int64_t end = 0;
    if (plog_has_damage(p->log)) {
        const struct plog_damage *d = plog_damage_from(p->log, 0);
        for (; d && d->first < l->row.end; d = plog_damage_from(p->log, d->next))
            if (d->marks.state == DAMAGE_LOST)
                end = min_i64(d->next, l->row.end);
    }
    if (end <= p->start_wish || end > windows_start(b, l, end))
        return 0;
    return end;
}

/* Rules 3 and 4. Local records may be the last copy of those that are damaged in the tier, and a
 * rebuild uploads them again (reindex_local.c). */
static int64_t trim_limit(const struct tier_leader *l)
{
    const struct tier_damage *d = tier_damage_from(l, l->partition->start_wish);
    return d ? d->first : l->row.end;
}

void tier_trim(struct broker *b, struct tier_leader *l)
{
    struct partition *p = l->partition;
    ASSERT(p->tier == l && p->lead);
    int64_t by_limits = max_i64(l->wanted_end, l->expired_end);
    int64_t by_damage = max_i64(l->drop_end, lost_end(b, l));
    int64_t wanted = min_i64(max_i64(by_limits, by_damage), trim_limit(l));
    int64_t offset = min_i64(wanted, tier_read_back(b, l, wanted));

    /* Deleted records need no copy in the store, so they go even while it is down. */
    offset = max_i64(offset, l->row.start);
    start_wish(b, p, min_i64(offset, p->high_watermark));
}
