/* writ redrive --discard. It writes no records, so it needs no claim: one request resolves the
 * selected offsets of all partitions, and is what a second person approves. */
#include "commands/records/redrive/state.h"

#include "base/mem.h"
#include "cli/bodies.h"

enum { PASSES_MAX = 10 };

struct discard {
    struct redrive *r;
    struct arena arena;                  /* for the request */
    struct body_discard_request request; /* without the current partition */
    struct offset_set offsets;           /* of the current partition */
    size_t ranges_n;                     /* of the request */
    int64_t records;                     /* likewise */
    bool is_overtaken; /* another run has taken some records, and may have put them back */
};

static void close_partition(struct discard *d)
{
    const struct redrive_partition *p = &d->r->partition;
    struct bytes text = {0};
    if (d->offsets.n == 0)
        return;
    offset_set_write(&d->offsets, &text);
    *BODY_ADD(&d->request.partitions, &d->arena) =
        (struct body_discarded_partition){.partition = p->index,
                                          .history = p->state.history_ms,
                                          .offsets = arena_copy(&d->arena, bytes_slice(&text))};
    d->ranges_n += d->offsets.n;
    d->records += offset_set_size(&d->offsets);
    offset_set_free(&d->offsets);
    bytes_free(&text);
}

static int send_request(struct discard *d, struct err *err)
{
    struct redrive *r = d->r;
    struct bytes body = {0};
    struct answer a;
    const char *query = redrive_accepts(r, "loses-records") ? "accept=loses-records" : NULL;
    body_append(&body, BODY_VALUE(discard_request, &d->request));
    int rc = redrive_call(r, "POST", "discards", query, &body, &a, err);
    int64_t discarded = rc == 0 && a.status == 200 ? ANSWER_READ(&a, discard_result)->records : 0;
    if (rc == 0 && a.status != 200 && !redrive_state_has_moved(&a)) {
        r->exit_code = answer_tell(&a);
        rc = err_set(err, ERR_CONFLICT, "the records were not discarded");
    }
    r->counts.seen += (uint64_t)discarded;
    d->is_overtaken |= discarded < d->records;
    answer_free(&a);
    bytes_free(&body);
    return rc;
}

static int flush(struct discard *d, struct err *err)
{
    int rc = 0;
    close_partition(d);
    if (d->r->is_dry_run)
        d->r->counts.seen += (uint64_t)d->records;
    else if (d->records > 0)
        rc = send_request(d, err);
    d->request = (struct body_discard_request){0};
    d->ranges_n = 0;
    d->records = 0;
    arena_reset(&d->arena);
    return rc;
}

static int take_record(void *arg, const struct wire_batch *batch, const struct wire_record *record,
                       int64_t offset, struct err *err)
{
    struct discard *d = arg;
    (void)batch;
    (void)record;
    offset_set_add(&d->offsets, offset, offset + 1);
    return d->ranges_n + d->offsets.n < RESOLVED_STEP_RANGES_MAX ? 0 : flush(d, err);
}

/* Sets bounds->start to where the partition's remaining records will begin. */
static int scan_partition(struct discard *d, int32_t partition, struct redrive_bounds *bounds,
                          struct err *err)
{
    struct redrive *r = d->r;
    struct redrive_scan scan = {.r = r, .take = take_record, .arg = d};
    int64_t start = 0, end;
    redrive_enter_partition(r, partition);
    int rc = r->is_dry_run ? redrive_load_state(r, err) : redrive_await_turn(r, err);
    if (rc == 0)
        rc = redrive_source_offsets(r, partition, &scan.next, &bounds->end, err);
    int64_t first = scan.next;
    if (rc == 0)
        rc = redrive_scan(&scan, bounds->end, err);
    if (rc == 0)
        rc = redrive_source_offsets(r, partition, &start, &end, err);
    d->is_overtaken |= start > first && end > bounds->end;
    close_partition(d);
    bounds->start = redrive_scan_new_start(&scan, scan.next);
    return rc;
}

/* The records are discarded already, so this only frees their space. */
static void raise_log_starts(struct redrive *r, const struct redrive_bounds *before,
                             const struct redrive_bounds *after, int32_t n)
{
    struct err ignored;
    for (int32_t i = 0; i < n; i++) {
        redrive_enter_partition(r, i);
        if (after[i].start > before[i].start)
            (void)redrive_delete_before(r, after[i].start, &ignored);
    }
}

static int discard_once(struct discard *d, const struct redrive_bounds *bounds, int32_t n,
                        struct err *err)
{
    struct redrive *r = d->r;
    struct redrive_bounds *after = mem_zalloc((size_t)n + 1, sizeof *after);
    int rc = 0;
    d->is_overtaken = false;
    for (int32_t i = 0; i < n && rc == 0 && !redrive_is_stopped(r); i++)
        if (bounds[i].start < bounds[i].end)
            rc = scan_partition(d, i, &after[i], err);
    bool is_complete = rc == 0 && !redrive_is_stopped(r);
    if (is_complete)
        rc = flush(d, err);
    if (is_complete && rc == 0 && !r->is_dry_run && !d->is_overtaken)
        raise_log_starts(r, bounds, after, n);
    mem_free(after);
    return rc;
}

int redrive_discard(struct redrive *r, const struct redrive_bounds *bounds, int32_t n,
                    struct err *err)
{
    struct discard d = {.r = r};
    int rc = discard_once(&d, bounds, n, err);
    for (int i = 1; rc == 0 && d.is_overtaken && !r->is_dry_run && !redrive_is_stopped(r); i++) {
        /* The next pass meets the records that have stayed again. */
        uint64_t discarded = redrive_written(&r->counts);
        redrive_refusals_free(&r->counts.refused);
        r->counts = (struct redrive_counts){.seen = discarded};
        rc = i < PASSES_MAX ? discard_once(&d, bounds, n, err)
                            : err_set(err, ERR_CONFLICT, "another redrive is running");
    }
    offset_set_free(&d.offsets);
    arena_free(&d.arena);
    return rc;
}
