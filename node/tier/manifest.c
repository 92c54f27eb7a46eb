#include "tier/manifest.h"
#include "tier/lineage.h"

#include "base/check.h"
#include "base/mem.h"
#include "base/minmax.h"

enum { DROPPED_MAX = 1024 }; /* by one change; the next one continues */

/* A root in the making. */
struct draft {
    const struct tier_source *source;
    const struct tier_change *change;
    struct tier_manifest m;
    struct tier_entry *entry; /* owned */
    size_t n, cap;
    struct bytes gaps, lineage;
    bool differs;
};

static void entry_add(struct draft *d, struct tier_entry e)
{
    MEM_ROOM(d->entry, d->n, d->cap, 64);
    d->entry[d->n++] = e;
}

static void drop(struct tier_manifest *m, struct tier_entry e)
{
    MEM_ROOM(m->dropped, m->dropped_n, m->dropped_cap, 8);
    m->dropped[m->dropped_n++] = e;
}

/* Appends the entries of a root or a page, up to the end that its entry gives. */
static enum tier_result entries_add(struct draft *d, const struct tier_entry *of,
                                    struct tier_block *block)
{
    enum tier_result result = tier_source_open(d->source, of, block);
    if (result != TIER_FOUND)
        return result;
    for (uint32_t i = 0; i < block->entries_n; i++) {
        struct tier_entry e = tier_entry_cut(tier_block_entry(block, i), of->end);
        if (e.first < e.end)
            entry_add(d, e);
    }
    return TIER_FOUND;
}

static void gap_add(struct draft *d, struct tier_gap gap)
{
    gap.end = min_i64(gap.end, d->m.row.end);
    if (gap.first < gap.end && gap.end > d->m.row.start)
        tier_gap_write(&d->gaps, gap);
}

/* The store may have got back files that an erasure had deleted, so it is swept again. */
static void rebuilt_add(struct draft *d, const struct tier_rebuilt *rebuilt,
                        struct tier_block *root)
{
    for (size_t i = 0; i < rebuilt->parts->n; i++)
        entry_add(d, rebuilt->parts->part[i].entry);
    (void)tier_block_open(rebuilt->root, root);
    d->m.row.erased = rebuilt->erased;
    d->m.row.swept = 0;
    d->m.leaves_orphans = d->differs = true;
}

/* Begins with the current root, an adopted one or a rebuilt manifest, and sets the new end. */
static enum tier_result load(struct draft *d, const struct partition_tier *row)
{
    const struct tier_change *c = d->change;
    struct partition_tier *next = &d->m.row;
    struct tier_entry root = c->adopted ? *c->adopted : tier_entry_of_row(row);
    struct tier_block block = {0};
    int64_t covered = next->start;
    root.end = next->end = c->attach_end ? c->attach_end : row->end;
    if (c->rebuilt) {
        rebuilt_add(d, c->rebuilt, &block);
    } else if (root.block_bytes) {
        enum tier_result result = entries_add(d, &root, &block);
        if (result != TIER_FOUND)
            return result;
    }
    if (c->adopted) /* only its objects' versions tell which erasures it reflects */
        next->erased = next->swept = 0;
    if (c->adopted && d->n > 0)
        next->start = max_i64(next->start, d->entry->first);
    tier_lineage_write(&d->lineage, tier_block_section(&block, TIER_SECTION_LINEAGE),
                       c->leader_epoch, next->version);
    struct slice gaps =
        c->rebuilt ? c->rebuilt->gaps : tier_block_section(&block, TIER_SECTION_GAPS);
    for (struct tier_gap gap; tier_gap_take(&gaps, &gap);)
        gap_add(d, gap);
    if (c->attach_end)
        gap_add(d, (struct tier_gap){d->n ? d->entry[d->n - 1].end : covered, next->end});
    gap_add(d, c->skip);
    if (d->n == 0 && d->gaps.n > 0) /* a manifest needs an entry */
        entry_add(d, tier_placeholder(next->start, next->end, c->time_ms));
    return TIER_FOUND;
}

/* Does retention drop the manifest's first entry? It removes only a prefix (invariant 14), so an
 * entry that stays protects all later ones. `total_bytes` includes the entry. */
static bool is_passed(const struct tier_retention *r, const struct tier_entry *first,
                      int64_t total_bytes)
{
    if (r->has_needed && first->end > r->needed_from)
        return false;
    /* By time, all its records must have expired, also by the rules of the local log. */
    if (first->newest_ms < r->expired_ms && first->end <= r->expirable)
        return true;
    /* By size, the others must hold as much as retention promises (invariant 92). */
    return r->keep_bytes >= 0 && total_bytes - first->size_bytes >= r->keep_bytes;
}

/* Replaces an entry, a page, by its entries. */
static enum tier_result expand(struct draft *d, size_t at)
{
    struct draft expanded = {.source = d->source};
    struct tier_block block;
    for (size_t i = 0; i < at; i++)
        entry_add(&expanded, d->entry[i]);
    enum tier_result result = entries_add(&expanded, &d->entry[at], &block);
    if (result != TIER_FOUND) {
        mem_free(expanded.entry);
        return result;
    }
    drop(&d->m, d->entry[at]);
    for (size_t i = at + 1; i < d->n; i++)
        entry_add(&expanded, d->entry[i]);
    mem_free(d->entry);
    d->entry = expanded.entry;
    d->n = expanded.n;
    d->cap = expanded.cap;
    return TIER_FOUND;
}

/* Expands the pages above the old entry, which `fold` makes again. */
static enum tier_result replace_entry(struct draft *d, const struct tier_replacement *r)
{
    for (size_t at = 0; at < d->n;) {
        struct tier_entry *e = &d->entry[at];
        if (e->end < r->old.end) {
            at++;
        } else if (tier_name_eq(e, &r->old) && e->end == r->old.end) {
            d->m.leaves_orphans |= e->level != TIER_LEVEL_OBJECT;
            drop(&d->m, *e);
            *e = r->with;
            d->differs = true;
            return TIER_FOUND;
        } else if (e->level > r->old.level) {
            enum tier_result result = expand(d, at);
            if (result != TIER_FOUND)
                return result;
        } else {
            break;
        }
    }
    d->m.leaves_orphans = true;
    return TIER_FOUND;
}

/* Drops what the start or retention has passed, until the first entry is an object that stays. A
 * page that cannot be read ends this early, and does not hold up the rest of the change. */
static enum tier_result prune(struct draft *d)
{
    struct partition_tier *next = &d->m.row;
    while (d->n > 0 && d->m.dropped_n < DROPPED_MAX) {
        struct tier_entry first = *d->entry;
        int64_t total = 0;
        for (size_t i = 0; i < d->n; i++)
            total += d->entry[i].size_bytes;
        if (first.end <= next->start || is_passed(&d->change->retention, &first, total)) {
            next->start = max_i64(next->start, first.end);
            /* A page goes without being read, so the files below it are left to a sweep. */
            d->m.leaves_orphans |= first.level != TIER_LEVEL_OBJECT;
            drop(&d->m, first);
            memmove(d->entry, d->entry + 1, --d->n * sizeof *d->entry);
        } else if (first.level == TIER_LEVEL_OBJECT) {
            break; /* it stays whole, even if the start lies within it */
        } else {
            enum tier_result result = expand(d, 0);
            if (result == TIER_WAIT)
                return TIER_WAIT;
            if (result != TIER_FOUND)
                break;
        }
        d->differs = true;
    }
    return TIER_FOUND;
}

static struct tier_entry file_add(struct draft *d, const struct tier_entry *entry, size_t n,
                                  uint8_t level)
{
    struct tier_manifest *m = &d->m;
    struct bytes block = {0};
    tier_block_write(&block, entry, n);
    if (level == TIER_LEVEL_ROOT) {
        tier_section_write(&block, TIER_SECTION_GAPS, bytes_slice(&d->gaps));
        tier_section_write(&block, TIER_SECTION_LINEAGE, bytes_slice(&d->lineage));
        tier_section_write(&block, TIER_SECTION_HISTORY, d->change->history);
    }
    struct tier_entry over = tier_entry_over(entry, n, level, bytes_slice(&block));
    over.first = level == TIER_LEVEL_ROOT ? 0 : over.first;
    over.leader_epoch = d->change->leader_epoch;
    over.version = m->row.version;
    MEM_ROOM(m->file, m->files_n, m->files_cap, 2);
    m->file[m->files_n++] = (struct tier_file){over, buf_from(block.p, block.n)};
    bytes_free(&block);
    return over;
}

static bool is_full_run(const struct tier_entry *entry, size_t n)
{
    for (size_t i = 1; i < n; i++)
        if (entry[i].level != entry->level)
            return false;
    return entry->level + 1 < TIER_LEVEL_ROOT;
}

/* Moves runs of entries of one level into pages. The first entry stays, because retention looks
 * at it. So do the rest of a page that prune has expanded, which are fewer than a page. */
static void fold(struct draft *d)
{
    size_t page = d->change->page_entries, n = 1;
    for (size_t i = 1; i < d->n; i++) {
        d->entry[n++] = d->entry[i];
        while (n > page && is_full_run(&d->entry[n - page], page)) { /* a page may complete a run */
            struct tier_entry *from = &d->entry[n - page];
            *from = file_add(d, from, page, (uint8_t)(from->level + 1));
            n -= page - 1;
        }
    }
    d->n = n;
}

static void row_without_manifest(struct partition_tier *row)
{
    *row = (struct partition_tier){.version = row->version,
                                   .start = row->end,
                                   .end = row->end,
                                   .last_epoch = row->last_epoch,
                                   .newest_ms = -1,
                                   .oldest_ms = -1,
                                   .erased = row->erased,
                                   .swept = row->swept};
}

static void finish(struct draft *d)
{
    struct partition_tier *next = &d->m.row;
    if (d->n == 0) { /* gaps alone are not kept */
        row_without_manifest(next);
        return;
    }
    fold(d);
    struct tier_entry root = file_add(d, d->entry, d->n, TIER_LEVEL_ROOT);
    next->size_bytes = root.size_bytes;
    next->objects = root.objects;
    next->newest_ms = root.newest_ms;
    next->oldest_end = d->entry->end;
    next->oldest_bytes = d->entry->size_bytes;
    next->oldest_ms = d->entry->newest_ms;
    next->root = (struct tier_root){
        .size_bytes = root.block_bytes, .leader_epoch = root.leader_epoch, .version = root.version};
    memcpy(next->root.digest, root.digest, sizeof root.digest);
}

static enum tier_result draw_up(struct draft *d, const struct partition_tier *row)
{
    const struct tier_change *c = d->change;
    struct partition_tier *next = &d->m.row;
    enum tier_result result = load(d, row);
    for (size_t i = 0; i < c->replacements_n && result == TIER_FOUND; i++)
        result = replace_entry(d, &c->replacement[i]);
    if (result != TIER_FOUND)
        return result;
    for (size_t i = 0; i < c->objects_n; i++) {
        ASSERT(c->object[i].first == next->end && c->object[i].level == TIER_LEVEL_OBJECT);
        entry_add(d, c->object[i]);
        next->end = c->object[i].end;
    }
    ASSERT(next->start <= next->end);
    next->last_epoch = next->end == row->end ? row->last_epoch : c->last_epoch;
    next->last_crc = next->end == row->end && !c->adopted ? row->last_crc : c->last_crc;
    next->markers_end = next->end > row->end ? c->markers_end : row->markers_end;
    next->former_start = 0;
    result = prune(d);
    if (result != TIER_FOUND)
        return result;
    bool has_moved = next->start != row->start || next->end != row->end;
    bool needs_root = c->adopted || c->renews_root || c->skip.first < c->skip.end;
    if (!d->differs && !has_moved && !needs_root)
        return TIER_NONE;
    if (row->root.size_bytes)
        drop(&d->m, tier_entry_of_row(row));
    /* `dropped` lacks the files that an adopted root or a lowered end leaves unused. */
    d->m.leaves_orphans |= c->adopted != NULL || next->end < row->end;
    finish(d);
    return TIER_FOUND;
}

enum tier_result tier_manifest_next(const struct tier_source *source,
                                    const struct partition_tier *row,
                                    const struct tier_change *change, struct tier_manifest *out)
{
    ASSERT(change->page_entries >= 2 &&
           (change->attach_end || (!change->adopted && !change->rebuilt)));
    ASSERT(!change->attach_end || (change->attach_end >= row->start && change->objects_n == 0));
    struct draft d = {.source = source, .change = change, .m.row = *row};
    d.m.row.version++;
    d.m.row.start = max_i64(row->start, change->start);
    enum tier_result result = draw_up(&d, row);
    mem_free(d.entry);
    bytes_free(&d.gaps);
    bytes_free(&d.lineage);
    if (result == TIER_FOUND)
        *out = d.m;
    else
        tier_manifest_free(&d.m);
    return result;
}

void tier_manifest_raise_start(const struct partition_tier *row, int64_t start, int32_t last_epoch,
                               struct tier_manifest *out)
{
    ASSERT(start >= row->start);
    *out = (struct tier_manifest){.row = *row};
    out->row.version++;
    out->row.start = start;
    if (start < row->end)
        return;
    out->row.last_epoch = start > row->end ? last_epoch : row->last_epoch;
    out->row.end = start;
    out->leaves_orphans = row->root.size_bytes > 0;
    row_without_manifest(&out->row);
    out->row.former_start = row->former_start > start ? row->former_start : 0;
}

void tier_manifest_free(struct tier_manifest *m)
{
    for (size_t i = 0; i < m->files_n; i++)
        buf_unref(m->file[i].body);
    mem_free(m->file);
    mem_free(m->dropped);
    *m = (struct tier_manifest){0};
}

bool tier_retention_is_due(const struct partition_tier *row, const struct tier_retention *r)
{
    struct tier_entry first = {
        .end = row->oldest_end, .size_bytes = row->oldest_bytes, .newest_ms = row->oldest_ms};
    return row->root.size_bytes > 0 &&
           (first.end <= row->start || is_passed(r, &first, row->size_bytes));
}
