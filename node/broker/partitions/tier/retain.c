#include "broker/partitions/once/once_memory.h"
#include "broker/partitions/start.h"
#include "broker/partitions/tier/damage.h"
#include "broker/partitions/tier/steps.h"
#include "broker/partitions/transactions/stable.h"
#include "broker/partitions/unfinished.h"

#include "base/minmax.h"
#include "catalogue/restore/view_hold.h"
#include "policy/contract.h"

/* While an unfinished record is only in the tier, or has expired, all records wait with it. */
static int64_t time_to_keep(const struct broker *b, const struct partition *p)
{
    int64_t keep_ms = once_memory_retention_ms(p->topic->view), first = unfinished_first(b, p);
    if (first == INT64_MAX || first >= plog_retention_within(p->log, keep_ms, -1, b->now_ms))
        return keep_ms;
    return max_i64(keep_ms, unfinished_retention_ms(b, p->topic->view));
}

void tier_retain(struct broker *b, struct tier_leader *l)
{
    struct partition *p = l->partition;
    const struct view_topic *t = p->topic->view;
    bool originates = site_originates(&b->view->site);
    bool keeps_all = !originates || view_suspends_retention(b->view, t);
    int64_t keep_ms = keeps_all ? -1 : time_to_keep(b, p);
    int64_t keep_bytes = keeps_all ? -1 : t->retention_bytes;
    int64_t base = tier_upload_base(l), local = plog_start_wanted(p->log);
    bool by_age = keep_ms >= 0 && !b->group_time.doubted;
    int64_t aged = plog_retention_within(p->log, keep_ms, -1, b->now_ms);
    int64_t excess = plog_retention_within(p->log, -1, keep_bytes, b->now_ms);
    plog_place_find(b->store, p->log, base, &l->end_place);
    int64_t untiered = (int64_t)plog_least_bytes_from(p->log, &l->end_place);
    /* What is still local expires no sooner than it would without the tier. */
    l->retention = (struct tier_retention){
        .expired_ms = by_age ? b->time_ms - keep_ms : INT64_MIN,
        .expirable = aged,
        .keep_bytes = keep_bytes < 0 ? -1 : max_i64(keep_bytes - untiered, 0)};
    bool has_aged = l->row.root.size_bytes == 0 || l->row.newest_ms < l->retention.expired_ms;
    int64_t offset = has_aged && (aged > local || aged == base) ? aged : 0;
    offset = max_i64(offset, excess > local && excess >= base ? excess : 0);
    offset = max_i64(min_i64(offset, partition_stable_offset(p)), start_cut(p));
    if (originates && !l->is_detached && offset > partition_start(p))
        l->start_wish = max_i64(l->start_wish, offset);
}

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

/* Any topic may have idempotency keys, and a leader loads them only when a request brings one. It
 * therefore looks for those of earlier leaders before it removes records of their window. */
static int64_t keys_start(struct broker *b, struct tier_leader *l, int64_t offset)
{
    struct partition *p = l->partition;
    if (l->inherited_end > 0) {
        int64_t first = once_memory_keys_start(b, p);
        if (first >= offset ||
            (first < l->inherited_end && !once_memory_loads_keys(b, p, l->inherited_end)))
            return first;
        l->inherited_end = 0;
    }
    if (!p->keys || txn_once_count(p->keys->ids) == 0)
        return INT64_MAX;
    return window_first(b, p, once_memory_keys_start(b, p), p->keys->window_ms);
}

/* IDs and signatures are reloaded from the local log, so their windows stay there. */
static int64_t windows_start(struct broker *b, struct tier_leader *l, int64_t offset)
{
    struct partition *p = l->partition;
    int64_t first = keys_start(b, l, offset), signed_from;
    if (p->once)
        first = min_i64(
            first, window_first(b, p, once_memory_window_start(b, p->once), p->once->window_ms));
    if (p->signed_until_ms <= b->early_ms)
        return first;
    if (plog_find_batch_time(b->store, p->log, b->early_ms - 2 * p->replay_window_ms, &signed_from,
                             NULL))
        return 0;
    return signed_from >= 0
               ? min_i64(first, window_first(b, p, signed_from, 2 * p->replay_window_ms))
               : first;
}

/* The log keeps records for some minutes whatever their timestamps, because it may have their only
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

/* A record counts as no younger than its append, so no producer's clock keeps it on the disk. */
void tier_retain_locally(struct broker *b, struct tier_leader *l)
{
    struct partition *p = l->partition;
    const struct view_topic *t = p->topic->view;
    int64_t local_ms = t->tiering.local_ms >= 0 ? t->tiering.local_ms : once_memory_retention_ms(t);
    int64_t offset = plog_retention_look(b->store, p->log, b->now_ms), expired = 0;
    offset = max_i64(offset, t->tiering.on ? l->space_end : min_i64(l->space_end, l->row.end));
    if (t->tiering.on && local_ms >= 0) {
        offset = max_i64(offset, appended_before(p, b->early_ms - local_ms));
        expired = expired_end(b, l, local_ms);
    }
    int64_t most = min_i64(max_i64(offset, expired), partition_stable_offset(p));
    most = most > p->start_wish ? min_i64(most, windows_start(b, l, most)) : 0;
    l->wanted_end = offset > p->start_wish ? min_i64(offset, most) : 0;
    l->expired_end = min_i64(expired, most);
}

/* The end of the tiered records that no replica has intact on its disk. */
static int64_t lost_end(struct broker *b, const struct tier_leader *l)
{
    struct partition *p = l->partition;
    int64_t end = 0;
    for (const struct plog_damage *d = plog_has_damage(p->log) ? plog_damage_from(p->log, 0) : NULL;
         d && d->first < l->row.end; d = plog_damage_from(p->log, d->next))
        end = d->marks.state == DAMAGE_LOST ? min_i64(d->next, l->row.end) : end;
    return end > p->start_wish && end <= windows_start(b, p->tier, end) ? end : 0;
}

/* Local records may be the last copy of those that are damaged in the tier. */
static int64_t trim_limit(const struct tier_leader *l)
{
    const struct tier_damage *d = tier_damage_from(l, l->partition->start_wish);
    return d ? d->first : l->row.end;
}

void tier_trim(struct broker *b, struct tier_leader *l)
{
    struct partition *p = l->partition;
    int64_t wanted =
        max_i64(max_i64(l->wanted_end, l->expired_end), max_i64(l->drop_end, lost_end(b, l)));
    wanted = min_i64(wanted, trim_limit(l));
    int64_t offset = min_i64(wanted, tier_read_back(b, l, wanted));
    start_wish(b, p, min_i64(max_i64(offset, l->row.start), p->high_watermark));
}
