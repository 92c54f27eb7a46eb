/* Compaction of one batch. A round sees only decided transactions, so it removes aborted records
 * and turns committed ones into plain records, which need no marker. The time at which
 * tombstones and markers may be purged is stored in their batch's header (KIP-534). */
#include "log/clean_round.h"

#include "base/codec.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "wire/batch_filter.h"
#include "wire/removed_ids.h"

#include <stdlib.h>

/* ---- producers and their transactions ---- */

void clean_round_aborted(struct clean_round *r, int64_t producer_id, int64_t first, int64_t last)
{
    MEM_ROOM(r->aborted, r->aborted_n, r->aborted_cap, 16);
    r->aborted[r->aborted_n++] = (struct clean_aborted){producer_id, first, last};
}

void clean_round_producer(struct clean_round *r, int64_t producer_id, int64_t oldest_offset)
{
    bool seeks = oldest_offset >= r->input[r->inputs_n - 1].end;
    MEM_ROOM(r->producer, r->producers_n, r->producers_cap, 16);
    r->producer[r->producers_n++] =
        (struct clean_producer){producer_id, seeks ? 0 : oldest_offset, seeks};
}

/* A producer's transactions do not overlap, so an offset compares equal to the one containing
 * it. */
static int by_transaction(const void *a, const void *b)
{
    const struct clean_aborted *x = a, *y = b;
    if (x->producer_id != y->producer_id) {
        return x->producer_id < y->producer_id ? -1 : 1;
    }
    return (x->first > y->last) - (x->last < y->first);
}

static int by_producer(const void *a, const void *b)
{
    const struct clean_producer *x = a, *y = b;
    return (x->id > y->id) - (x->id < y->id);
}

void clean_lists_sort(struct clean_round *r)
{
    if (r->aborted_n) {
        qsort(r->aborted, r->aborted_n, sizeof *r->aborted, by_transaction);
    }
    if (r->producers_n) {
        qsort(r->producer, r->producers_n, sizeof *r->producer, by_producer);
    }
}

static bool is_aborted(const struct clean_round *r, const struct wire_batch *b)
{
    struct clean_aborted at = {b->producer_id, b->base_offset, b->base_offset};
    return (b->attributes & WIRE_BATCH_TRANSACTIONAL) && r->aborted_n &&
           bsearch(&at, r->aborted, r->aborted_n, sizeof at, by_transaction);
}

static struct clean_producer *producer_of(const struct clean_round *r, const struct wire_batch *b)
{
    struct clean_producer key = {.id = b->producer_id};
    if (b->producer_id < 0 || !r->producers_n) {
        return NULL;
    }
    return bsearch(&key, r->producer, r->producers_n, sizeof key, by_producer);
}

/* ---- records ---- */

static int records_of(struct clean_round *r, const struct wire_batch *b,
                      struct wire_record_iter *it)
{
    if (b->records_count)
        return wire_record_iter_open(it, b, LOG_DECOMPRESS_MAX_BYTES, r->codec, &r->records,
                                     &r->err);
    wire_record_iter_init(it, SLICE_LIT(""), b, false);
    return 0;
}

/* Iterates over a batch's records and hashes their keys in groups, to prefetch from a map that
 * is far larger than the CPU caches. */
enum { WALK_RECORDS = 32 };
struct walk {
    struct wire_record_iter it;
    int code; /* result of the iterator's last step */
    size_t at, n;
    struct keyed {
        struct wire_record record;
        struct clean_hashed key; /* set if the record has a key and there is a map */
    } ahead[WALK_RECORDS];
};

static void walk_begin(struct clean_round *r, const struct wire_batch *b, struct walk *w)
{
    int e = records_of(r, b, &w->it);
    w->code = e ? e : 1;
    w->at = w->n = 0;
}

/* Returns NULL at the end, with w->code set to 0 or to an error. */
static const struct keyed *walk_next(struct clean_round *r, struct walk *w)
{
    if (w->at == w->n) {
        w->at = w->n = 0;
        while (w->code == 1 && w->n < WALK_RECORDS &&
               (w->code = wire_record_next(&w->it, &w->ahead[w->n].record, &r->err)) == 1) {
            struct keyed *k = &w->ahead[w->n++];
            k->key = k->record.key.p && r->keys.slot ? clean_keys_hash(&r->keys, k->record.key)
                                                     : (struct clean_hashed){0};
        }
    }
    return w->at < w->n ? &w->ahead[w->at++] : NULL;
}

int clean_batch_keys(struct clean_round *r, const struct wire_batch *b)
{
    struct walk w;
    if (b->attributes & WIRE_BATCH_CONTROL) {
        return 0;
    }
    struct clean_producer *producer = producer_of(r, b);
    if (producer && producer->seeks) {
        producer->from = b->base_offset;
    }
    /* Cleaned records have superseded the older ones already, and aborted ones never do. */
    if (wire_batch_last_offset(b) < r->from || is_aborted(r, b)) {
        return 0;
    }
    walk_begin(r, b, &w);
    for (const struct keyed *k; (k = walk_next(r, &w));) {
        int64_t offset = wire_record_offset(b, &k->record);
        if (offset >= r->keys_end) {
            return 0;
        }
        if (k->record.key.p && offset >= r->from && !clean_keys_put(&r->keys, k->key, offset)) {
            r->keys_end = offset;
            return 0;
        }
    }
    return w.code;
}

/* Summary of a batch's surviving records. r->stays has a flag for each record. */
struct sifted {
    struct wire_record_iter records; /* positioned at the first record */
    int32_t n;
    int64_t newest;
    bool deletes;   /* a tombstone or marker is kept */
    bool keeps_ids; /* those of its removed records, in r->removed_ids */
};

/* ---- the IDs of removed records ---- */

/* Begins r->removed_ids with the batch's own list, unless its IDs have expired or are of another
 * definition. Returns false if the batch needs no list. */
static bool ids_begin(struct clean_round *r, const struct wire_batch *b)
{
    struct bytes *list = &r->removed_ids;
    if (r->ids.keep_ms == 0 || (b->attributes & WIRE_BATCH_CONTROL) ||
        b->max_timestamp <= r->time_ms - r->ids.keep_ms) {
        return false;
    }
    if (!wire_removed_ids_get(b, list) || be64_get(list->p) != r->ids.rule) {
        bytes_clear(list);
        bytes_add_be64(list, r->ids.rule);
    }
    return true;
}

static void ids_add(struct clean_round *r, const struct wire_record *record)
{
    uint8_t entry[WIRE_REMOVED_ID_BYTES];
    be32_put(entry, (uint32_t)record->offset_delta);
    if (r->ids.encode(r->ids.ctx, record, entry + 4)) {
        bytes_add(&r->removed_ids, entry, sizeof entry);
    }
}

static size_t ids_count(const struct clean_round *r, const struct sifted *f)
{
    return f->keeps_ids ? r->removed_ids.n / WIRE_REMOVED_ID_BYTES : 0;
}

static int by_offset_delta(const void *a, const void *b)
{
    return memcmp(a, b, 4);
}

static void ids_attach(struct clean_round *r, size_t n)
{
    qsort(r->removed_ids.p + WIRE_REMOVED_RULE_BYTES, n, WIRE_REMOVED_ID_BYTES, by_offset_delta);
    wire_removed_ids_attach(&r->made, 0, bytes_slice(&r->removed_ids));
}

static void note_horizon(struct clean_output *o, int64_t horizon_ms)
{
    if (!o->horizon_ms || horizon_ms < o->horizon_ms) {
        o->horizon_ms = horizon_ms;
    }
}

/* ---- the records that stay ---- */

/* May a tombstone or marker be purged? An earlier round must have put a horizon in its batch's base
 * timestamp. That time must have passed, and no replica may still need the record. */
static bool is_over(const struct clean_round *r, const struct wire_batch *b, int64_t offset)
{
    return (b->attributes & WIRE_BATCH_DELETE_HORIZON) && b->base_timestamp <= r->time_ms &&
           offset < r->purge_below;
}

static void list_removed(struct clean_output *o, int64_t offset)
{
    ASSERT(offset >= o->removed_end);
    if (o->removed.n > 0 && offset == o->removed_end) {
        o->removed.n = o->length_at;
    } else {
        bytes_add_varint(&o->removed, (uint64_t)(offset - o->removed_end));
        o->length_at = o->removed.n;
        o->removed_from = offset;
    }
    o->removed_end = offset + 1;
    bytes_add_varint(&o->removed, (uint64_t)(o->removed_end - o->removed_from));
}

bool clean_round_removals(const struct clean_round *r, struct clean_removals *out)
{
    *out = (struct clean_removals){.rest = bytes_slice(&r->out.removed), .last = -1};
    return r->phase == PHASE_MADE && !r->code && r->out.removed_records > 0;
}

bool clean_round_lists_removed(const struct clean_round *r)
{
    return r->lists_removed;
}

static int64_t take_number(struct slice *rest)
{
    enum { VARINT_MAX_BYTES = 10 };
    uint64_t number = 0;
    size_t n = varint_get(rest->p, slice_end(*rest), VARINT_MAX_BYTES, &number);
    ASSERT(n > 0);
    *rest = slice_from(*rest, n);
    return (int64_t)number;
}

bool clean_removals_next(struct clean_removals *it)
{
    if (it->rest.n == 0) {
        return false;
    }
    it->first = it->last + 1 + take_number(&it->rest);
    it->last = it->first + take_number(&it->rest) - 1;
    return true;
}

static int sift(struct clean_round *r, const struct wire_batch *b, bool pinned, struct sifted *out)
{
    struct walk w;
    bool marker = b->attributes & WIRE_BATCH_CONTROL;
    walk_begin(r, b, &w);
    out->records = w.it;
    out->keeps_ids = ids_begin(r, b);
    bytes_clear(&r->stays);
    for (const struct keyed *k; (k = walk_next(r, &w));) {
        const struct wire_record *record = &k->record;
        int64_t offset = wire_record_offset(b, record), time = wire_record_timestamp(b, record);
        bool keyed = !marker && record->key.p;
        bool deletes = marker || (keyed && !record->value.p);

        /* A record goes if the round has read a later one with its key. */
        bool stays = !keyed || clean_keys_get(&r->keys, k->key) <= offset;

        /* A tombstone or marker also goes after its time, except a remembered producer's marker. */
        bool may_expire = deletes && !(marker && pinned);
        if (stays && may_expire && is_over(r, b, offset)) {
            stays = false;
            r->out.purged = offset + 1;
            r->out.purged_records++;
        }
        bytes_add_u8(&r->stays, stays);
        if (stays) {
            out->n++;
            out->deletes |= deletes;
            out->newest = max_i64(out->newest, time);
        } else if (r->lists_removed && offset >= r->out.removed_end) {
            list_removed(&r->out, offset);
        }
        if (!stays && out->keeps_ids) {
            ids_add(r, record);
        }
    }
    /* The window of IDs counts from the header's time, which can be later than any record's. */
    if ((out->n && (out->keeps_ids || (b->attributes & WIRE_BATCH_LOG_APPEND_TIME))) ||
        ids_count(r, out) > 0) {
        out->newest = b->max_timestamp;
    }
    return w.code;
}

/* Rebuilds the batch with header `h` and the surviving records, which keep their offsets. */
static int rebuild(struct clean_round *r, const struct wire_batch *b, const struct wire_batch *h,
                   struct sifted *f)
{
    struct wire_batch_builder bb;
    struct wire_record record;
    wire_rebuild_begin(&bb, b);
    bb.attributes = (int16_t)(h->attributes & ~WIRE_BATCH_CODEC_MASK);
    bb.base_timestamp = h->base_timestamp;
    bb.max_timestamp = f->newest;
    if (ids_count(r, f) > 0) {
        bb.codec = WIRE_CODEC_GZIP;
    }
    while (f->n && wire_record_next(&f->records, &record, NULL) == 1) {
        if (r->stays.p[record.index]) {
            wire_rebuild_keep(&bb, b, &record);
        }
    }
    int e = wire_rebuild_finish(&bb, b, &r->made, &r->err);
    wire_batch_builder_free(&bb);
    if (e) {
        return e;
    }
    if (ids_count(r, f) > 0) {
        ids_attach(r, ids_count(r, f));
    }
    if (r->made.n > b->bytes.n && r->made.n > r->batch_bytes) { /* followers would reject it */
        return err_set(&r->err, ERR_LIMIT, "after recompression it would have %zu bytes",
                       r->made.n);
    }
    return 0;
}

/* Computes the attributes and base timestamp of the compacted batch. */
static struct wire_batch header_of(const struct clean_round *r, const struct wire_batch *b,
                                   const struct sifted *f)
{
    struct wire_batch h = *b;
    if (!(b->attributes & WIRE_BATCH_CONTROL)) {
        h.attributes &= ~WIRE_BATCH_TRANSACTIONAL;
    }
    if (!f->n) {
        h.attributes = 0;
        h.base_timestamp = -1;
    } else if (f->deletes && !(b->attributes & WIRE_BATCH_DELETE_HORIZON) &&
               wire_batch_last_offset(b) < r->keys_end) {
        /* Its time begins only when this round has removed the older records of its keys. */
        h.attributes |= WIRE_BATCH_DELETE_HORIZON;
        h.base_timestamp = r->horizon_ms;
    }
    return h;
}

int clean_batch_left(struct clean_round *r, const struct wire_batch *b, struct clean_left *out)
{
    const struct clean_producer *producer = producer_of(r, b);
    bool marker = b->attributes & WIRE_BATCH_CONTROL;
    bool pinned = producer && b->base_offset >= producer->from;
    struct sifted f = {.newest = -1};
    if (b->base_offset >= r->young_from) {
        *out = (struct clean_left){.bytes = b->bytes};
        return 0;
    }
    /* No record of an aborted transaction stays, except its marker. */
    int e = 0;
    if (marker || !is_aborted(r, b)) {
        e = sift(r, b, pinned, &f);
    }
    if (e) {
        return e;
    }
    r->out.removed_records += (uint64_t)(b->records_count - f.n);
    *out = (struct clean_left){.may_grow = !pinned && !marker};
    /* Of an emptied batch, only the IDs stay, and a remembered producer's sequence number. */
    size_t ids_n = ids_count(r, &f);
    if (!f.n && !ids_n && (!pinned || marker)) {
        return 0;
    }
    struct wire_batch h = header_of(r, b, &f);
    if (f.deletes && (h.attributes & WIRE_BATCH_DELETE_HORIZON) && !(marker && pinned)) {
        note_horizon(&r->out, h.base_timestamp);
    }
    if (ids_n > 0) {
        note_horizon(&r->out,
                     min_i64(b->max_timestamp, INT64_MAX - r->ids.keep_ms) + r->ids.keep_ms);
    }
    /* A list that a client has made up would begin to count if its batch were extended. */
    bool has_same_ids =
        ids_n > 0 ? ids_n == wire_removed_ids_count(b) : !wire_removed_ids_are_claimed(b);
    bool whole = f.n == b->records_count && h.base_timestamp == b->base_timestamp &&
                 f.newest == b->max_timestamp && has_same_ids;
    if (whole && (h.attributes == b->attributes || (!f.n && ids_n > 0))) {
        out->bytes = b->bytes;
        return 0;
    }
    bytes_clear(&r->made);
    if (whole && f.n) {
        bytes_add_slice(&r->made, b->bytes);
        wire_batch_set_attributes(r->made.p, r->made.n, h.attributes);
    } else {
        e = rebuild(r, b, &h, &f);
    }
    out->bytes = bytes_slice(&r->made);
    return e;
}
