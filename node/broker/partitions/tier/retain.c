#include "broker/partitions/tier/retain.h"
#include "broker/partitions/once/once_memory.h"
#include "broker/partitions/start.h"
#include "broker/partitions/tier/damage.h"
#include "broker/partitions/tier/reupload.h"
#include "broker/partitions/tier/upload.h"
#include "broker/partitions/transactions/stable.h"

#include "base/minmax.h"

void tier_retain(struct broker *b, struct tier_leader *l)
{
    struct partition *p = l->partition;
    const struct view_topic *t = p->topic->view;
    bool originates = site_originates(&b->view->site);
    bool keeps_all = !originates || link_suspends_retention(t->link);
    int64_t keep_ms = keeps_all ? -1 : once_memory_retention_ms(t);
    int64_t keep_bytes = keeps_all ? -1 : t->retention_bytes;
    int64_t base = tier_upload_base(l), local = plog_start_wanted(p->log);
    bool by_age = keep_ms >= 0 && !b->group_time.doubted;
    int64_t aged = plog_retention_within(p->log, keep_ms, -1, b->now_ms);
    int64_t excess = plog_retention_within(p->log, -1, keep_bytes, b->now_ms);
    plog_place_find(b->store, p->log, base, &l->end_place);
    int64_t untiered = (int64_t)plog_bytes_from(p->log, &l->end_place);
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
    return p->keys && txn_once_count(p->keys->ids) > 0 ? once_memory_keys_start(b, p) : INT64_MAX;
}

/* IDs and signatures are reloaded from the local log, so their windows stay there. */
static int64_t windows_start(struct broker *b, struct tier_leader *l, int64_t offset)
{
    struct partition *p = l->partition;
    int64_t first = keys_start(b, l, offset), signed_from;
    if (p->once)
        first = min_i64(first, once_memory_window_start(b, p->once));
    if (p->signed_until_ms <= b->early_ms)
        return first;
    if (plog_find_batch_time(b->store, p->log, b->early_ms - 2 * p->replay_window_ms, &signed_from,
                             NULL))
        return 0;
    return signed_from >= 0 ? min_i64(first, signed_from) : first;
}

void tier_retain_locally(struct broker *b, struct tier_leader *l)
{
    struct partition *p = l->partition;
    int64_t offset = plog_retention_look(b->store, p->log, b->now_ms);
    offset = min_i64(offset, partition_stable_offset(p));
    l->wanted_end = offset > p->start_wish ? min_i64(offset, windows_start(b, l, offset)) : 0;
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
    return !d ? l->row.end : tier_reupload_is_possible(l, d) ? d->object.first : d->first;
}

void tier_trim(struct broker *b, struct tier_leader *l)
{
    struct partition *p = l->partition;
    int64_t wanted = max_i64(max_i64(l->wanted_end, l->drop_end), lost_end(b, l));
    int64_t offset = tier_is_usable(b) && !l->damage.is_root ? min_i64(wanted, trim_limit(l)) : 0;
    start_wish(b, p, min_i64(max_i64(offset, l->row.start), p->high_watermark));
}
