/* A rebuild finds out which records the listed objects have: from the committed manifest, from an
 * older one, or from their footers. Only the first proves that they are of the current history. */
#include "broker/partitions/tier/cache.h"
#include "broker/partitions/tier/call.h"
#include "broker/partitions/tier/reindex_state.h"

#include "base/minmax.h"
#include "catalogue/history/skips.h"
#include "tier/adopt.h"
#include "tier/piece.h"

/* ---- changes of history ---- */

static struct partition_history reindex_history(const struct tier_reindex *r)
{
    const struct partition *p = r->leader->partition;
    return view_history(p->topic->view, p->index);
}

/* In a pair of sites, histories count the epochs of the batches, and names those of the site. */
static bool names_tell_history(const struct broker *b)
{
    return b->view->site.version == 0;
}

/* Up to where the offsets below `end`, as they were in that epoch, are of the current history. A
 * change after the last batch of the rebuild has replaced nothing below it, whatever its offset
 * says. */
static int64_t valid_end(const struct tier_reindex *r, int64_t end, int32_t leader_epoch)
{
    struct partition_history h = reindex_history(r);
    int64_t resume;
    while (h.n > 0 && r->last_epoch >= 0 && h.change[h.n - 1].leader_epoch > r->last_epoch)
        h.n--;
    (void)history_locate(h, end, leader_epoch, &resume);
    return resume;
}

static int64_t valid_end_by_name(const struct broker *b, const struct tier_reindex *r, int64_t end,
                                 const struct tier_entry *name)
{
    return valid_end(r, end, names_tell_history(b) ? name->leader_epoch : -1);
}

/* No commit can have had an object of a later epoch than its root. After disks were put back from
 * snapshots, such an object is of the abandoned history. */
static bool is_from_the_future(const struct tier_reindex *r, const struct tier_entry *name)
{
    return r->row.root.size_bytes > 0 && name->first < r->row.end &&
           name->leader_epoch > r->row.root.leader_epoch;
}

static void object_admit(struct tier_listed *o, struct tier_entry entry, int64_t end)
{
    o->entry = entry;
    o->valid_end = end;
    o->is_described = true;
}

/* ---- manifests ---- */

static void unvisited_push(struct tier_reindex *r, struct tier_entry entry)
{
    MEM_ROOM(r->unvisited, r->unvisited_n, r->unvisited_cap, 64);
    r->unvisited[r->unvisited_n++] = entry;
}

/* The cache may have the last copy of a root or a page. TIER_NONE: it cannot be read. */
static enum tier_result index_open(struct broker *b, struct tier_reindex *r,
                                   const struct tier_entry *entry, struct slice *out)
{
    struct tier_asker a;
    struct tier_cached *c;
    struct tier_block block;
    bool is_listed =
        tier_names_find(entry->level == TIER_LEVEL_ROOT ? &r->roots : &r->pages, entry) != NULL;
    r->differs |= !is_listed;
    tier_asker_init(&a, b, r->leader->partition);
    if (tier_cache_get(&a, entry, entry, &c) != TIER_FOUND) {
        /* A store that only fails must not make the rebuild give up a listed file. */
        bool is_damaged = c && c->damaged_n >= TIER_DAMAGE_FAILURES;
        if (is_listed && !is_damaged)
            return TIER_WAIT;
        return TIER_NONE;
    }
    *out = buf_bytes(c->bytes);
    return tier_block_open(*out, &block) ? TIER_FOUND : TIER_NONE;
}

static void entries_push(struct tier_reindex *r, struct slice bytes, int64_t end)
{
    struct tier_block block;
    (void)tier_block_open(bytes, &block);
    for (uint32_t i = block.entries_n; i-- > 0;) {
        struct tier_entry e = tier_entry_cut(tier_block_entry(&block, i), end);
        if (e.end > max_i64(e.first, r->row.start))
            unvisited_push(r, e);
    }
}

/* Visits the objects below the unvisited entries in order. Returns false if it has to wait. */
static bool entries_visit(struct broker *b, struct tier_reindex *r,
                          void (*visit)(const struct broker *b, struct tier_reindex *r,
                                        const struct tier_entry *object))
{
    while (r->unvisited_n > 0) {
        struct tier_entry e = r->unvisited[r->unvisited_n - 1];
        struct slice bytes;
        if (e.level == TIER_LEVEL_OBJECT) {
            r->unvisited_n--;
            visit(b, r, &e);
            continue;
        }
        enum tier_result result = index_open(b, r, &e, &bytes);
        if (result == TIER_WAIT)
            return false;
        r->unvisited_n--;
        if (result == TIER_FOUND)
            entries_push(r, bytes, e.end);
        else
            r->lacks_entries = true;
    }
    return true;
}

/* An entry with excess does not tell where its object ends. */
static void committed_object(const struct broker *b, struct tier_reindex *r,
                             const struct tier_entry *object)
{
    struct tier_listed *o = tier_names_find(&r->objects, object);
    (void)b;
    tier_parts_append(&r->known,
                      (struct tier_part){.entry = *object, .is_missing = !o || o->is_damaged});
    if (o && !object->has_excess)
        object_admit(o, *object, object->end);
}

static struct slice gaps_of(struct slice root)
{
    struct tier_block block;
    return tier_block_open(root, &block) ? tier_block_section(&block, TIER_SECTION_GAPS)
                                         : SLICE_NULL;
}

/* The catalogue remembers the latest skips. Those of a pair of sites may be the other site's. */
static void gaps_of_skips(const struct broker *b, struct tier_reindex *r)
{
    const struct partition *p = r->leader->partition;
    struct slice rest = names_tell_history(b) ? view_skips(p->topic->view) : SLICE_NULL;
    struct tier_gap gap;
    for (struct topic_skip skip; skips_take(&rest, &skip);)
        while (skip.partition == p->index &&
               skips_take_range(&skip.offsets, &gap.first, &gap.end)) {
            gap.end = history_resume_since(reindex_history(r), gap.end, skip.time_ms);
            if (gap.first < gap.end)
                tier_gap_write(&r->gaps, gap);
        }
}

bool reindex_read_manifest(struct broker *b, struct tier_reindex *r)
{
    struct tier_entry root = tier_entry_of_row(&r->row);
    struct slice bytes;
    if (root.block_bytes > 0 && r->root.n == 0) {
        enum tier_result result = index_open(b, r, &root, &bytes);
        if (result == TIER_WAIT)
            return false;
        if (result == TIER_FOUND) {
            bytes_add_slice(&r->root, bytes);
            bytes_add_slice(&r->gaps, gaps_of(bytes));
            entries_push(r, bytes, root.end);
        } else {
            r->lacks_entries = true;
            gaps_of_skips(b, r);
        }
    }
    if (!entries_visit(b, r, committed_object))
        return false;
    tier_parts_close(&r->known, r->end, r->newest_ms);
    r->differs |= r->lacks_entries;
    r->older_n = r->lacks_entries ? r->roots.n : 0;
    return true;
}

/* A root has only objects of the history in which it was written. */
static void older_object(const struct broker *b, struct tier_reindex *r,
                         const struct tier_entry *object)
{
    struct tier_listed *o = tier_names_find(&r->objects, object);
    if (!o || o->is_described || is_from_the_future(r, object))
        return;
    /* If the entry is not that of the whole object, or the history has changed within it, the
     * object is left to be described by its footer. */
    if (object->has_excess)
        return;
    if (valid_end_by_name(b, r, object->end, &r->older_root) == object->end)
        object_admit(o, *object, object->end);
}

static void older_gaps(const struct broker *b, struct tier_reindex *r,
                       const struct tier_entry *root, struct slice gaps)
{
    for (struct tier_gap gap; tier_gap_take(&gaps, &gap);) {
        gap.end = valid_end_by_name(b, r, gap.end, root);
        if (!tier_gaps_include(bytes_slice(&r->gaps), gap.first, gap.end))
            tier_gap_write(&r->gaps, gap);
    }
}

/* Only the newest one that can be read is used. */
bool reindex_read_older_root(struct broker *b, struct tier_reindex *r)
{
    struct tier_entry committed = tier_entry_of_row(&r->row);
    while (r->older_n > 0) {
        struct tier_entry root = r->roots.file[r->older_n - 1].entry;
        struct slice bytes;
        enum tier_result result = TIER_NONE;
        /* A root that is newer than the row's is not known to have been committed. */
        if (tier_root_is_newer(&committed, &root))
            result = index_open(b, r, &root, &bytes);
        if (result == TIER_WAIT)
            return false;
        r->older_root = root;
        if (result != TIER_FOUND) {
            r->older_n--;
            continue;
        }
        r->older_n = 0;
        if (r->root.n == 0) /* otherwise the committed root has told the gaps */
            older_gaps(b, r, &root, gaps_of(bytes));
        entries_push(r, bytes, INT64_MAX);
    }
    return entries_visit(b, r, older_object);
}

/* ---- footers ---- */

static void read_failed(struct broker *b, struct tier_call *call, const struct tier_op *op)
{
    struct tier_footer_read *read = OWNER_OF(call, struct tier_footer_read, call);
    read->lost_n += op->status == TIER_MISSING || op->status == TIER_DAMAGED;
    if (read->lost_n < TIER_DAMAGE_FAILURES)
        return;
    tier_call_cancel(b, call);
    tier_wake(b, read->reindex->leader);
}

/* With `block` NULL, it only asks for the object's size. */
static void read_begin(struct broker *b, struct tier_footer_read *read,
                       const struct tier_entry *block,
                       void (*done)(struct broker *b, struct tier_call *call, struct tier_op *op))
{
    struct tier_op *op = tier_op_new(TIER_OP_GET, "");
    tier_name(read->reindex->leader->prefix, &read->object->entry, false, op->name);
    if (block)
        tier_op_select_block(op, block);
    read->call = (struct tier_call){.done = done, .failed = read_failed};
    read->lost_n = 0;
    tier_call_begin(b, &read->call, op);
}

/* The epoch of an object's last batch tells of which history all its batches are. */
static void last_piece_arrived(struct broker *b, struct tier_call *call, struct tier_op *op)
{
    struct tier_footer_read *read = OWNER_OF(call, struct tier_footer_read, call);
    struct slice rest = buf_bytes(op->body), bytes;
    struct log_batch batch;
    int32_t epoch = -1;
    while (tier_batch_take(&rest, &bytes, &batch))
        epoch = batch.epoch > epoch ? batch.epoch : epoch;
    read->object->valid_end = valid_end(read->reindex, read->object->entry.end, epoch);
    tier_wake(b, read->reindex->leader);
}

static void footer_arrived(struct broker *b, struct tier_call *call, struct tier_op *op)
{
    struct tier_footer_read *read = OWNER_OF(call, struct tier_footer_read, call);
    const struct tier_reindex *r = read->reindex;
    struct tier_entry entry = read->object->entry;
    struct tier_block footer;
    tier_wake(b, r->leader);
    if (!tier_describe(&entry, buf_bytes(op->body), (uint32_t)op->position, r->row.start,
                       r->newest_ms))
        return;
    object_admit(read->object, entry, valid_end_by_name(b, r, entry.end, &entry));
    if (names_tell_history(b) || read->object->valid_end == entry.end)
        return;
    (void)tier_block_open(buf_bytes(op->body), &footer);
    struct tier_entry piece = tier_block_entry(&footer, footer.entries_n - 1);
    read_begin(b, read, &piece, last_piece_arrived);
}

/* A name has the size and the digest of the footer, which is at the object's end. */
static void size_arrived(struct broker *b, struct tier_call *call, struct tier_op *op)
{
    struct tier_footer_read *read = OWNER_OF(call, struct tier_footer_read, call);
    struct tier_entry footer = read->object->entry;
    if (op->object_bytes < footer.block_bytes || op->object_bytes > UINT32_MAX) {
        tier_wake(b, read->reindex->leader);
        return;
    }
    footer.position = (uint32_t)op->object_bytes - footer.block_bytes;
    read_begin(b, read, &footer, footer_arrived);
}

/* The end of the last offsets that are missing and in no gap; 0: there are none. */
static int64_t holes_end(const struct tier_reindex *r)
{
    for (size_t i = r->known.n; i-- > 0;) {
        const struct tier_entry *e = &r->known.part[i].entry;
        if (r->known.part[i].is_missing &&
            !tier_gaps_include(bytes_slice(&r->gaps), max_i64(e->first, r->row.start), e->end))
            return e->end;
    }
    return 0;
}

static struct tier_listed *next_undescribed(struct tier_reindex *r, int64_t below)
{
    while (r->next_object < r->objects.n) {
        struct tier_listed *o = &r->objects.file[r->next_object++];
        if (o->entry.first < below && !o->is_described && !o->is_damaged &&
            !is_from_the_future(r, &o->entry))
            return o;
    }
    return NULL;
}

bool reindex_read_footers(struct broker *b, struct tier_reindex *r)
{
    int64_t below = r->next_object < r->objects.n ? holes_end(r) : 0;
    bool is_complete = true;
    for (struct tier_footer_read *read = r->read; read < r->read + TIER_REINDEX_READS; read++) {
        if (!tier_call_is_pending(&read->call)) {
            read->reindex = r;
            read->object = next_undescribed(r, below);
            if (read->object)
                read_begin(b, read, NULL, size_arrived);
        }
        is_complete &= !tier_call_is_pending(&read->call);
    }
    return is_complete;
}
