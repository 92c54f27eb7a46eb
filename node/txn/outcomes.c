#include "txn/outcomes.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/map.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "txn/limits.h"

#include <string.h>
#include <sys/queue.h>

/* A transaction, from its first batch until its marker has settled below the high watermark. */
struct span {
    struct writer *writer;
    int64_t first_offset, since_ms;
    int64_t last_offset;    /* none of its records is above this */
    TAILQ_ENTRY(span) link; /* by first offset */
};

struct writer {
    int64_t id, last_ms;
    int64_t marker_offset; /* its last marker is not above this */
    struct span *open;     /* the transaction that has no marker yet */
    struct txn_last last;
    struct txn_permit permit;
    size_t unsettled;
    TAILQ_ENTRY(writer) link;
};

/* A marker at or above the high watermark. */
struct unsettled {
    int64_t offset;
    struct writer *writer;
    struct span *span; /* NULL: no transaction was open */
    struct txn_last before;
};

struct txn_outcomes {
    struct map writers;
    TAILQ_HEAD(, writer) by_age;
    TAILQ_HEAD(spans, span) spans;
    size_t spans_n;
    struct unsettled *marker; /* by offset */
    size_t markers_n, markers_cap;
    int64_t settled_offset; /* offset after the last settled marker */
    /* The greatest distance from a transaction's first offset to a marker that decides it. The note
     * lacks it, so it covers only the markers from measured_from on. */
    int64_t longest_span, measured_from;
    struct txn_aborted aborted;
};

static const struct txn_last no_marker = {.number = -1, .coordinator_epoch = -1, .epoch = -1};

struct txn_outcomes *txn_outcomes_new(uint64_t seed)
{
    struct txn_outcomes *o = MEM_NEW(struct txn_outcomes);
    map_init(&o->writers, seed);
    TAILQ_INIT(&o->by_age);
    TAILQ_INIT(&o->spans);
    return o;
}

/* ---- writers ---- */

static struct writer *writer_find(const struct txn_outcomes *o, int64_t id)
{
    return o ? map_get(&o->writers, slice_of(&id, sizeof id)) : NULL;
}

static void writer_link(struct txn_outcomes *o, struct writer *w, int64_t now_ms)
{
    w->last_ms = now_ms;
    TAILQ_INSERT_TAIL(&o->by_age, w, link);
}

/* Forgets up to `most` writers that have been idle since `until_ms`. A writer that is still
 * needed is marked as active instead. */
static void writers_forget(struct txn_outcomes *o, int64_t until_ms, size_t most, int64_t now_ms)
{
    for (struct writer *w; most > 0 && (w = TAILQ_FIRST(&o->by_age)) && w->last_ms <= until_ms;
         most--) {
        TAILQ_REMOVE(&o->by_age, w, link);
        if (w->open || w->unsettled) {
            writer_link(o, w, now_ms);
            continue;
        }
        map_remove(&o->writers, slice_of(&w->id, sizeof w->id));
        mem_free(w);
    }
}

static struct writer *writer_new(struct txn_outcomes *o, int64_t id, int64_t now_ms)
{
    struct writer *w = MEM_NEW(struct writer);
    w->id = id;
    w->last = no_marker;
    w->marker_offset = -1;
    w->permit.number = -1;
    map_put(&o->writers, slice_of(&w->id, sizeof w->id), w);
    writer_link(o, w, now_ms);
    return w;
}

static struct writer *writer_heard(struct txn_outcomes *o, int64_t id, int64_t now_ms)
{
    struct writer *w = writer_find(o, id);
    if (w) {
        TAILQ_REMOVE(&o->by_age, w, link);
        writer_link(o, w, now_ms);
        return w;
    }
    if (o->writers.n >= TXN_PRODUCERS_KEPT)
        writers_forget(o, o->writers.n >= TXN_PRODUCERS_MAX ? now_ms : now_ms - TXN_RETRY_MS, 2,
                       now_ms);
    return writer_new(o, id, now_ms);
}

void txn_outcomes_expire(struct txn_outcomes *o, int64_t now_ms)
{
    writers_forget(o, now_ms - TXN_WRITER_EXPIRY_MS, o->writers.n, now_ms);
}

struct txn_writer txn_outcomes_writer(const struct txn_outcomes *o, int64_t producer_id)
{
    const struct writer *w = writer_find(o, producer_id);
    return (struct txn_writer){w && w->open ? w->open->first_offset : -1, w ? w->last : no_marker};
}

void txn_outcomes_permit(struct txn_outcomes *o, int64_t producer_id,
                         const struct txn_permit *permit, int64_t now_ms)
{
    struct writer *w = writer_heard(o, producer_id, now_ms);
    if (permit->number >= w->permit.number)
        w->permit = *permit;
}

int64_t txn_outcomes_permitted(const struct txn_outcomes *o, int64_t producer_id, int16_t epoch,
                               int32_t leader_epoch)
{
    const struct writer *w = writer_find(o, producer_id);
    if (!w || w->permit.leader_epoch != leader_epoch || w->permit.epoch != epoch)
        return -1;
    return w->last.number < w->permit.number && w->last.number >= w->permit.after ? w->permit.number
                                                                                  : -1;
}

bool txn_outcomes_permit_is_of(const struct txn_outcomes *o, int64_t producer_id, uint64_t id_hash)
{
    const struct writer *w = writer_find(o, producer_id);
    return w && w->permit.id_hash == id_hash;
}

/* ---- the log ---- */

static struct span *span_new(struct txn_outcomes *o, struct writer *w, int64_t offset,
                             int64_t now_ms)
{
    struct span *s = MEM_NEW(struct span);
    *s = (struct span){
        .writer = w, .first_offset = offset, .since_ms = now_ms, .last_offset = INT64_MAX};
    TAILQ_INSERT_TAIL(&o->spans, s, link);
    o->spans_n++;
    return s;
}

static void span_free(struct txn_outcomes *o, struct span *s)
{
    TAILQ_REMOVE(&o->spans, s, link);
    o->spans_n--;
    mem_free(s);
}

void txn_outcomes_batch(struct txn_outcomes *o, int64_t producer_id, int64_t offset,
                        int64_t last_offset, int64_t now_ms)
{
    struct writer *w = writer_heard(o, producer_id, now_ms);
    if (!w->open)
        w->open = span_new(o, w, offset, now_ms);
    w->open->last_offset = last_offset;
}

static void marker_add(struct txn_outcomes *o, const struct unsettled *u)
{
    MEM_ROOM(o->marker, o->markers_n, o->markers_cap, 4);
    o->marker[o->markers_n++] = *u;
    u->writer->unsettled++;
}

void txn_outcomes_marker(struct txn_outcomes *o, const struct txn_marker *m, int64_t offset,
                         int64_t now_ms)
{
    struct writer *w = writer_heard(o, m->producer_id, now_ms);
    int64_t first =
        min_i64(w->open ? w->open->first_offset : offset, txn_aborted_first_revoked(m->index));
    o->longest_span = max_i64(o->longest_span, offset - max_i64(first, 0));
    if (m->index.n)
        txn_aborted_listed(&o->aborted, offset, m->index);
    if (w->open && !m->commit)
        txn_aborted_add(&o->aborted, &(struct txn_abort){w->id, w->open->first_offset, offset,
                                                         TAILQ_FIRST(&o->spans)->first_offset});
    marker_add(o, &(struct unsettled){offset, w, w->open, w->last});
    w->open = NULL;
    w->marker_offset = offset;
    if (m->number >= 0)
        w->last = (struct txn_last){m->number, m->coordinator_epoch, m->epoch, m->had};
    else
        w->permit.number = -1; /* the permit must be requested again */
}

void txn_outcomes_settle(struct txn_outcomes *o, int64_t high_watermark)
{
    size_t n = 0;
    for (; n < o->markers_n && o->marker[n].offset < high_watermark; n++) {
        o->marker[n].writer->unsettled--;
        o->settled_offset = o->marker[n].offset + 1;
        if (o->marker[n].span)
            span_free(o, o->marker[n].span);
    }
    o->markers_n -= n;
    if (n)
        memmove(o->marker, o->marker + n, o->markers_n * sizeof *o->marker);
}

void txn_outcomes_bound(struct txn_outcomes *o, int64_t end_offset)
{
    for (struct span *s = TAILQ_FIRST(&o->spans); s; s = TAILQ_NEXT(s, link))
        s->last_offset = min_i64(s->last_offset, end_offset - 1);
}

bool txn_outcomes_forget_deleted(struct txn_outcomes *o, int64_t begun_below, int64_t start_offset)
{
    size_t before_n = o->spans_n;
    for (struct span *s = TAILQ_FIRST(&o->spans), *next; s && s->first_offset < begun_below;
         s = next) {
        next = TAILQ_NEXT(s, link);
        if (s->writer->open != s || s->last_offset >= start_offset)
            continue;
        s->writer->open = NULL;
        span_free(o, s);
    }
    return o->spans_n < before_n;
}

bool txn_outcomes_truncate(struct txn_outcomes *o, int64_t end_offset)
{
    const struct txn_aborted *a = &o->aborted;
    if (end_offset < o->settled_offset ||
        (a->revocations_n > 0 && a->revocation[a->revocations_n - 1].listed_offset >= end_offset))
        return false;
    while (o->markers_n && o->marker[o->markers_n - 1].offset >= end_offset) {
        const struct unsettled *u = &o->marker[--o->markers_n];
        u->writer->unsettled--;
        u->writer->last = u->before;
        u->writer->open = u->span; /* a later transaction's span is freed below */
    }
    for (struct span *s; (s = TAILQ_LAST(&o->spans, spans)) && s->first_offset >= end_offset;) {
        if (s->writer->open == s)
            s->writer->open = NULL;
        span_free(o, s);
    }
    txn_outcomes_bound(o, end_offset);
    txn_aborted_truncate(&o->aborted, end_offset);
    return true;
}

int64_t txn_outcomes_first_open(const struct txn_outcomes *o, int64_t *since_ms)
{
    const struct span *first = TAILQ_FIRST(&o->spans);
    if (since_ms && first)
        *since_ms = first->since_ms;
    return first ? first->first_offset : INT64_MAX;
}

int64_t txn_outcomes_first_unended(const struct txn_outcomes *o)
{
    for (const struct span *s = TAILQ_FIRST(&o->spans); s; s = TAILQ_NEXT(s, link))
        if (s->writer->open == s)
            return s->first_offset;
    return INT64_MAX;
}

bool txn_outcomes_takes_batch(const struct txn_outcomes *o, int64_t producer_id)
{
    return o->spans_n < TXN_OPEN_MAX || txn_outcomes_writer(o, producer_id).open_offset >= 0;
}

bool txn_outcomes_takes_marker(const struct txn_outcomes *o)
{
    return o->markers_n < TXN_UNSETTLED_MAX;
}

void txn_outcomes_each_open(const struct txn_outcomes *o,
                            void (*visit)(void *arg, int64_t producer_id), void *arg)
{
    for (const struct span *s = TAILQ_FIRST(&o->spans); s; s = TAILQ_NEXT(s, link))
        if (s->writer->open == s)
            visit(arg, s->writer->id);
}

int64_t txn_outcomes_last_marker(const struct txn_outcomes *o)
{
    if (!o)
        return -1;
    return o->markers_n > 0 ? o->marker[o->markers_n - 1].offset : o->settled_offset - 1;
}

int64_t txn_outcomes_markers_end(const struct txn_outcomes *o, int64_t offset)
{
    int64_t end = txn_outcomes_last_marker(o) + 1;
    if (!o || end - offset <= o->longest_span)
        return end;
    return min_i64(end, max_i64(offset + o->longest_span, o->measured_from));
}

void txn_outcomes_each_ended(const struct txn_outcomes *o, int64_t from,
                             void (*visit)(void *arg, int64_t producer_id, int64_t number),
                             void *arg)
{
    for (const struct writer *w = TAILQ_FIRST(&o->by_age); w; w = TAILQ_NEXT(w, link))
        if (w->last.number >= 0 && w->marker_offset >= from)
            visit(arg, w->id, w->last.number);
}

struct txn_aborted *txn_outcomes_aborted(struct txn_outcomes *o)
{
    return &o->aborted;
}

/* ---- the note ---- */

enum {
    LAST_BYTES = 15,
    WRITER_BYTES = 8 + LAST_BYTES,
    SPAN_BYTES = 17,
    MARKER_BYTES = 24 + LAST_BYTES
};

static void last_encode(const struct txn_last *l, struct bytes *out)
{
    bytes_add_be64(out, (uint64_t)l->number);
    bytes_add_be32(out, (uint32_t)l->coordinator_epoch);
    bytes_add_be16(out, (uint16_t)l->epoch);
    bytes_add_u8(out, l->had);
}

static struct txn_last last_decode(const uint8_t *p)
{
    return (struct txn_last){(int64_t)be64_get(p), (int32_t)be32_get(p + 8),
                             (int16_t)be16_get(p + 12), p[14] != 0};
}

static size_t part_begin(struct bytes *out)
{
    bytes_add_be32(out, 0);
    return out->n;
}

static void part_end(struct bytes *out, size_t begin)
{
    be32_put(out->p + begin - 4, (uint32_t)(out->n - begin));
}

void txn_outcomes_encode(const struct txn_outcomes *o, struct bytes *out)
{
    bytes_add_be64(out, (uint64_t)o->settled_offset);
    size_t begin = part_begin(out);
    for (const struct writer *w = TAILQ_FIRST(&o->by_age); w; w = TAILQ_NEXT(w, link)) {
        bytes_add_be64(out, (uint64_t)w->id);
        last_encode(&w->last, out);
    }
    part_end(out, begin);
    begin = part_begin(out);
    for (const struct span *s = TAILQ_FIRST(&o->spans); s; s = TAILQ_NEXT(s, link)) {
        bytes_add_be64(out, (uint64_t)s->writer->id);
        bytes_add_be64(out, (uint64_t)s->first_offset);
        bytes_add_u8(out, s->writer->open == s);
    }
    part_end(out, begin);
    begin = part_begin(out);
    for (size_t i = 0; i < o->markers_n; i++) {
        const struct unsettled *u = &o->marker[i];
        bytes_add_be64(out, (uint64_t)u->writer->id);
        bytes_add_be64(out, (uint64_t)u->offset);
        bytes_add_be64(out, (uint64_t)(u->span ? u->span->first_offset : -1));
        last_encode(&u->before, out);
    }
    part_end(out, begin);
    begin = part_begin(out);
    for (size_t i = 0; i < o->aborted.index_n; i++)
        bytes_add_be64(out, (uint64_t)o->aborted.index[i]);
    part_end(out, begin);
    txn_aborted_unlisted(&o->aborted, out);
}

static bool part_take(struct slice *in, size_t item_bytes, struct slice *part)
{
    size_t n = in->n >= 4 ? be32_get(in->p) : 0;
    if (in->n < 4 || in->n - 4 < n || n % item_bytes)
        return false;
    *part = slice_of(in->p + 4, n);
    *in = slice_of(part->p + n, in->n - 4 - n);
    return true;
}

static bool writers_decode(struct txn_outcomes *o, struct slice part, int64_t now_ms)
{
    for (const uint8_t *p = part.p; p < part.p + part.n; p += WRITER_BYTES) {
        if (writer_find(o, (int64_t)be64_get(p)))
            return false;
        writer_new(o, (int64_t)be64_get(p), now_ms)->last = last_decode(p + 8);
    }
    return true;
}

/* `ended` receives the spans that have a marker, keyed by their encoded first offset. */
static bool spans_decode(struct txn_outcomes *o, struct slice part, struct map *ended,
                         int64_t now_ms)
{
    for (const uint8_t *p = part.p; p < part.p + part.n; p += SPAN_BYTES) {
        struct writer *w = writer_find(o, (int64_t)be64_get(p));
        int64_t first = (int64_t)be64_get(p + 8);
        const struct span *last = TAILQ_LAST(&o->spans, spans);
        if (!w || w->open || first <= (last ? last->first_offset : -1))
            return false;
        struct span *s = span_new(o, w, first, now_ms);
        if (p[16])
            w->open = s;
        else
            map_put(ended, slice_of(p + 8, 8), s);
    }
    return true;
}

static bool markers_decode(struct txn_outcomes *o, struct slice part, struct map *ended)
{
    int64_t least = o->settled_offset;
    for (const uint8_t *p = part.p; p < part.p + part.n; p += MARKER_BYTES) {
        struct unsettled u = {(int64_t)be64_get(p + 8), writer_find(o, (int64_t)be64_get(p)),
                              map_remove(ended, slice_of(p + 16, 8)), last_decode(p + 24)};
        if (!u.writer || u.offset < least || u.offset == INT64_MAX ||
            (u.span && (u.span->writer != u.writer || u.span->first_offset >= u.offset)))
            return false;
        least = u.offset + 1;
        marker_add(o, &u);
    }
    return ended->n == 0;
}

bool txn_outcomes_decode(struct txn_outcomes *o, struct slice in, txn_list_at list, void *arg,
                         int64_t now_ms)
{
    struct slice writers, spans, markers, index;
    struct map ended;
    if (in.n < 8)
        return false;
    o->settled_offset = (int64_t)be64_get(in.p);
    if (o->settled_offset < 0)
        return false;
    in = slice_of(in.p + 8, in.n - 8);
    map_init(&ended, o->writers.seed);
    bool ok = part_take(&in, WRITER_BYTES, &writers) && part_take(&in, SPAN_BYTES, &spans) &&
              part_take(&in, MARKER_BYTES, &markers) && part_take(&in, 8, &index) &&
              writers_decode(o, writers, now_ms) && spans_decode(o, spans, &ended, now_ms) &&
              markers_decode(o, markers, &ended);
    map_free(&ended);
    if (!ok)
        return false;
    for (struct writer *w = TAILQ_FIRST(&o->by_age); w; w = TAILQ_NEXT(w, link))
        w->marker_offset = txn_outcomes_last_marker(o);
    o->measured_from = txn_outcomes_last_marker(o) + 1;
    for (size_t at = 0; at < index.n; at += 8) {
        int64_t offset = (int64_t)be64_get(index.p + at);
        struct slice listed = list(arg, offset);
        txn_aborted_add_list(&o->aborted, listed);
        if (listed.n)
            txn_aborted_listed(&o->aborted, offset, listed);
    }
    txn_aborted_add_list(&o->aborted, in);
    return true;
}

void txn_outcomes_free(struct txn_outcomes *o)
{
    if (!o)
        return;
    for (struct span *s = TAILQ_FIRST(&o->spans), *next; s; s = next) {
        next = TAILQ_NEXT(s, link);
        mem_free(s);
    }
    for (struct writer *w = TAILQ_FIRST(&o->by_age), *next; w; w = next) {
        next = TAILQ_NEXT(w, link);
        mem_free(w);
    }
    map_free(&o->writers);
    mem_free(o->marker);
    txn_aborted_free(&o->aborted);
    mem_free(o);
}

void txn_outcomes_check_invariants(const struct txn_outcomes *o)
{
    size_t spans = 0, held = 0, writers = 0, unsettled = 0;
    for (const struct span *s = TAILQ_FIRST(&o->spans); s; s = TAILQ_NEXT(s, link), spans++)
        ASSERT(!TAILQ_NEXT(s, link) || s->first_offset < TAILQ_NEXT(s, link)->first_offset);
    for (const struct writer *w = TAILQ_FIRST(&o->by_age); w; w = TAILQ_NEXT(w, link), writers++) {
        held += w->open != NULL;
        unsettled += w->unsettled;
    }
    for (size_t i = 0; i < o->markers_n; i++) {
        held += o->marker[i].span != NULL;
        ASSERT(o->marker[i].offset >= (i ? o->marker[i - 1].offset + 1 : o->settled_offset));
    }
    ASSERT(spans == held && spans == o->spans_n && writers == o->writers.n &&
           unsettled == o->markers_n);
}
