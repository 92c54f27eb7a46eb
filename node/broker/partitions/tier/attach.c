#include "broker/partitions/tier/attach.h"
#include "broker/partitions/tier/cache.h"
#include "broker/partitions/tier/call.h"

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

void tier_attach_look(struct broker *b, struct tier_leader *l)
{
    const struct partition *p = l->partition;
    if (l->row.version == 0)
        l->is_detached = p->start_wish > 0 && !l->attach.is_done && was_recovered(p);
    else
        l->is_detached = p->start_wish > l->row.end || l->damage.is_root;
    if (!l->is_detached && l->attach.listing.prefix[0])
        tier_attach_reset(b, l);
}

void tier_attach_reset(struct broker *b, struct tier_leader *l)
{
    tier_listing_end(b, &l->attach.listing);
    mem_free(l->attach.root);
    l->attach.root = NULL;
    l->attach.roots_n = l->attach.roots_cap = l->attach.unfit_n = 0;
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

/* A root that was never committed is as good as one that was: it lists only stable records, and its
 * files were stored before it. TIER_NONE: there is none that has all that the row has. */
static enum tier_result check_candidates(struct broker *b, struct tier_leader *l)
{
    struct tier_asker asker;
    struct tier_block block;
    tier_asker_init(&asker, b, l->partition);
    for (const struct tier_entry *root; (root = tier_attach_candidate(l)); l->attach.unfit_n++) {
        enum tier_result result = tier_source_open(&asker.source, root, &block);
        if (result != TIER_FOUND ||
            (block.entries_n > 0 && tier_lineage_includes(&block, &l->row) &&
             tier_block_entry(&block, block.entries_n - 1).end >= l->row.end))
            return result;
    }
    return TIER_NONE;
}

/* Only a later commit deletes both copies of a root. Any other failure says nothing about the row,
 * and a newer root may then be an orphan whose pages are being swept. Asking for the root keeps its
 * download going, which ends the damage if it succeeds. */
static bool root_may_return(struct broker *b, struct tier_leader *l)
{
    struct tier_entry root = tier_entry_of_row(&l->row);
    struct tier_asker asker;
    struct tier_cached *c;
    if (!l->damage.is_root)
        return false;
    tier_asker_init(&asker, b, l->partition);
    (void)tier_cache_get(&asker, &root, &root, &c);
    return !l->damage.is_missing && l->partition->start_wish <= l->row.end;
}

enum tier_result tier_attach_search(struct broker *b, struct tier_leader *l,
                                    struct tier_change *change)
{
    const struct partition *p = l->partition;
    if (!tier_is_usable(b) || root_may_return(b, l) || b->now_ms < l->attach.again_ms)
        return TIER_WAIT;
    enum tier_result result = list_roots(b, l);
    if (result == TIER_NONE)
        result = check_candidates(b, l);
    if (result == TIER_WAIT) {
        tier_cache_await(b, l->partition);
        return result;
    }
    bool has_hole = l->row.version > 0 && p->start_wish > l->row.end && !l->damage.is_root;
    if (result == TIER_FAILED || (result == TIER_NONE && !has_hole)) {
        tier_attach_reset(b, l);
        l->attach.is_done = result == TIER_NONE;
        l->attach.again_ms = b->now_ms + TIER_READ_ERROR_MS;
        return result;
    }
    change->attach_end = max_i64(l->row.end, p->start_wish);
    change->adopted = tier_attach_candidate(l);
    change->last_epoch = -1;
    return TIER_FOUND;
}
