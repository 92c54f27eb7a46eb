/* A redrive with --where or --set, or one in which a consumer group's letters may stay. The
 * selected records of a partition are collected in a window of limited size, which is divided into
 * chunks (chunk.h). All other records stay where they are.
 */
#include "commands/records/redrive/chunk.h"

#include "base/mem.h"
#include "base/minmax.h"
#include "commands/records/redrive/parts.h"
#include "policy/delivery/quarantine.h"

#include <inttypes.h>
#include <stdlib.h>

enum {
    WINDOW_RECORDS_MAX = 10000,
    WINDOW_BYTES = 768 << 10,  /* a retry topic takes 1 MiB by default */
    QUEUE_SPAN_OFFSETS = 1024, /* a queue takes the letters of one page (queue/format.h) */
    EXTENSIONS_MAX = 10,
};

struct selection {
    struct redrive *r;
    struct redrive_scan scan;
    struct arena arena; /* for the window's records */
    struct selected *item;
    size_t n, cap, size_bytes;
    size_t chunk_max; /* in records */
    struct chunk chunk;
    /* Of the batch that is being read: */
    int64_t batch_offset;
    bool is_for_queue, is_by_queue;
};

/* ---- sending a window ---- */

static int compare_selected(const void *a, const void *b)
{
    const struct selected *x = a, *y = b;
    if (x->is_for_queue != y->is_for_queue)
        return x->is_for_queue - y->is_for_queue;
    if (x->destination != y->destination)
        return x->destination - y->destination;
    if (x->order != y->order)
        return x->order < y->order ? -1 : 1;
    return (x->offset > y->offset) - (x->offset < y->offset);
}

/* May `next` follow `last` in the chunk that begins with `first`? */
static bool continues_chunk(const struct selection *s, const struct selected *first,
                            const struct selected *last, const struct selected *next)
{
    if (next->is_for_queue != first->is_for_queue || next->destination != first->destination)
        return false;
    if (next->is_for_queue)
        return first->order >= 0 && next->order > last->order &&
               next->order - first->order < QUEUE_SPAN_OFFSETS;
    /* A record that was rejected again can be older than those before it, so its key must be
     * compared after these are stored. */
    return !s->r->is_keyed || !next->was_rejected_again || next->batch_offset == last->batch_offset;
}

static size_t chunk_length(const struct selection *s, size_t from)
{
    const struct selected *first = &s->item[from];
    size_t n = 1;
    while (from + n < s->n && n < s->chunk_max &&
           continues_chunk(s, first, &first[n - 1], &first[n]))
        n++;
    return n;
}

static int send_chunks(struct selection *s, struct err *err)
{
    struct chunk *c = &s->chunk;
    int rc = 0;
    qsort(s->item, s->n, sizeof *s->item, compare_selected);
    for (size_t from = 0; from < s->n && rc == 0 && !s->scan.waits && !redrive_is_stopped(s->r);) {
        c->item = &s->item[from];
        c->n = chunk_length(s, from);
        rc = chunk_send(c, err);
        s->scan.waits = c->waits;
        if (c->is_too_large)
            s->chunk_max = c->n / 2;
        else
            from += c->n;
        progress_step(&s->r->progress, s->r->counts.seen + s->r->counts.unselected, s->r->total);
    }
    return rc;
}

/* All records below `end` have been read. Deleting those that are resolved frees their space, and
 * keeps the state small. */
static int send_window(struct selection *s, int64_t end, struct err *err)
{
    struct redrive *r = s->r;
    int rc = s->n > 0 ? send_chunks(s, err) : 0;
    for (const struct selected *one = s->item; one < s->item + s->n; one++) {
        if (one->fate != SELECTED_RESOLVED)
            redrive_scan_note_staying(&s->scan, one->offset);
        r->counts.undecided += one->fate == SELECTED_PENDING && s->scan.waits;
    }
    s->n = s->size_bytes = 0;
    arena_reset(&s->arena);
    int64_t start = redrive_scan_new_start(&s->scan, end);
    if (rc != 0 || r->is_dry_run || start <= r->partition.start)
        return rc;
    rc = redrive_delete_before(r, start, err);
    return rc == ERR_DENIED ? 0 : rc; /* they are hidden until somebody else deletes them */
}

/* ---- filling it ---- */

static int route(struct selection *s, const struct wire_batch *batch, struct selected *one,
                 struct err *err)
{
    const struct redrive *r = s->r;
    struct slice text;
    if (s->batch_offset != batch->base_offset) {
        s->batch_offset = batch->base_offset;
        s->is_for_queue = redrive_goes_to_queue(r, batch);
        s->is_by_queue =
            s->is_for_queue && redrive_is_of_queue(batch, slice_str(r->name), slice_str(r->group));
        s->chunk.codec = wire_batch_codec(batch);
    }
    one->is_for_queue = s->is_for_queue;
    one->is_by_queue = s->is_by_queue;
    one->origin = one->destination = r->partition.index;
    one->order = one->offset;
    if (one->is_for_queue) {
        bool has_offset = wire_record_header_find(&one->record, DEAD_LETTER_OFFSET, &text);
        one->order = has_offset ? slice_to_int(text, OFFSET_SET_END_MAX) : -1;
    }
    if (r->group != NULL)
        return 0;
    if (!redrive_find_origin(&one->record, &one->origin))
        return err_set(err, ERR_CORRUPT,
                       "offset %" PRId64 " of the quarantine does not name its source partition",
                       one->offset);
    one->destination = redrive_partition_of(r->layout, one->record.key, one->origin);
    return 0;
}

static int take_record(void *arg, const struct wire_batch *batch, const struct wire_record *record,
                       int64_t offset, struct err *err)
{
    struct selection *s = arg;
    size_t size_bytes = record->key.n + record->value.n + record->headers.n;
    if (s->n == WINDOW_RECORDS_MAX || (s->n > 0 && s->size_bytes + size_bytes > WINDOW_BYTES)) {
        int rc = send_window(s, offset, err);
        if (rc != 0)
            return rc;
    }
    struct selected one = {.record = {.timestamp_delta = wire_record_timestamp(batch, record),
                                      .key = arena_copy(&s->arena, record->key),
                                      .value = arena_copy(&s->arena, record->value),
                                      .headers_count = record->headers_count,
                                      .headers = arena_copy(&s->arena, record->headers)},
                           .offset = offset,
                           .batch_offset = batch->base_offset,
                           .was_rejected_again = batch->producer_id >= QUARANTINE_PRODUCER_ID};
    if (s->r->superseded.of_consumers)
        one.stored = superseded_describe_letter(batch, s->scan.stored);
    int rc = route(s, batch, &one, err);
    if (rc != 0)
        return rc;
    MEM_ROOM(s->item, s->n, s->cap, 64);
    s->item[s->n++] = one;
    s->size_bytes += size_bytes;
    return 0;
}

/* ---- partitions ---- */

/* A redrive of all records that has run meanwhile has appended those that it could not store to
 * the source. Raises *end to include them, if somebody else has raised the log start. */
static int extend(struct selection *s, int64_t *end, struct err *err)
{
    struct redrive *r = s->r;
    int64_t start = 0, now_end = 0;
    int rc = redrive_source_offsets(r, r->partition.index, &start, &now_end, err);
    if (rc != 0 || start <= r->partition.start || now_end == *end)
        return rc;
    rc = redrive_await_turn(r, err);
    if (rc == 0)
        rc = redrive_source_offsets(r, r->partition.index, &r->partition.start, end, err);
    s->scan.next = max_i64(s->scan.next, r->partition.start);
    redrive_forget_keys(r);
    return rc;
}

/* Records that this run has stored must be resolved when it ends, whoever does it. */
static int end_claim(struct redrive *r, struct err *err)
{
    int rc = redrive_release(r, err);
    for (int i = 0; rc == ERR_CONFLICT && r->partition.is_fenced && i < REDRIVE_FENCED_MAX; i++) {
        rc = redrive_await_turn(r, err);
        if (rc == 0)
            rc = redrive_release(r, err);
    }
    return rc;
}

static int select_up_to(struct selection *s, int64_t end, struct err *err)
{
    struct err ignored;
    int rc = redrive_scan(&s->scan, end, err);
    if (rc == 0)
        rc = send_window(s, s->scan.next, err);
    int ended = end_claim(s->r, rc == 0 ? err : &ignored);
    return rc != 0 ? rc : ended;
}

static int select_in_partition(struct selection *s, int32_t partition, struct redrive_bounds bounds,
                               struct err *err)
{
    struct redrive *r = s->r;
    redrive_enter_partition(r, partition);
    r->partition.start = bounds.start;
    s->scan = (struct redrive_scan){.r = r, .take = take_record, .arg = s, .next = bounds.start};
    s->batch_offset = -1;
    int rc = r->is_dry_run ? redrive_load_state(r, err) : redrive_await_turn(r, err);
    for (int i = 0; rc == 0 && i < EXTENSIONS_MAX; i++) {
        int64_t end = bounds.end;
        rc = select_up_to(s, end, err);
        if (rc != 0 || r->is_dry_run || s->scan.next < end || s->scan.waits)
            break;
        rc = extend(s, &bounds.end, err);
        if (bounds.end == end)
            break;
    }
    return rc;
}

int redrive_selection(struct redrive *r, const struct redrive_bounds *bounds, int32_t n,
                      struct err *err)
{
    struct selection s = {.r = r, .chunk_max = WINDOW_RECORDS_MAX, .chunk = {.r = r}};
    int rc = 0;
    for (int32_t i = 0; i < n && rc == 0 && !redrive_is_stopped(r); i++)
        if (bounds[i].start < bounds[i].end)
            rc = select_in_partition(&s, i, bounds[i], err);
    arena_free(&s.arena);
    mem_free(s.item);
    return rc;
}
