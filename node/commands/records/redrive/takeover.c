/* Runs take turns in a partition. One that has stopped leaves its claim, and the next finds out
 * what became of the claimed records before it makes its own. */
#include "commands/records/redrive/state.h"

#include "base/minmax.h"
#include "commands/records/redrive/parts.h"

enum {
    POLL_MS = 100,
    IDLE_MS = 2000, /* taking over is always safe, so this only spares the other run's time */
};

/* ---- the claim of a selection ---- */

/* For these two, `batch` is needed only with a claim of all records. */
static int find_in_queue(struct redrive *r, struct slice batch, bool *is_stored, struct err *err)
{
    redrive_prepare_queue(r);
    if (batch.p != NULL)
        r->queue.request.records = batch;
    r->queue.request.finds_only = r->queue.request.dry_run = true;
    int rc = redrive_send_to_queue(r, err);
    *is_stored = rc == 0 && r->queue.response.is_repeat;
    /* A queue that no longer exists will deliver nothing. */
    return rc == ERR_CONFLICT && !r->partition.is_fenced ? 0 : rc;
}

static int find_in_topic(struct redrive *r, int32_t partition, struct slice batch, bool *is_stored,
                         struct err *err)
{
    const struct wire_append_response *response = NULL;
    const struct wire_metadata_response_topic *t = kafka_topic(&r->k, r->topic);
    *is_stored = false;
    if (t != NULL && partition >= t->partitions_n)
        return 0;
    struct wire_append_request req = redrive_append_request(r, partition);
    req.purpose = WIRE_PURPOSE_REDRIVE_DRY_RUN;
    req.finds_only = true;
    req.records = batch;
    int rc = redrive_append(r, req, &response, err);
    *is_stored = rc == 0 && response->base_offset >= 0;
    return rc;
}

static int settle_selection(struct redrive *r, struct err *err)
{
    struct redrive_partition *p = &r->partition;
    const struct redrive_claim *claim = &p->state.claim;
    bool is_stored = false;
    int rc = redrive_step(r, claim, err); /* which fences its former holder */
    if (rc == 0 && claim->is_for_queue && r->group != NULL)
        rc = find_in_queue(r, SLICE_NULL, &is_stored, err);
    else if (rc == 0)
        rc = find_in_topic(r, claim->destination, SLICE_NULL, &is_stored, err);
    if (rc != 0) {
        p->may_have_stored = true;
        return rc;
    }
    if (is_stored) {
        offset_set_add_all(&p->resolves, &claim->offsets);
        p->records = offset_set_size(&claim->offsets);
    }
    return redrive_step(r, NULL, err);
}

/* ---- the claim of all records ---- */

struct first_batch {
    struct redrive *r;
    bool is_for_topic, is_stored; /* in any destination */
};

static int find_parts(struct first_batch *f, const struct wire_batch *b, struct err *err)
{
    struct redrive *r = f->r;
    struct redrive_parts parts = {0};
    int rc = redrive_parts_of(b, r->layout, &parts, err);
    for (size_t i = 0; i < parts.n && rc == 0 && !f->is_stored; i++)
        rc = find_in_topic(r, parts.part[i].partition, bytes_slice(&r->batch), &f->is_stored, err);
    redrive_parts_free(&parts);
    return rc;
}

static int find_batch(void *arg, const struct wire_batch *b, int64_t first, int64_t end,
                      bool *waits, struct err *err)
{
    struct first_batch *f = arg;
    struct redrive *r = f->r;
    struct wire_batch rest = {0};
    struct bytes room = {0};
    int rc = 0;
    (void)end;
    *waits = false;
    if (b != NULL) {
        rest = *b;
        rc = redrive_drop_deleted(&rest, first, &r->partition.state.offsets, &room, err);
    }
    if (rc == 0 && rest.records_count > 0) {
        redrive_whole_identify(r, &rest);
        f->is_for_topic = !redrive_goes_to_queue(r, &rest);
        if (!f->is_for_topic)
            rc = find_in_queue(r, bytes_slice(&r->batch), &f->is_stored, err);
        else if (r->group != NULL)
            rc = find_in_topic(r, r->partition.index, bytes_slice(&r->batch), &f->is_stored, err);
        else
            rc = find_parts(f, &rest, err);
    }
    bytes_free(&room);
    return rc;
}

/* Has the claim's former holder certainly written nothing of the batch at the log start? A topic's
 * leader first returns the records that it rejects to the source, and only sending the batch again
 * recognizes these. So the batch must have none. It changes r->counts. */
static int check_untouched(struct redrive *r, bool *is_untouched, struct err *err)
{
    struct first_batch f = {.r = r};
    int64_t start = 0, end = 0;
    int rc = redrive_source_offsets(r, r->partition.index, &start, &end, err);
    int64_t next = start;
    if (rc == 0 && start < end)
        rc = redrive_read(r, &next, start + 1, find_batch, &f, err);
    if (rc == 0 && f.is_for_topic && !f.is_stored) {
        redrive_forget_keys(r);
        r->is_dry_run = true;
        rc = redrive_whole_range(r, &(int64_t){start}, start + 1, err);
        r->is_dry_run = false;
        r->partition.records = 0;
    }
    const struct redrive_counts *n = &r->counts;
    bool returns_some = n->refused.n > 0 || (n->left_out > 0 && r->superseded.keeps);
    *is_untouched = rc == 0 && !f.is_stored && !returns_some && n->undecided == 0;
    redrive_refusals_free(&r->counts.refused);
    r->counts = (struct redrive_counts){0};
    /* finish_first_batch deals with a destination that does not take the batch. */
    return (rc == ERR_CONFLICT || rc == ERR_NOT_FOUND) && !r->partition.is_fenced ? 0 : rc;
}

/* Its holder may have stored the batch at the log start, or a part of it. Sending that batch again
 * stores the rest, and nothing twice. */
static int finish_first_batch(struct redrive *r, struct err *err)
{
    struct redrive_partition *p = &r->partition;
    int64_t next = 0, end = 0;
    uint64_t undecided = r->counts.undecided;
    p->may_have_stored = true;
    int rc = redrive_source_offsets(r, p->index, &next, &end, err);
    if (rc == 0 && next == end) {
        p->start = next;
        p->may_have_stored = false;
        return 0;
    }
    redrive_forget_keys(r);
    if (rc == 0)
        rc = redrive_whole_range(r, &next, next + 1, err);
    if (rc == 0 && p->may_have_stored) {
        r->counts.undecided = undecided;
        return err_set(err, ERR_CONFLICT,
                       "an interrupted redrive of partition %d cannot be finished yet, because a "
                       "transaction is open: run the command again later",
                       p->index);
    }
    /* If the destination no longer takes the batch, waiting for it would block every later run. */
    if ((rc == ERR_CONFLICT || rc == ERR_NOT_FOUND) && !p->is_fenced)
        p->may_have_stored = false;
    return rc;
}

static int settle_whole(struct redrive *r, struct err *err)
{
    const struct redrive_claim claim = redrive_new_claim(r, true);
    const struct redrive_counts own = r->counts;
    bool takes_all = r->edit == NULL && !r->discards && !r->only_excludes &&
                     !r->superseded.of_consumers && !r->holds_some;
    bool is_untouched = false;
    int rc = redrive_step(r, &claim, err);
    if (rc != 0)
        return rc;
    if (!takes_all) {
        r->counts = (struct redrive_counts){0};
        rc = check_untouched(r, &is_untouched, err);
        r->partition.may_have_stored = rc != 0;
    }
    if (rc == 0 && !is_untouched)
        rc = finish_first_batch(r, err);
    if (!takes_all) {
        if (r->counts.seen > 0)
            (void)fprintf(stderr,
                          "note: finished the batch at which a redrive of all records was "
                          "interrupted in partition %d: %llu records\n",
                          r->partition.index, (unsigned long long)r->counts.seen);
        redrive_refusals_free(&r->counts.refused);
        r->counts = own;
    }
    return rc != 0 ? rc : redrive_step(r, NULL, err);
}

/* ---- waiting ---- */

/* Returns when the partition has no claim, or one whose holder makes no progress. */
static int await_idle(struct redrive *r, struct err *err)
{
    const struct partition_resolved *state = &r->partition.state;
    int64_t serial = -1, start = -1, idle_from_ms = 0;
    for (;;) { /* as long as other runs find records */
        int64_t now_start = 0, end;
        int rc = redrive_load_state(r, err);
        if (rc != 0 || state->claim.producer_id == 0 || state->claim.producer_id == r->producer_id)
            return rc;
        rc = redrive_source_offsets(r, r->partition.index, &now_start, &end, err);
        if (rc != 0)
            return rc;
        if (redrive_is_stopped(r))
            return err_set(err, ERR_CONFLICT, "another redrive is running");
        if (state->serial != serial || now_start != start)
            idle_from_ms = clock_monotonic_ms();
        else if (clock_monotonic_ms() - idle_from_ms >= IDLE_MS)
            return 0;
        serial = state->serial;
        start = now_start;
        progress_step(&r->progress, r->counts.seen, r->total);
        clock_pause_ms(POLL_MS);
    }
}

int redrive_await_turn(struct redrive *r, struct err *err)
{
    const struct redrive_claim *claim = &r->partition.state.claim;
    int rc = 0;
    for (int i = 0; i < REDRIVE_FENCED_MAX; i++) {
        rc = await_idle(r, err);
        if (rc == 0 && claim->producer_id != 0)
            rc = redrive_claim_is_whole(claim) ? settle_whole(r, err) : settle_selection(r, err);
        if (rc != ERR_CONFLICT || !r->partition.is_fenced)
            break;
    }
    return rc;
}

/* ---- a redrive of all records ---- */

static int redrive_under_claim(struct redrive *r, int64_t *next, int64_t end, struct err *err)
{
    struct redrive_partition *p = &r->partition;
    struct err ignored;
    int rc = redrive_await_turn(r, err);
    if (rc == 0 && r->lacks_claims)
        return redrive_whole_range(r, next, end, err);
    *next = max_i64(*next, p->start);
    if (rc == 0 && *next < end) {
        const struct redrive_claim claim = redrive_new_claim(r, true);
        rc = redrive_step(r, &claim, err);
        if (rc == 0)
            rc = redrive_whole_range(r, next, end, err);
    }
    int released = redrive_release(r, rc == 0 ? err : &ignored);
    /* Whoever has taken the claim over ends it. */
    return rc != 0 || (p->is_fenced && *next >= end) ? rc : released;
}

int redrive_all_records(struct redrive *r, const struct redrive_bounds *bounds, int32_t n,
                        struct err *err)
{
    int rc = 0;
    for (int32_t i = 0; i < n && rc == 0 && !redrive_is_stopped(r); i++) {
        int64_t next = bounds[i].start;
        int attempts = 0;
        redrive_enter_partition(r, i);
        if (next == bounds[i].end)
            continue;
        if (r->is_dry_run) {
            rc = redrive_whole_range(r, &next, bounds[i].end, err);
            continue;
        }
        do
            rc = redrive_under_claim(r, &next, bounds[i].end, err);
        while (rc == ERR_CONFLICT && r->partition.is_fenced && ++attempts < REDRIVE_FENCED_MAX);
    }
    return rc;
}
