#include "tier/format.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/minmax.h"

#include <inttypes.h>
#include <openssl/sha.h>
#include <stdio.h>

#define BLOCK_MAGIC "WRT1"

enum { HEAD_BYTES = 8, SECTION_HEAD_BYTES = 8, END_AT = 16 };

/* Sums of sizes below this cannot overflow. */
static const int64_t total_max = INT64_C(1) << 61;

/* ---- blocks ---- */

bool tier_block_open(struct slice bytes, struct tier_block *out)
{
    if (bytes.n < HEAD_BYTES || !slice_starts(bytes, SLICE_LIT(BLOCK_MAGIC)))
        return false;
    uint64_t n = be32_get(bytes.p + 4);
    if (n * TIER_ENTRY_BYTES > bytes.n - HEAD_BYTES)
        return false;
    out->entries_n = (uint32_t)n;
    out->entries = slice_of(bytes.p + HEAD_BYTES, n * TIER_ENTRY_BYTES);
    out->sections = slice_from(bytes, HEAD_BYTES + out->entries.n);
    return true;
}

struct tier_entry tier_block_entry(const struct tier_block *block, uint32_t i)
{
    ASSERT(i < block->entries_n);
    const uint8_t *p = block->entries.p + (size_t)i * TIER_ENTRY_BYTES;
    struct tier_entry e = {.level = p[0],
                           .has_excess = p[1] != 0,
                           .leader_epoch = (int32_t)be32_get(p + 4),
                           .first = (int64_t)be64_get(p + 8),
                           .end = (int64_t)be64_get(p + END_AT),
                           .first_ms = (int64_t)be64_get(p + 24),
                           .newest_ms = (int64_t)be64_get(p + 32),
                           .size_bytes = (int64_t)be64_get(p + 40),
                           .objects = (int64_t)be64_get(p + 48),
                           .version = be64_get(p + 56),
                           .position = be32_get(p + 64),
                           .block_bytes = be32_get(p + 68),
                           .oldest_ms = (int64_t)be64_get(p + 104),
                           .newest_record_ms = (int64_t)be64_get(p + 112)};
    memcpy(e.digest, p + 72, sizeof e.digest);
    return e;
}

static void entry_write(struct bytes *out, const struct tier_entry *e)
{
    bytes_add_be32(out, (uint32_t)e->level << 24 | (uint32_t)e->has_excess << 16);
    bytes_add_be32(out, (uint32_t)e->leader_epoch);
    bytes_add_be64(out, (uint64_t)e->first);
    bytes_add_be64(out, (uint64_t)e->end);
    bytes_add_be64(out, (uint64_t)e->first_ms);
    bytes_add_be64(out, (uint64_t)e->newest_ms);
    bytes_add_be64(out, (uint64_t)e->size_bytes);
    bytes_add_be64(out, (uint64_t)e->objects);
    bytes_add_be64(out, e->version);
    bytes_add_be32(out, e->position);
    bytes_add_be32(out, e->block_bytes);
    bytes_add(out, e->digest, sizeof e->digest);
    bytes_add_be64(out, (uint64_t)e->oldest_ms);
    bytes_add_be64(out, (uint64_t)e->newest_record_ms);
}

static bool section_take(struct slice *rest, uint32_t *tag, struct slice *content)
{
    if (rest->n < SECTION_HEAD_BYTES || be32_get(rest->p + 4) > rest->n - SECTION_HEAD_BYTES)
        return false;
    *tag = be32_get(rest->p);
    *content = slice_of(rest->p + SECTION_HEAD_BYTES, be32_get(rest->p + 4));
    *rest = slice_from(*rest, SECTION_HEAD_BYTES + content->n);
    return true;
}

static bool entry_is_valid(const struct tier_entry *e, uint8_t parent_level)
{
    bool is_in_footer = parent_level == TIER_LEVEL_OBJECT;
    return e->level < parent_level && (e->level == TIER_LEVEL_PIECE) == is_in_footer &&
           e->first < e->end && e->size_bytes >= 0 && e->size_bytes < total_max &&
           e->objects >= 0 && e->objects < total_max && e->block_bytes > 0 &&
           e->block_bytes <= TIER_BLOCK_MAX_BYTES;
}

bool tier_block_is_valid(struct slice bytes, uint8_t level)
{
    struct tier_block block;
    struct slice content;
    uint32_t tag;
    int64_t end = 0, total = 0;
    if (!tier_block_open(bytes, &block))
        return false;
    for (uint32_t i = 0; i < block.entries_n; i++) {
        struct tier_entry e = tier_block_entry(&block, i);
        if (!entry_is_valid(&e, level) || e.first < end)
            return false;
        end = e.end;
        total += e.size_bytes + e.objects;
        if (total >= total_max)
            return false;
    }
    while (section_take(&block.sections, &tag, &content))
        ;
    return block.sections.n == 0;
}

uint32_t tier_block_search(const struct tier_block *block, int64_t offset)
{
    uint32_t low = 0, high = block->entries_n;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        const uint8_t *p = block->entries.p + (size_t)middle * TIER_ENTRY_BYTES;
        if ((int64_t)be64_get(p + END_AT) <= offset)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

struct slice tier_block_section(const struct tier_block *block, uint32_t tag)
{
    struct slice rest = block->sections, content;
    for (uint32_t found; section_take(&rest, &found, &content);)
        if (found == tag)
            return content;
    return SLICE_NULL;
}

void tier_block_write(struct bytes *out, const struct tier_entry *entry, size_t n)
{
    bytes_add_str(out, BLOCK_MAGIC);
    bytes_add_be32(out, (uint32_t)n);
    for (size_t i = 0; i < n; i++)
        entry_write(out, &entry[i]);
}

void tier_section_write(struct bytes *out, uint32_t tag, struct slice content)
{
    if (content.n == 0)
        return;
    bytes_add_be32(out, tag);
    bytes_add_be32(out, (uint32_t)content.n);
    bytes_add_slice(out, content);
}

struct tier_entry tier_entry_over(const struct tier_entry *entry, size_t n, uint8_t level,
                                  struct slice block)
{
    ASSERT(n > 0 && block.n <= TIER_BLOCK_MAX_BYTES);
    struct tier_entry over = {.level = level,
                              .first = entry->first,
                              .end = entry[n - 1].end,
                              .first_ms = entry->first_ms,
                              .newest_ms = -1,
                              .newest_record_ms = -1,
                              .oldest_ms = entry->oldest_ms,
                              .block_bytes = (uint32_t)block.n};
    for (size_t i = 0; i < n; i++) {
        over.newest_ms = max_i64(over.newest_ms, entry[i].newest_ms);
        over.newest_record_ms = max_i64(over.newest_record_ms, entry[i].newest_record_ms);
        over.oldest_ms = min_i64(over.oldest_ms, entry[i].oldest_ms);
        over.size_bytes += entry[i].size_bytes;
        over.objects += entry[i].objects;
        over.has_excess |= entry[i].has_excess;
    }
    SHA256(block.p, block.n, over.digest);
    return over;
}

struct tier_entry tier_entry_of_row(const struct partition_tier *row)
{
    struct tier_entry e = {.level = TIER_LEVEL_ROOT,
                           .end = row->end,
                           .newest_ms = row->newest_ms,
                           .leader_epoch = row->root.leader_epoch,
                           .version = row->root.version,
                           .block_bytes = row->root.size_bytes};
    memcpy(e.digest, row->root.digest, sizeof e.digest);
    return e;
}

struct tier_entry tier_entry_cut(struct tier_entry entry, int64_t end)
{
    entry.has_excess |= entry.end > end;
    entry.end = min_i64(entry.end, end);
    return entry;
}

struct tier_entry tier_placeholder(int64_t first, int64_t end, int64_t newest_ms)
{
    return (struct tier_entry){.level = TIER_LEVEL_OBJECT,
                               .first = first,
                               .end = end,
                               .first_ms = -1,
                               .newest_ms = newest_ms,
                               .newest_record_ms = -1,
                               .block_bytes = 1};
}

bool tier_entry_is_placeholder(const struct tier_entry *entry)
{
    return entry->level == TIER_LEVEL_OBJECT && entry->block_bytes == 1;
}

void tier_op_select_block(struct tier_op *op, const struct tier_entry *block)
{
    ASSERT(op->kind == TIER_OP_GET);
    op->position = block->position;
    op->size_bytes = block->block_bytes;
    op->is_footer = block->level == TIER_LEVEL_OBJECT;
    memcpy(op->digest, block->digest, sizeof op->digest);
}

/* ---- sections ---- */

void tier_aborted_write(struct bytes *out, struct tier_aborted aborted)
{
    bytes_add_be64(out, (uint64_t)aborted.producer_id);
    bytes_add_be64(out, (uint64_t)aborted.first_offset);
    bytes_add_be64(out, (uint64_t)aborted.last_offset);
}

bool tier_aborted_take(struct slice *section, struct tier_aborted *out)
{
    const uint8_t *p = section->p;
    if (section->n < TIER_ABORTED_BYTES)
        return false;
    *out = (struct tier_aborted){(int64_t)be64_get(p), (int64_t)be64_get(p + 8),
                                 (int64_t)be64_get(p + 16)};
    *section = slice_from(*section, TIER_ABORTED_BYTES);
    return true;
}

bool tier_aborted_has(struct slice section, int64_t producer_id, int64_t offset)
{
    for (struct tier_aborted a; tier_aborted_take(&section, &a) && a.first_offset <= offset;)
        if (a.producer_id == producer_id && offset <= a.last_offset)
            return true;
    return false;
}

void tier_gap_write(struct bytes *out, struct tier_gap gap)
{
    bytes_add_be64(out, (uint64_t)gap.first);
    bytes_add_be64(out, (uint64_t)gap.end);
}

bool tier_gap_take(struct slice *section, struct tier_gap *out)
{
    if (section->n < TIER_GAP_BYTES)
        return false;
    *out = (struct tier_gap){(int64_t)be64_get(section->p), (int64_t)be64_get(section->p + 8)};
    *section = slice_from(*section, TIER_GAP_BYTES);
    return true;
}

void tier_reference_write(struct bytes *out, const struct tier_entry *block)
{
    bytes_add_be32(out, block->position);
    bytes_add_be32(out, block->block_bytes);
    bytes_add(out, block->digest, sizeof block->digest);
}

bool tier_reference_at(struct slice list, size_t i, struct tier_entry *out)
{
    if (i >= list.n / TIER_REFERENCE_BYTES)
        return false;
    const uint8_t *p = list.p + i * TIER_REFERENCE_BYTES;
    *out = (struct tier_entry){.position = be32_get(p), .block_bytes = be32_get(p + 4)};
    memcpy(out->digest, p + 8, sizeof out->digest);
    return out->block_bytes <= TIER_BLOCK_MAX_BYTES;
}

/* ---- names ---- */

enum { NAME_NUMBERS_BYTES = 8 + 4 + 8 + 4 };

static void hex_text(const uint8_t *p, size_t n, char *out)
{
    for (size_t i = 0; i < n; i++)
        (void)snprintf(out + 2 * i, 3, "%02x", p[i]);
}

void tier_store_marker_name(struct slice cluster_id, uint64_t store_id, char out[TIER_NAME_MAX])
{
    (void)snprintf(out, TIER_NAME_MAX, "%.*s/store-%016llx", SLICE_FMT(cluster_id),
                   (unsigned long long)store_id);
}

void tier_prefix(struct slice cluster_id, const struct topic_id *topic, int32_t partition,
                 char out[TIER_PREFIX_MAX])
{
    char id[2 * sizeof topic->bytes + 1];
    hex_text(topic->bytes, sizeof topic->bytes, id);
    int n = partition < 0 ? snprintf(out, TIER_PREFIX_MAX, "%.*s/%s/", SLICE_FMT(cluster_id), id)
                          : snprintf(out, TIER_PREFIX_MAX, "%.*s/%s/%d/", SLICE_FMT(cluster_id), id,
                                     partition);
    ASSERT(cluster_id.n > 0 && n < TIER_PREFIX_MAX);
}

static const char *directory_of(uint8_t level)
{
    return level == TIER_LEVEL_OBJECT ? TIER_OBJECTS
           : level == TIER_LEVEL_ROOT ? TIER_ROOTS
                                      : "index/";
}

void tier_name(const char *prefix, const struct tier_entry *entry, bool is_copy,
               char out[TIER_NAME_MAX])
{
    char digest[2 * TIER_DIGEST_BYTES + 1];
    ASSERT(entry->level != TIER_LEVEL_PIECE);
    hex_text(entry->digest, sizeof entry->digest, digest);
    int n = snprintf(out, TIER_NAME_MAX, "%s%s%016" PRIx64 "-%08x-%016" PRIx64 "-%08x-%s%s", prefix,
                     directory_of(entry->level), (uint64_t)entry->first,
                     (unsigned)entry->leader_epoch, entry->version, (unsigned)entry->block_bytes,
                     digest, is_copy ? TIER_COPY_SUFFIX : "");
    ASSERT(n < TIER_NAME_MAX);
}

/* Removes n bytes in hexadecimal, and a hyphen after them. */
static bool hex_take(struct slice *s, uint8_t *out, size_t n)
{
    size_t got;
    if (s->n < 2 * n || !hex_get(slice_of(s->p, 2 * n), out, n, &got))
        return false;
    *s = slice_from(*s, 2 * n);
    (void)slice_take(s, "-");
    return true;
}

bool tier_name_parse(struct slice name, struct tier_entry *out)
{
    uint8_t number[NAME_NUMBERS_BYTES];
    char again[TIER_NAME_MAX];
    struct slice rest = name;
    *out = (struct tier_entry){0};
    out->level = slice_take(&rest, directory_of(TIER_LEVEL_OBJECT)) ? TIER_LEVEL_OBJECT
                 : slice_take(&rest, directory_of(TIER_LEVEL_PAGE)) ? TIER_LEVEL_PAGE
                 : slice_take(&rest, directory_of(TIER_LEVEL_ROOT)) ? TIER_LEVEL_ROOT
                                                                    : TIER_LEVEL_PIECE;
    if (out->level == TIER_LEVEL_PIECE || !hex_take(&rest, number, 8) ||
        !hex_take(&rest, number + 8, 4) || !hex_take(&rest, number + 12, 8) ||
        !hex_take(&rest, number + 20, 4) || !hex_take(&rest, out->digest, sizeof out->digest))
        return false;
    out->first = (int64_t)be64_get(number);
    out->leader_epoch = (int32_t)be32_get(number + 8);
    out->version = be64_get(number + 12);
    out->block_bytes = be32_get(number + 20);
    tier_name("", out, rest.n > 0 && out->level != TIER_LEVEL_OBJECT, again);
    return slice_eq_str(name, again) && out->first >= 0 && out->leader_epoch >= 0 &&
           out->block_bytes > 0 && out->block_bytes <= TIER_BLOCK_MAX_BYTES;
}

bool tier_name_eq(const struct tier_entry *a, const struct tier_entry *b)
{
    return strcmp(directory_of(a->level), directory_of(b->level)) == 0 && a->first == b->first &&
           a->leader_epoch == b->leader_epoch && a->version == b->version &&
           a->block_bytes == b->block_bytes && memcmp(a->digest, b->digest, sizeof a->digest) == 0;
}
