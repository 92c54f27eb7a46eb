#include "broker/partitions/standby/standby.h"
#include "broker/partitions/tier/cache.h"
#include "broker/partitions/tier/call.h"
#include "broker/partitions/tier/damage.h"
#include "broker/partitions/tier/reindex_state.h"
#include "broker/partitions/tier/steps.h"

#include "base/backoff.h"
#include "base/log.h"
#include "base/minmax.h"

void tier_reindex_cancel_upload(struct broker *b, struct tier_leader *l)
{
    if (l->reindex)
        reindex_cancel_upload(b, l->reindex);
}

void tier_reindex_cancel(struct broker *b, struct tier_leader *l)
{
    struct tier_reindex *r = l->reindex;
    if (!r)
        return;
    reindex_cancel_upload(b, r);
    for (size_t i = 0; i < TIER_REINDEX_READS; i++)
        tier_call_cancel(b, &r->read[i].call);
    reindex_cancel_vetting(b, r);
    tier_listing_end(b, &r->listing);
    tier_names_free(&r->objects);
    tier_names_free(&r->pages);
    tier_names_free(&r->roots);
    tier_parts_free(&r->known);
    tier_parts_free(&r->covered);
    tier_parts_free(&r->parts);
    bytes_free(&r->root);
    bytes_free(&r->gaps);
    mem_free(r->unvisited);
    mem_free(r);
    l->reindex = NULL;
    b->partitions.tiering->reindexes_n--;
}

/* ---- the beginning ---- */

/* Lost files may be put back under names that the manifest no longer has, and local damage may be
 * repaired. A range that is being skipped has its own search. */
static bool search_is_repeated(const struct broker *b, const struct tier_leader *l)
{
    bool is_worthwhile = false;
    for (size_t i = 0; i < l->damages_n && b->now_ms >= l->reindex_ms; i++) {
        const struct tier_damage *d = &l->damages[i];
        if (d->skip != TIER_SKIP_NO)
            return false;
        is_worthwhile |= d->entry.level == TIER_LEVEL_OBJECT || d->end > l->partition->start_wish;
    }
    return is_worthwhile;
}

/* An outdated row is first compared with the newer roots (attach.c). */
static bool reindex_is_due(const struct broker *b, const struct tier_leader *l)
{
    if (l->row.version == 0 || l->proposal.state != PROPOSAL_NONE)
        return false;
    if (l->is_detached)
        return l->attach.finds_none || (l->is_cutting && l->needs_reindex);
    return l->needs_reindex || search_is_repeated(b, l);
}

static void reindex_begin(struct broker *b, struct tier_leader *l)
{
    struct tier_reindex *r = l->reindex = MEM_NEW(struct tier_reindex);
    r->leader = l;
    r->row = l->row;
    r->end = l->is_cutting ? l->row.end : max_i64(l->row.end, l->partition->start_wish);
    r->last_epoch =
        r->end == l->row.end ? l->row.last_epoch : plog_epoch_at(l->partition->log, r->end);
    r->newest_ms = r->end > l->row.end || l->row.newest_ms < 0 ? b->time_ms : l->row.newest_ms;
    r->known.start = r->covered.start = r->parts.start = l->row.start;
    r->differs = r->end > l->row.end;
    b->partitions.tiering->reindexes_n++;
    tier_listing_begin(b, &r->listing, l->prefix);
    r->listing.leader = l;
    if (b->partitions.tiering->sweep.leader == l) /* it is begun again afterwards */
        l->sweep_ms = b->now_ms;
    tier_sweep_cancel(b, l);
    if (l->needs_reindex)
        tier_garbage_spare(b, l, true);
    tier_damage_search_begins(l);
}

/* ---- the listing ---- */

static void mark_damaged(struct tier_reindex *r)
{
    const struct tier_leader *l = r->leader;
    for (size_t i = 0; i < l->damages_n; i++) {
        struct tier_listed *o = tier_names_find(&r->objects, &l->damages[i].object);
        if (o && l->damages[i].entry.level == TIER_LEVEL_OBJECT)
            o->is_damaged = true;
    }
}

static struct tier_names *names_of_level(struct tier_reindex *r, uint8_t level)
{
    if (level == TIER_LEVEL_OBJECT)
        return &r->objects;
    if (level == TIER_LEVEL_ROOT)
        return &r->roots;
    return &r->pages;
}

static bool reindex_list(struct broker *b, struct tier_reindex *r)
{
    struct tier_entry entry;
    struct slice name;
    enum tier_result result = TIER_WAIT;
    while (r->objects.n + r->pages.n + r->roots.n < TIER_REINDEX_NAMES_MAX &&
           (result = tier_listing_peek(b, &r->listing, &name)) == TIER_FOUND) {
        if (tier_name_parse(name, &entry))
            tier_names_add(names_of_level(r, entry.level), &entry);
        tier_listing_pass(&r->listing);
    }
    if (result == TIER_FOUND)
        log_event(LOG_ERROR, "tier", "the partition has too many files to rebuild its manifest",
                  LOG_S("topic", r->leader->partition->topic->name),
                  LOG_I("partition", r->leader->partition->index));
    if (result != TIER_NONE)
        return false;
    r->listed_ms = b->now_ms;
    b->partitions.tiering->marker.check_ms = 0;
    mark_damaged(r);
    return true;
}

/* ---- the end ---- */

static void reindex_finish(struct broker *b, struct tier_leader *l)
{
    struct tier_reindex *r = l->reindex;
    int64_t most_ms = min_i64(TIER_REINDEX_PAUSE_MOST_MS, b->partitions.tiering->config.sweep_ms);
    l->reindex_pause_ms = backoff_next_ms(l->needs_reindex ? 0 : l->reindex_pause_ms,
                                          min_i64(TIER_RECHECK_MS, most_ms), most_ms);
    l->reindex_ms = b->now_ms + l->reindex_pause_ms;
    l->needs_reindex = tier_damage_search_ends(b, l, &r->parts, bytes_slice(&r->gaps));
    reindex_explain_losses(r);
    l->root_loss = TIER_OK;
    tier_reindex_cancel(b, l);
    if (l->needs_reindex)
        tier_cache_await(b, l->partition);
}

/* A standby empties its tier before its log begins again elsewhere (tiering_cut), and a failover
 * can interrupt that. After a recovery or a snapshot, an empty row may instead be outdated. */
bool tier_was_emptied_by_standby(const struct broker *b, const struct tier_leader *l)
{
    struct partition_history h = view_history(l->partition->topic->view, l->partition->index);
    bool has_failed_over = false;
    for (int32_t i = h.n; i-- > 0;) {
        enum history_cause cause = h.change[i].cause;
        if (cause == HISTORY_BY_RECOVERY || cause == HISTORY_BY_SNAPSHOT)
            break;
        has_failed_over |= cause == HISTORY_BY_FAILOVER;
    }
    return l->row.start == l->row.end && (has_failed_over || standby_holds_copies(b));
}

/* Such a tier has not lost the offsets before its first object. As with an adopted root, the log
 * starts there. */
static int64_t rebuilt_start(const struct broker *b, const struct tier_leader *l)
{
    const struct tier_reindex *r = l->reindex;
    struct tier_gap range = {l->row.start, r->end};
    if (!tier_was_emptied_by_standby(b, l))
        return l->row.start;
    return tier_gaps_exclude(bytes_slice(&r->gaps), &range) ? range.first : r->end;
}

bool tier_reindex_change(const struct broker *b, const struct tier_leader *l,
                         struct tier_rebuilt *rebuilt, struct tier_change *change)
{
    const struct tier_reindex *r = l->reindex;
    if (r->stage != REINDEX_READY)
        return false;
    /* A version above all steps is of a catalogue that was lost (tier/stale.h). */
    const struct partition_erasures *erasures =
        view_erased(l->partition->topic->view, l->partition->index);
    *rebuilt = (struct tier_rebuilt){
        .parts = &r->parts,
        .gaps = bytes_slice(&r->gaps),
        .root = bytes_slice(&r->root),
        .erased = erasures && r->end == r->row.end
                      ? (int64_t)min_u64(r->least_version, (uint64_t)l->row.erased)
                      : 0};
    *change = (struct tier_change){.retention = {.expired_ms = INT64_MIN, .keep_bytes = -1},
                                   .start = rebuilt_start(b, l),
                                   .attach_end = r->end,
                                   .last_epoch = -1,
                                   .rebuilt = rebuilt};
    return true;
}

void tier_reindex_committed(struct broker *b, struct tier_leader *l)
{
    const struct tier_reindex *r = l->reindex;
    int64_t uploaded_n = 0;
    for (size_t i = 0; i < r->parts.n; i++)
        uploaded_n += r->parts.part[i].is_new;
    log_event(LOG_WARN, "tier", "a manifest was rebuilt, because the store lacked some files",
              LOG_S("topic", l->partition->topic->name), LOG_I("partition", l->partition->index),
              LOG_I("first", r->parts.start), LOG_I("last", r->end - 1),
              LOG_I("objects_uploaded", uploaded_n));
    int64_t start = rebuilt_start(b, l);
    if (start > l->row.start)
        log_event(LOG_WARN, "tier", "the log start rises past offsets that the store lacks",
                  LOG_S("topic", l->partition->topic->name),
                  LOG_I("partition", l->partition->index), LOG_I("first", l->row.start),
                  LOG_I("last", start - 1));
    b->partitions.tiering->counters.rebuilds++;
    tier_cache_cancel(b, l->partition, (struct tier_gap){-1, INT64_MAX});
    reindex_finish(b, l);
}

/* ---- the stages ---- */

/* Beyond an outdated row, records may have been deleted by a commit that nobody remembers. Only an
 * operator gives up those that an object may have, because a sweep then deletes it. A resync has
 * done so for a surplus, which can precede the first usable object of an emptied tier. */
static void give_up_unknown(const struct broker *b, struct tier_reindex *r)
{
    bool is_cut =
        tier_was_emptied_by_standby(b, r->leader) && r->vetting.surplus_n == r->vetting.rejected.n;
    for (size_t i = 0; i < r->covered.n; i++) {
        const struct tier_part *part = &r->covered.part[i];
        struct tier_gap gap = {max_i64(part->entry.first, r->row.end), part->entry.end};
        is_cut &= part->is_missing;
        if (part->is_missing && gap.first < gap.end &&
            (is_cut || !reindex_rejected_in(r, gap.first, gap.end)))
            tier_gap_write(&r->gaps, gap);
    }
}

/* The end of the last object that fills a hole; 0: there is none. */
static int64_t substitutes_end(const struct tier_reindex *r)
{
    for (size_t i = r->covered.n; i-- > 0;) {
        const struct tier_part *part = &r->covered.part[i];
        const struct tier_part *known = tier_parts_at(&r->known, part->entry.end - 1);
        if (!part->is_missing && (!known || known->is_missing))
            return part->entry.end;
    }
    return 0;
}

/* A wrong bucket or a missing mount lacks every file, so only a marker that is found after the
 * listing shows that files are lost. */
static bool reindex_cover(struct broker *b, struct tier_reindex *r)
{
    const struct partition *p = r->leader->partition;
    if (b->partitions.tiering->marker.found_ms < r->listed_ms ||
        history_is_pending(view_history(p->topic->view, p->index))) {
        tier_cache_await(b, r->leader->partition);
        return false;
    }
    if (!reindex_read_footers(b, r) || !reindex_vet_objects(b, r))
        return false;
    r->least_version = tier_cover(&r->known, &r->objects, bytes_slice(&r->gaps), &r->covered);
    r->differs |= r->least_version != UINT64_MAX;
    if (r->least_version != UINT64_MAX)
        r->settled_ms = tier_garbage_reclaim(b, r->leader, substitutes_end(r));
    give_up_unknown(b, r);
    tier_parts_free(&r->known);
    tier_names_free(&r->objects);
    return true;
}

/* An upload has the name of any earlier one of the same records by this leader. */
static bool reindex_settle(struct broker *b, struct tier_reindex *r)
{
    for (size_t i = r->parts.n; i-- > 0 && r->leader->deleted_ms > 0;) {
        if (r->parts.part[i].is_new) {
            r->settled_ms = tier_garbage_reclaim(b, r->leader, r->parts.part[i].entry.end);
            break;
        }
    }
    return b->now_ms >= r->settled_ms;
}

void tier_reindex_look(struct broker *b, struct tier_leader *l)
{
    static bool (*const stage[REINDEX_READY])(struct broker *, struct tier_reindex *) = {
        [REINDEX_LISTING] = reindex_list,
        [REINDEX_MANIFEST] = reindex_read_manifest,
        [REINDEX_OLDER_ROOT] = reindex_read_older_root,
        [REINDEX_FOOTERS] = reindex_cover,
        [REINDEX_LOCAL] = reindex_upload_local,
        [REINDEX_SETTLING] = reindex_settle};
    if (!tier_is_usable(b)) {
        if (l->proposal.state == PROPOSAL_NONE)
            tier_reindex_cancel(b, l);
        return;
    }
    if (!l->reindex && reindex_is_due(b, l)) {
        if (b->partitions.tiering->reindexes_n < TIER_REINDEXES_MAX)
            reindex_begin(b, l);
        else
            tier_cache_await(b, l->partition);
    }
    struct tier_reindex *r = l->reindex;
    while (r && r->stage < REINDEX_READY && stage[r->stage](b, r))
        r->stage++;
    if (r && r->stage == REINDEX_READY && !r->differs)
        reindex_finish(b, l);
}
