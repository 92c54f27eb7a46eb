#include "trace/tiered.h"

#include "base/buf.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "policy/masks/erasure_digest.h"
#include "tier/find_last.h"
#include "tier/ids.h"
#include "tier/piece.h"
#include "trace/batch_search.h"
#include "trace/record_item.h"

#include <sys/queue.h>

enum { FETCH_ROUNDS = 8 }; /* objects that a slot takes in one call */

struct part {
    const struct view_topic *topic;
    struct plog_id id;
    uint64_t rules;
    struct tier_cursor cursor; /* past the objects that have been begun */
    bool is_begun;             /* all of them have been */
    bool has_failed, has_undecodable;
    STAILQ_ENTRY(part) link;
};

/* Works through one object. */
struct slot {
    struct part *part; /* NULL: the slot is free */
    struct tier_entry object;
    int64_t first;           /* the offsets to be searched lie between this and the object's end */
    struct buf *footer;      /* these two are references */
    struct buf *piece;       /* that waits for tiered_examine */
    struct tier_block block; /* of the footer */
    bool has_index;          /* the buckets have been obtained, or done without */
    bool reads_all;
    size_t hashes_done;
    struct entries positions; /* of the batches to be read, in the upper halves */
    uint32_t at;              /* the number of the current piece */
};

struct tiered {
    struct tiered_query query;
    uint64_t id_hash; /* the only element of `hashes`, unless there is a reader */
    struct entries hashes;
    struct arena arena;
    struct part **part;
    size_t parts_n, parts_cap;
    STAILQ_HEAD(, part) turns; /* those with further objects */
    struct slot slot[TIERED_OBJECTS_AT_ONCE];
    uint64_t bytes;
    uint32_t failures;
    struct record_ids *ids;
    struct batch_reader reader;
};

struct tiered *tiered_new(const struct tiered_query *query)
{
    struct tiered *s = MEM_NEW(struct tiered);
    s->query = *query;
    s->id_hash = (uint64_t)erasure_index_hash(query->id) << 32;
    s->hashes = (struct entries){.item = &s->id_hash, .n = 1};
    s->ids = record_ids_new();
    arena_init(&s->arena, 0);
    STAILQ_INIT(&s->turns);
    return s;
}

void tiered_add(struct tiered *s, const struct view_topic *topic, const struct plog_id *id,
                int64_t below)
{
    const struct timeline *t = s->query.reader ? &(struct timeline){0} : s->query.timeline;
    struct part *p = arena_alloc(&s->arena, sizeof *p);
    *p = (struct part){.topic = topic,
                       .id = *id,
                       .rules = record_ids_digest(s->query.view, topic),
                       .cursor = {.since_ms = t->since_ms ? t->since_ms : INT64_MIN,
                                  .until_ms = t->until_ms ? t->until_ms : INT64_MAX,
                                  .below = below,
                                  .newest_ms = INT64_MAX}};
    if (s->parts_n == s->parts_cap) {
        s->parts_cap = 2 * s->parts_cap + 16;
        s->part = (struct part **)mem_realloc((void *)s->part, s->parts_cap * sizeof(void *));
    }
    s->part[s->parts_n++] = p;
    STAILQ_INSERT_TAIL(&s->turns, p, link);
}

static void slot_clear(struct slot *slot)
{
    buf_unref(slot->footer);
    mem_free(slot->positions.item);
    buf_unref(slot->piece);
    *slot = (struct slot){0};
}

static void fail(struct tiered *s, struct part *p)
{
    p->has_failed = true;
    s->failures++;
}

/* ---- choosing objects ---- */

struct manifest_source {
    const struct tiered_host *host;
    const struct part *part;
};

static enum tier_result manifest_get(void *arg, const struct tier_entry *entry, struct slice *out)
{
    const struct manifest_source *m = arg;
    struct buf *bytes;
    enum tier_result result = m->host->get(m->host->arg, &m->part->id, entry, entry, &bytes);
    if (result == TIER_FOUND)
        *out = buf_bytes(bytes);
    return result;
}

/* Each call uses the current row, because a commit deletes the root of the previous one. */
static enum tier_result next_object(const struct tiered_host *host, struct part *p,
                                    struct tier_entry *out)
{
    struct manifest_source m = {host, p};
    struct partition_tier row;
    if (!host->row(host->arg, &p->id, &row))
        return TIER_FAILED;
    return tier_find_last(&(struct tier_source){manifest_get, &m}, &row, &p->cursor, out);
}

static bool may_begin(const struct tiered *s)
{
    return !STAILQ_EMPTY(&s->turns) && s->bytes < s->query.max_bytes &&
           s->failures < TIERED_FAILURES_MAX;
}

/* The partitions take turns. Those that wait for their manifest stay in front, so that a bounded
 * number of manifests is on its way. Returns whether anything has changed. */
static bool begin_object(struct tiered *s, const struct tiered_host *host, struct slot *slot,
                         struct part **waiting)
{
    struct part *p = *waiting ? STAILQ_NEXT(*waiting, link) : STAILQ_FIRST(&s->turns);
    if (!p)
        return false;
    enum tier_result result = next_object(host, p, &slot->object);
    if (result == TIER_WAIT) {
        *waiting = p;
        return false;
    }
    STAILQ_REMOVE(&s->turns, p, part, link);
    p->is_begun = result != TIER_FOUND;
    if (result == TIER_FAILED)
        fail(s, p);
    if (result == TIER_FOUND) {
        STAILQ_INSERT_TAIL(&s->turns, p, link);
        slot->part = p;
        slot->first = p->cursor.below;
    }
    return true;
}

/* ---- one object ---- */

static enum tier_result block_get(struct tiered *s, const struct tiered_host *host,
                                  const struct slot *slot, const struct tier_entry *entry,
                                  struct buf **out)
{
    struct buf *bytes;
    enum tier_result result = host->get(host->arg, &slot->part->id, entry, &slot->object, &bytes);
    if (result == TIER_FOUND) {
        *out = buf_ref(bytes);
        s->bytes += bytes->n;
    }
    return result;
}

/* An index that was built under other rules, or cannot be read, is not used. TIER_NONE: no record
 * has the ID. */
static enum tier_result index_get(struct tiered *s, const struct tiered_host *host,
                                  struct slot *slot)
{
    const struct entries *hashes = s->query.reader ? s->query.reader->hashes : &s->hashes;
    struct tier_ids_head head;
    struct tier_entry entry;
    struct buf *bucket;
    slot->reads_all =
        !hashes || !tier_ids_open(&slot->block, &head) || head.rules != slot->part->rules;
    if (slot->reads_all)
        return TIER_FOUND;
    slot->part->has_undecodable |= head.has_undecodable;
    for (; slot->hashes_done < hashes->n; slot->hashes_done++) {
        uint32_t hash =
            record_ids_rehash((uint32_t)(hashes->item[slot->hashes_done] >> 32), head.key);
        if (!tier_ids_bucket(&slot->block, hash, &entry))
            continue;
        enum tier_result result = block_get(s, host, slot, &entry, &bucket);
        if (result != TIER_FOUND) {
            slot->reads_all = result != TIER_WAIT;
            return slot->reads_all ? TIER_FOUND : TIER_WAIT;
        }
        uint32_t position;
        for (uint64_t least = 0; tier_ids_next(buf_bytes(bucket), hash, least, &position);
             least = position + UINT64_C(1))
            entries_add(&slot->positions, position, 0);
        buf_unref(bucket);
    }
    entries_sort(&slot->positions);
    return slot->positions.n ? TIER_FOUND : TIER_NONE;
}

static bool wants_offsets(const struct tiered *s, int64_t first, int64_t end)
{
    return !s->query.reader || s->query.reader->wants(s->query.reader->arg, first, end);
}

static bool may_have_id(const struct slot *slot, uint64_t position, uint64_t size_bytes)
{
    const struct entries *e = &slot->positions;
    size_t low = 0, high = e->n;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (e->item[middle] >> 32 < position)
            low = middle + 1;
        else
            high = middle;
    }
    return slot->reads_all || (low < e->n && e->item[low] >> 32 < position + size_bytes);
}

/* TIER_FOUND: it has a piece to be examined. TIER_NONE: there are no more. */
static enum tier_result slot_advance(struct tiered *s, const struct tiered_host *host,
                                     struct slot *slot)
{
    if (!wants_offsets(s, slot->first, slot->object.end))
        return TIER_NONE;
    enum tier_result result =
        slot->footer ? TIER_FOUND : block_get(s, host, slot, &slot->object, &slot->footer);
    if (result != TIER_FOUND)
        return result;
    if (!tier_block_open(buf_bytes(slot->footer), &slot->block))
        return TIER_FAILED;
    result = slot->has_index ? TIER_FOUND : index_get(s, host, slot);
    if (result != TIER_FOUND)
        return result;
    slot->has_index = true;
    for (; slot->at < slot->block.entries_n; slot->at++) {
        struct tier_entry piece = tier_block_entry(&slot->block, slot->at);
        if (piece.first >= slot->object.end || piece.end <= slot->first ||
            piece.newest_record_ms < slot->part->cursor.since_ms ||
            !wants_offsets(s, piece.first, piece.end) ||
            !may_have_id(slot, piece.position, piece.block_bytes))
            continue;
        result = block_get(s, host, slot, &piece, &slot->piece);
        if (result != TIER_FAILED)
            return result;
        fail(s, slot->part);
        if (s->failures >= TIERED_FAILURES_MAX)
            break;
    }
    return TIER_NONE;
}

enum tiered_state tiered_fetch(struct tiered *s, const struct tiered_host *host)
{
    struct part *waiting = NULL;
    bool has_advanced = false, is_busy = false;
    for (struct slot *slot = s->slot; slot < s->slot + TIERED_OBJECTS_AT_ONCE; slot++) {
        for (int round = 0; round < FETCH_ROUNDS && !slot->piece; round++) {
            if (!slot->part && !(may_begin(s) && begin_object(s, host, slot, &waiting)))
                break;
            uint64_t bytes = s->bytes;
            enum tier_result result = slot->part ? slot_advance(s, host, slot) : TIER_NONE;
            has_advanced |= result != TIER_WAIT || s->bytes > bytes;
            if (result == TIER_WAIT)
                break;
            if (result == TIER_FAILED)
                fail(s, slot->part);
            if (result != TIER_FOUND)
                slot_clear(slot);
        }
        is_busy |= slot->part != NULL;
    }
    return !is_busy && !may_begin(s) ? TIERED_DONE : has_advanced ? TIERED_ADVANCED : TIERED_WAITS;
}

/* ---- reading records ---- */

struct examining {
    struct tiered *search;
    const struct slot *slot;
};

/* Only records below the last stable offset are tiered, so no transaction is open. */
static void found(void *arg, const struct wire_batch *b, const struct wire_record *record,
                  const struct record_id *id)
{
    const struct examining *e = arg;
    const struct tiered_query *q = &e->search->query;
    struct timeline_item *item =
        record_item_add(q->timeline, &(struct record_hit){.view = q->view,
                                                          .topic = e->slot->part->topic,
                                                          .partition = &e->slot->part->id,
                                                          .batch = b,
                                                          .record = record,
                                                          .id = id});
    if (!item || !item->is_transactional)
        return;
    struct slice aborted = tier_block_section(&e->slot->block, TIER_SECTION_ABORTED);
    item->transaction =
        tier_aborted_has(aborted, b->producer_id, item->offset) ? "aborted" : "committed";
}

static void pass_to_reader(const struct tiered_reader *reader, const struct slot *slot,
                           const struct wire_batch *b)
{
    struct slice aborted = tier_block_section(&slot->block, TIER_SECTION_ABORTED);
    reader->read(reader->arg, b, slot->first, slot->object.end,
                 b && (b->attributes & WIRE_BATCH_TRANSACTIONAL) &&
                     tier_aborted_has(aborted, b->producer_id, b->base_offset));
}

/* Returns false if it is too late. */
static bool examine_piece(struct tiered *s, struct slot *slot, bool (*is_late)(void *arg),
                          void *arg)
{
    struct part *p = slot->part;
    struct examining e = {s, slot};
    struct index_search q = {.id = s->query.id,
                             .below = slot->object.end,
                             .found = found,
                             .arg = &e,
                             .undecodable = &p->has_undecodable};
    struct slice rest = buf_bytes(slot->piece);
    uint64_t position = tier_block_entry(&slot->block, slot->at).position;
    struct log_batch head;
    record_ids_select(s->ids, s->query.view, p->topic);
    for (struct slice bytes; tier_batch_take(&rest, &bytes, &head); position += bytes.n) {
        struct wire_batch batch;
        if (!may_have_id(slot, position, bytes.n))
            continue;
        if (is_late(arg))
            return false;
        bool is_parsed = wire_batch_parse(bytes, &batch, NULL) == 0;
        if (s->query.reader)
            pass_to_reader(s->query.reader, slot, is_parsed ? &batch : NULL);
        else if (is_parsed)
            batch_search(&s->reader, s->ids, p->topic, p->id.partition, slot->first, &batch, &q);
        else
            p->has_undecodable = true;
    }
    return true;
}

void tiered_examine(struct tiered *s, bool (*is_late)(void *arg), void *arg)
{
    for (struct slot *slot = s->slot; slot < s->slot + TIERED_OBJECTS_AT_ONCE; slot++) {
        if (!slot->piece)
            continue;
        if (!examine_piece(s, slot, is_late, arg))
            return;
        buf_unref(slot->piece);
        slot->piece = NULL;
        slot->at++;
    }
}

/* ---- the end ---- */

bool tiered_has_failed(const struct tiered *s)
{
    return s->failures > 0;
}

static void add_gap(const struct tiered *s, const struct part *p, bool is_stalled)
{
    struct timeline *t = s->query.timeline;
    bool is_open = !p->is_begun;
    int64_t newest_ms = is_open ? max_i64(p->cursor.newest_ms, 0) : 0;
    for (const struct slot *slot = s->slot; slot < s->slot + TIERED_OBJECTS_AT_ONCE; slot++) {
        is_open |= slot->part == p;
        newest_ms = slot->part == p ? max_i64(newest_ms, slot->object.newest_record_ms) : newest_ms;
    }
    if (p->has_failed || (is_open && (is_stalled || s->failures >= TIERED_FAILURES_MAX)))
        timeline_add_gap(t, "tier-store", p->topic->name, p->id.partition);
    else if (is_open)
        timeline_add_gap_until(t, "tier-limit", p->topic->name, p->id.partition,
                               newest_ms < p->cursor.until_ms ? newest_ms + 1 : t->until_ms);
    else if (p->has_undecodable)
        timeline_add_gap(t, "undecodable", p->topic->name, p->id.partition);
}

void tiered_end(struct tiered *s, bool is_stalled)
{
    for (size_t i = 0; i < s->parts_n && !s->query.reader; i++)
        add_gap(s, s->part[i], is_stalled);
    for (size_t i = 0; i < TIERED_OBJECTS_AT_ONCE; i++)
        slot_clear(&s->slot[i]);
    batch_reader_free(&s->reader);
    record_ids_free(s->ids);
    arena_free(&s->arena);
    mem_free((void *)s->part);
    mem_free(s);
}
