#include "tier/cover.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/mem.h"
#include "base/minmax.h"

#include <openssl/sha.h>

/* ---- the files of a listing ---- */

void tier_names_add(struct tier_names *names, const struct tier_entry *name)
{
    if (names->n > 0 && tier_name_eq(name, &names->file[names->n - 1].entry))
        return;
    MEM_ROOM(names->file, names->n, names->cap, 16);
    names->file[names->n++] = (struct tier_listed){.entry = *name};
}

struct tier_listed *tier_names_find(const struct tier_names *names, const struct tier_entry *name)
{
    size_t low = 0, high = names->n;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (names->file[middle].entry.first < name->first)
            low = middle + 1;
        else
            high = middle;
    }
    for (; low < names->n && names->file[low].entry.first == name->first; low++)
        if (tier_name_eq(&names->file[low].entry, name))
            return &names->file[low];
    return NULL;
}

void tier_names_free(struct tier_names *names)
{
    mem_free(names->file);
    *names = (struct tier_names){0};
}

bool tier_describe(struct tier_entry *name, struct slice footer, uint32_t position,
                   int64_t log_start, int64_t time_ms)
{
    struct tier_block block;
    if (!tier_block_is_valid(footer, TIER_LEVEL_OBJECT) || !tier_block_open(footer, &block) ||
        block.entries_n == 0 || tier_block_entry(&block, 0).first != name->first)
        return false;
    struct tier_entry *piece = mem_zalloc(block.entries_n, sizeof *piece);
    for (uint32_t i = 0; i < block.entries_n; i++)
        piece[i] = tier_block_entry(&block, i);
    struct tier_entry object = tier_entry_over(piece, block.entries_n, TIER_LEVEL_OBJECT, footer);
    mem_free(piece);
    object.leader_epoch = name->leader_epoch;
    object.version = name->version;
    object.position = position;
    object.objects = 1;
    object.newest_ms = object.newest_ms < 0 ? time_ms : object.newest_ms;
    /* It may have begun at a log start that lay inside a batch. */
    object.has_excess = name->version == 0 && name->first > 0 && name->first <= log_start;
    *name = object;
    return true;
}

/* If both were of one history, `whole` would have the records of `part`, and so their times. */
static bool is_within_but_older(const struct tier_entry *part, const struct tier_entry *whole)
{
    if (part->has_excess || part->newest_record_ms < 0) /* its times prove nothing */
        return false;
    if (part->first < whole->first || part->end > whole->end)
        return false;
    return part->newest_ms < whole->oldest_ms;
}

bool tier_entries_contradict(const struct tier_entry *a, const struct tier_entry *b)
{
    if (a->version > 0 || b->version > 0) /* an erasure changes sizes and times */
        return false;
    if (a->first == b->first && a->first_ms != b->first_ms)
        return true;
    /* The size of an entry with excess is not that of its range. */
    bool is_same_range =
        a->first == b->first && a->end == b->end && !a->has_excess && !b->has_excess;
    if (is_same_range && a->size_bytes != b->size_bytes)
        return true;
    return is_within_but_older(a, b) || is_within_but_older(b, a);
}

/* ---- a manifest as a plain list ---- */

/* The cache and the list of damage tell blocks apart by their digests, so each gets its own. */
static struct tier_part missing_part(int64_t first, int64_t end, int64_t newest_ms)
{
    struct tier_part part = {.entry = tier_placeholder(first, end, newest_ms), .is_missing = true};
    uint8_t offsets[16];
    be64_put(offsets, (uint64_t)first);
    be64_put(offsets + 8, (uint64_t)end);
    SHA256(offsets, sizeof offsets, part.entry.digest);
    return part;
}

void tier_parts_close(struct tier_parts *parts, int64_t end, int64_t newest_ms)
{
    int64_t covered = parts->n > 0 ? parts->part[parts->n - 1].entry.end : parts->start;
    if (covered >= end)
        return;
    MEM_ROOM(parts->part, parts->n, parts->cap, 16);
    parts->part[parts->n++] = missing_part(covered, end, newest_ms);
}

void tier_parts_append(struct tier_parts *parts, struct tier_part part)
{
    int64_t first = part.entry.first;
    ASSERT(part.entry.level == TIER_LEVEL_OBJECT && max_i64(first, parts->start) < part.entry.end);
    while (parts->n > 0 && max_i64(parts->part[parts->n - 1].entry.first, parts->start) >= first)
        parts->n--;
    if (parts->n > 0)
        parts->part[parts->n - 1].entry = tier_entry_cut(parts->part[parts->n - 1].entry, first);
    tier_parts_close(parts, first, part.entry.newest_ms);
    MEM_ROOM(parts->part, parts->n, parts->cap, 16);
    parts->part[parts->n++] = part;
}

const struct tier_part *tier_parts_at(const struct tier_parts *parts, int64_t offset)
{
    size_t low = 0, high = parts->n;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (parts->part[middle].entry.end <= offset)
            low = middle + 1;
        else
            high = middle;
    }
    return low < parts->n && parts->part[low].entry.first <= offset ? &parts->part[low] : NULL;
}

void tier_parts_free(struct tier_parts *parts)
{
    mem_free(parts->part);
    *parts = (struct tier_parts){.start = parts->start};
}

bool tier_gaps_exclude(struct slice gaps, struct tier_gap *range)
{
    struct tier_gap gap;
    for (int64_t before = -1; range->first != before;) { /* they are not sorted */
        before = range->first;
        for (struct slice rest = gaps; tier_gap_take(&rest, &gap);)
            if (gap.first <= range->first)
                range->first = max_i64(range->first, gap.end);
    }
    for (struct slice rest = gaps; tier_gap_take(&rest, &gap);)
        if (gap.first > range->first && gap.first < gap.end)
            range->end = min_i64(range->end, gap.first);
    return range->first < range->end;
}

/* ---- filling the holes ---- */

struct covering {
    const struct tier_names *objects;
    size_t next;                   /* the first object that begins above the offsets so far */
    const struct tier_entry *best; /* of those before it, the one that reaches furthest */
    uint64_t least_version;
};

/* All valid objects have the same records, except that a higher version lacks erased ones. */
static bool reaches_further(const struct tier_entry *a, const struct tier_entry *than)
{
    if (a->end != than->end)
        return a->end > than->end;
    return a->version >= than->version;
}

static const struct tier_entry *object_with(struct covering *c, int64_t offset)
{
    for (; c->next < c->objects->n && c->objects->file[c->next].entry.first <= offset; c->next++) {
        const struct tier_listed *o = &c->objects->file[c->next];
        if (!o->is_described || o->is_damaged)
            continue;
        if (!c->best || reaches_further(&o->entry, c->best))
            c->best = &o->entry;
    }
    return c->best && c->best->end > offset ? c->best : NULL;
}

/* Offsets in a gap were given up, so no object is sought for them. An object is cut at the end of
 * the hole, because the manifest's own objects are known to be of the current history. */
static void cover_hole(struct covering *c, struct tier_gap hole, struct slice gaps,
                       struct tier_parts *out)
{
    for (struct tier_gap rest = hole; tier_gaps_exclude(gaps, &rest); rest.end = hole.end) {
        const struct tier_entry *object = object_with(c, rest.first);
        if (!object) {
            rest.first = c->next < c->objects->n ? c->objects->file[c->next].entry.first : hole.end;
            continue;
        }
        tier_parts_append(out, (struct tier_part){.entry = tier_entry_cut(*object, hole.end)});
        c->least_version = min_u64(c->least_version, object->version);
        rest.first = object->end;
    }
}

uint64_t tier_cover(const struct tier_parts *known, const struct tier_names *objects,
                    struct slice gaps, struct tier_parts *out)
{
    struct covering c = {.objects = objects, .least_version = UINT64_MAX};
    for (size_t i = 0; i < known->n; i++) {
        const struct tier_entry *e = &known->part[i].entry;
        tier_parts_append(out, known->part[i]);
        if (known->part[i].is_missing)
            cover_hole(&c, (struct tier_gap){max_i64(e->first, known->start), e->end}, gaps, out);
        tier_parts_close(out, e->end, e->newest_ms);
    }
    return c.least_version;
}
