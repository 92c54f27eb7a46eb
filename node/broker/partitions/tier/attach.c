#include "broker/partitions/tier/cache.h"
#include "broker/partitions/tier/call.h"
#include "broker/partitions/tier/steps.h"

#include "base/log.h"
#include "base/minmax.h"
#include "tier/adopt.h"
#include "tier/lineage.h"

#include <stdio.h>

static bool was_recovered(const struct partition *p)
{
    struct partition_history h = view_history(p->topic->view, p->index);
    for (int32_t i = 0; i < h.n; i++)
        if (h.change[i].cause == HISTORY_BY_RECOVERY)
            return true;
    return false;
}

/* The local start never passes the tiered end (invariant 88), so a row that says otherwise is
 * outdated. So may be one whose root is lost, because a later manifest deletes that root. Without
 * a row, a raised local start is suspect only after a recovery, which may have lost the row. */
void tier_attach_look(struct broker *b, struct tier_leader *l)
{
    const struct partition *p = l->partition;
    if (l->row.version == 0)
        l->is_detached = p->start_wish > 0 && !l->attach.is_done && was_recovered(p);
    else
        l->is_detached = p->start_wish > l->row.end || l->root_loss != TIER_OK;
    l->attach.finds_none &= l->is_detached;
    if (!l->is_detached && l->attach.listing.prefix[0])
        tier_attach_reset(b, l);
}

void tier_attach_reset(struct broker *b, struct tier_leader *l)
{
    tier_listing_end(b, &l->attach.listing);
    mem_free(l->attach.root);
    l->attach.root = NULL;
    l->attach.roots_n = l->attach.roots_cap = l->attach.unfit_n = 0;
    l->attach.finds_none = l->attach.takes_any_history = false;
}

static void root_add(struct tier_attach *a, const struct tier_entry *root)
{
    if (a->roots_n > 0 && tier_name_eq(root, &a->root[a->roots_n - 1]))
        return;
    MEM_ROOM(a->root, a->roots_n, a->roots_cap, 2);
    a->root[a->roots_n++] = *root;
}

static enum tier_result list_roots(struct broker *b, struct tier_leader *l)
{
    struct tier_attach *a = &l->attach;
    struct tier_entry current = tier_entry_of_row(&l->row), root;
    char path[TIER_NAME_MAX];
    struct slice name;
    enum tier_result result;
    if (!a->listing.prefix[0]) {
        (void)snprintf(path, sizeof path, "%s" TIER_ROOTS, l->prefix);
        tier_listing_begin(b, &a->listing, path);
    }
    while ((result = tier_listing_peek(b, &a->listing, &name)) == TIER_FOUND) {
        (void)snprintf(path, sizeof path, TIER_ROOTS "%.*s", SLICE_FMT(name));
        if (tier_name_parse(slice_str(path), &root) && tier_root_is_newer(&root, &current))
            root_add(a, &root);
        tier_listing_pass(&a->listing);
    }
    return result;
}

const struct tier_entry *tier_attach_candidate(const struct tier_leader *l)
{
    const struct tier_attach *a = &l->attach;
    return a->unfit_n < a->roots_n ? &a->root[a->roots_n - a->unfit_n - 1] : NULL;
}

/* Has the partition's history kept the records that it would take from this root? */
static bool is_of_this_history(const struct tier_leader *l, const struct tier_block *root,
                               int64_t end)
{
    const struct partition *p = l->partition;
    struct history_chain now;
    view_history_chain(p->topic->view, p->index, &now);
    end = min_i64(end, p->start_wish);
    return end <= l->row.end || tier_root_kept_end(root, &now) >= end;
}

static bool is_fit(const struct tier_leader *l, const struct tier_block *root)
{
    if (root->entries_n == 0 || !tier_lineage_includes(root, &l->row))
        return false;
    int64_t end = tier_block_entry(root, root->entries_n - 1).end;
    return end >= l->row.end && (l->attach.takes_any_history || is_of_this_history(l, root, end));
}

/* The log may already have other records there, so a root is adopted only up to the local start. */
static void surplus_report(const struct tier_leader *l, const struct tier_block *root)
{
    const struct partition *p = l->partition;
    int64_t first = max_i64(l->row.end, p->start_wish);
    int64_t end = tier_block_entry(root, root->entries_n - 1).end;
    if (end > first)
        log_event(LOG_WARN, "tier",
                  "the store has newer records than the catalogue; those that are not on this "
                  "disk are given up",
                  LOG_S("topic", p->topic->name), LOG_I("partition", p->index),
                  LOG_I("first", first), LOG_I("last", end - 1));
}

/* A root that was never committed is as good as one that was: it lists only stable records, and its
 * files were stored before it. TIER_NONE: there is none that has all that the row has. */
static enum tier_result find_fit(struct broker *b, struct tier_leader *l, int64_t *end)
{
    struct tier_asker asker;
    struct tier_block block;
    tier_asker_init(&asker, b, l->partition);
    for (const struct tier_entry *root; (root = tier_attach_candidate(l)); l->attach.unfit_n++) {
        struct tier_cached *c;
        enum tier_result result = tier_cache_get(&asker, root, root, &c);
        if (result != TIER_FOUND && !(c && c->damaged_n >= TIER_DAMAGE_FAILURES))
            return result;
        if (result == TIER_FOUND && tier_block_open(buf_bytes(c->bytes), &block) &&
            is_fit(l, &block)) {
            surplus_report(l, &block);
            *end = tier_block_entry(&block, block.entries_n - 1).end;
            return result;
        }
    }
    return TIER_NONE;
}

/* The offset of a change can be too low, so a root that seems abandoned may have the last copy. */
static enum tier_result check_candidates(struct broker *b, struct tier_leader *l, int64_t *end)
{
    enum tier_result result = find_fit(b, l, end);
    if (result != TIER_NONE || l->attach.takes_any_history)
        return result;
    l->attach.takes_any_history = true;
    l->attach.unfit_n = 0;
    return find_fit(b, l, end);
}

/* Only a later commit deletes both copies of a root. Damage says nothing about the row, and a newer
 * root may then be an orphan whose pages are being swept. */
static bool may_be_outdated(const struct tier_leader *l)
{
    return l->root_loss != TIER_DAMAGED || l->partition->start_wish > l->row.end;
}

enum tier_result tier_attach_search(struct broker *b, struct tier_leader *l,
                                    struct tier_change *change)
{
    const struct partition *p = l->partition;
    if (!tier_is_usable(b) || l->attach.finds_none || b->now_ms < l->attach.again_ms)
        return TIER_WAIT;
    int64_t root_end = 0;
    enum tier_result result = TIER_NONE;
    if (may_be_outdated(l)) {
        result = list_roots(b, l);
        if (result == TIER_NONE) /* the listing is complete */
            result = check_candidates(b, l, &root_end);
    }
    if (result != TIER_FOUND && result != TIER_FAILED)
        tier_cache_await(b, l->partition);
    if (result == TIER_FAILED || result == TIER_NONE) {
        tier_attach_reset(b, l);
        l->attach.is_done = result == TIER_NONE;
        l->attach.finds_none = result == TIER_NONE && l->row.version > 0;
        l->attach.again_ms = result == TIER_FAILED ? b->now_ms + TIER_READ_ERROR_MS : 0;
    }
    if (result != TIER_FOUND)
        return result;
    /* If the row is current, the root is an orphan, and a sweep may be deleting its files. */
    if (p->start_wish <= l->row.end && tier_attach_candidate(l)->version <= l->row.version + 1) {
        tier_sweep_cancel(b, l);
        l->attach.again_ms = tier_garbage_reclaim(b, l, l->row.end);
        if (b->now_ms < l->attach.again_ms)
            return TIER_WAIT;
    }
    /* A rebuild then searches for the objects between the root's end and the local start. */
    change->attach_end = max_i64(l->row.end, min_i64(root_end, p->start_wish));
    change->adopted = tier_attach_candidate(l);
    change->last_epoch = -1;
    return TIER_FOUND;
}
