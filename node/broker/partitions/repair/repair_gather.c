/* Gathers copies of the damaged offsets of one segment. The other replicas are asked in turn for
 * the first missing offset, so each may provide a different part. A batch is accepted if its CRC
 * is valid and it has the offset and leader epoch that this log's metadata expects: two replicas
 * with the same epoch at an offset hold the same batch. */
#include "base/minmax.h"
#include "broker/partitions/repair/repair_state.h"
#include "broker/partitions/transactions/stable.h"

#include "log/clean.h"
#include "log/limits.h"
#include "txn/marker.h"

/* The log may no longer know the epochs below its start. */
static int32_t epoch_at(const struct partition *p, int64_t offset, int64_t *end)
{
    int32_t epoch = plog_epoch_at(p->log, offset), found;
    plog_epoch_end(p->log, epoch, &found, end);
    return epoch >= 0 ? epoch : (int32_t)max_i64(plog_epoch_at(p->log, *end), 0);
}

static void offset_begin(struct repair_job *job, int64_t offset)
{
    job->at = offset;
    job->tried = 0;
    job->gap_next = job->until;
    job->gap_waits = job->gap_busy = false;
}

/* ---- empty batches ---- */

static void add_empty(struct repair_job *job, const struct partition *p, int64_t from, int64_t to)
{
    uint8_t empty[WIRE_BATCH_HEADER_BYTES];
    while (from < to) {
        int64_t end;
        int32_t epoch = epoch_at(p, from, &end);
        end = end > from ? min_i64(end, to) : to;
        wire_batch_put_empty(empty, from, end - 1, epoch);
        repair_add(job->repair, slice_of(empty, sizeof empty));
        from = end;
    }
}

struct first_abort {
    int64_t from, offset, producer_id;
};

static void note_abort(void *arg, int64_t producer_id, int64_t first_offset, int64_t marker_offset)
{
    struct first_abort *a = arg;
    (void)first_offset;
    if (marker_offset >= a->from && marker_offset < a->offset) {
        a->offset = marker_offset;
        a->producer_id = producer_id;
    }
}

static void add_marker(struct repair_job *job, const struct partition *p, int64_t offset,
                       int64_t producer_id, int16_t epoch, bool commit)
{
    struct bytes batch = {0};
    int64_t end;
    struct txn_marker marker = {.producer_id = producer_id,
                                .epoch = epoch,
                                .commit = commit,
                                .coordinator_epoch = -1,
                                .number = -1,
                                .had = true};
    txn_marker_build(&marker, 0, &batch);
    wire_batch_set_base_offset(batch.p, offset);
    wire_batch_set_leader_epoch(batch.p, epoch_at(p, offset, &end));
    repair_add(job->repair, bytes_slice(&batch));
    bytes_free(&batch);
}

/* Rebuilds the markers in a skipped range. Without an abort marker, a consumer would also drop the
 * producer's later transactions. Commit markers take the first offsets that are free. */
static void add_skipped(struct broker *b, struct repair_job *job, const struct partition *p,
                        int64_t from, int64_t to)
{
    struct lost_commits commits = {0};
    job->searched_bytes += lost_commits_find(b, p, job->skipped.next, from, to, &commits);
    while (from < to) {
        struct first_abort a = {.from = from, .offset = to};
        partition_aborted(p, from, to, note_abort, &a);
        for (struct lost_commit c; from < a.offset && lost_commits_take(&commits, &c); from++)
            add_marker(job, p, from, c.producer_id, c.epoch, true);
        add_empty(job, p, from, a.offset);
        from = a.offset + 1;
        if (a.offset == to)
            break;
        int16_t epoch = txn_outcomes_writer(p->outcomes, a.producer_id).last.epoch;
        add_marker(job, p, a.offset, a.producer_id, (int16_t)max_i64(epoch, 0), false);
    }
    mem_free(commits.item);
}

/* ---- compaction ---- */

static const char why_compacted[] =
    "the other replicas are compacted differently, and a deleted key could return; "
    "start any stopped node, and if this persists, accept their copy with "
    "writ topic skip TOPIC PARTITION --force --accept loses-records";

/* The copy may have records whose tombstones this replica has purged. */
static bool copy_is_behind(const struct repair_job *job, const struct copy_response *r)
{
    return job->at < job->plan.purged && max_i64(r->cleaned, r->purged) < job->plan.purged;
}

/* The copy, which ends at `to`, may lack tombstones that this replica has not applied. */
static bool copy_is_ahead(const struct repair_job *job, const struct partition *p,
                          const struct copy_response *r, int64_t to)
{
    int64_t ours = max_i64(job->plan.cleaned, job->plan.purged);
    if (job->adopts)
        ours = max_i64(ours, p->repair.adopt_cleaned);
    return r->purged > job->at && ours < min_i64(r->purged, to);
}

/* Replicas compact independently, and a deleted key must not reappear. If either replica has
 * dropped a tombstone, the other must have dropped the records that it deletes. `to` is the end
 * of the copy. */
static bool compaction_allows(struct repair_job *job, struct partition *p,
                              const struct copy_response *r, int64_t to)
{
    struct partition_repair *state = &p->repair;
    int64_t theirs = max_i64(r->cleaned, r->purged);
    if (copy_is_behind(job, r))
        return false; /* our request makes that replica compact further */
    if (job->adopts && theirs < state->adopt_cleaned)
        return false;
    if (!copy_is_ahead(job, p, r, to))
        return true;
    state->adopt_until = job->adopts ? state->adopt_until : job->until;
    state->adopt_at = 0;
    state->adopt_cleaned = min_i64(theirs, state->adopt_until);
    if (job->adopts)
        job->until = job->at; /* the next attempt starts over */
    return false;
}

static void compaction_note(struct repair_job *job, const struct copy_response *r, int64_t from)
{
    struct repair_plan *plan = &job->plan;
    if (r->purged > from)
        plan->purged = max_i64(plan->purged, min_i64(r->purged, job->at));
    if (from < plan->cleaned)
        plan->cleaned = min_i64(plan->cleaned, max_i64(r->cleaned, from));
    plan->may_overwrite &= r->cleaned == 0 && r->purged == 0;
}

/* ---- batches of another replica ---- */

/* A batch whose offset range was extended by compaction may reach past both ends of the wanted
 * range, but has no records there. Returns false if the batch does not belong in this log. */
static bool take_batch(struct repair_job *job, const struct partition *p,
                       const struct wire_batch *batch)
{
    uint8_t empty[WIRE_BATCH_HEADER_BYTES];
    int64_t wanted = max_i64(job->at, plog_start_offset(p->log)), end;
    int64_t next = wire_batch_last_offset(batch) + 1;
    if (batch->base_offset > wanted || next <= wanted ||
        batch->partition_leader_epoch != epoch_at(p, wanted, &end))
        return false;
    end = min_i64(min_i64(end, job->until), next);
    if (batch->base_offset < job->at) {
        if (!wire_batch_rest(batch, job->at, LOG_DECOMPRESS_MAX_BYTES, empty))
            return false;
        add_empty(job, p, job->at, end);
    } else if (end < next) {
        if (!wire_batch_rest(batch, end, LOG_DECOMPRESS_MAX_BYTES, empty))
            return false;
        struct buf *own = buf_from(batch->bytes.p, batch->bytes.n);
        wire_batch_set_last_offset(own->data, end - 1);
        wire_batch_forget_producer(own->data, own->n);
        add_empty(job, p, job->at, batch->base_offset);
        repair_add(job->repair, buf_bytes(own));
        buf_unref(own);
    } else {
        add_empty(job, p, job->at, batch->base_offset); /* below the log start */
        repair_add(job->repair, batch->bytes);
    }
    job->at = end;
    return true;
}

static bool next_batch(struct slice *rest, struct wire_batch *batch)
{
    if (!rest->n || wire_batch_parse(*rest, batch, NULL) || batch->base_offset < 0 ||
        batch->last_offset_delta < 0 || batch->base_offset > INT64_MAX - INT32_MAX - 1)
        return false;
    *rest = slice_of(rest->p + batch->bytes.n, rest->n - batch->bytes.n);
    return true;
}

/* Returns the first batches of a copy that are safe although it is compacted differently. An empty
 * batch brings back no key, and one that has a record at each offset has lost no tombstone. */
static struct copy_response safe_part(const struct repair_job *job, const struct partition *p,
                                      const struct copy_response *r, int64_t to)
{
    struct wire_batch batch;
    bool is_behind = copy_is_behind(job, r);
    struct copy_response part = {.cleaned = is_behind ? job->plan.purged : r->cleaned,
                                 .batches = slice_of(r->batches.p, 0)};
    if (job->adopts || !(is_behind || copy_is_ahead(job, p, r, to)))
        return part;
    for (struct slice rest = r->batches; next_batch(&rest, &batch);) {
        if (batch.records_count != (is_behind ? 0 : (int64_t)batch.last_offset_delta + 1))
            break;
        part.batches.n += batch.bytes.n;
    }
    return part;
}

/* Returns COPY_BATCHES if job->at has advanced. */
static enum copy_outcome take_batches(struct repair_job *job, struct partition *p,
                                      const struct copy_response *r)
{
    struct wire_batch batch;
    int64_t from = job->at, to = from;
    for (struct slice rest = r->batches; next_batch(&rest, &batch);) {
        if (!wire_batch_crc_ok(&batch))
            return COPY_LATER; /* corrupted in transit */
        to = min_i64(wire_batch_last_offset(&batch) + 1, job->until);
    }
    if (to <= from)
        return COPY_LATER;
    struct copy_response part = safe_part(job, p, r, to);
    /* A copy that may bring back a deleted key loses less than a forced skip would. */
    bool is_forced = job->skip == DAMAGE_SKIP_ALWAYS;
    if (!is_forced && part.batches.n > 0) {
        r = &part;
    } else if (!is_forced && !compaction_allows(job, p, r, to)) {
        p->repair.why = why_compacted;
        return COPY_LATER;
    }
    for (struct slice rest = r->batches;
         job->at < job->until && next_batch(&rest, &batch) && take_batch(job, p, &batch);)
        ;
    if (job->at == from)
        return COPY_ABSENT; /* the logs have diverged here */
    compaction_note(job, r, from);
    if (!job->adopts)
        offset_list_add(&job->copied, from, job->at);
    return COPY_BATCHES;
}

void gather_take(struct broker *b, struct repair_job *job, struct partition *p,
                 const struct copy_response *r)
{
    const struct view_partition *v = p->view;
    int32_t node = job->asked_node;
    enum copy_outcome outcome = r ? r->outcome : COPY_LATER;
    bool may_lead = r && r->intact && view_ids_have(v->isr, v->isr_n, node);
    if (may_lead && outcome == COPY_BATCHES) {
        damage_hand_over(b, p, node);
        p->repair.found_ms = b->now_ms; /* readers wait: that replica will serve them */
    }
    if (outcome == COPY_BATCHES)
        outcome = take_batches(job, p, r);
    if (outcome == COPY_BATCHES) {
        job->source = node;
        offset_begin(job, job->at);
        return;
    }
    job->turn++;
    job->tried++;
    if (outcome == COPY_DAMAGED && r->next > job->at)
        job->gap_next = min_i64(job->gap_next, r->next);
    else if (outcome == COPY_ABSENT)
        job->lacking = may_lead ? node : job->lacking;
    else
        job->gap_waits = true;
    job->gap_busy |= r && outcome == COPY_LATER;
    if (!r) {
        if (p->repair.why != why_compacted) /* which also helps if the node is gone */
            p->repair.why = "a node with another replica does not respond; start it";
        if (job->silent_n < REPLICA_SET_MAX)
            job->silent[job->silent_n++] = node;
    }
}

/* ---- batches that an operator offers ---- */

static int validate_offered(const struct partition *p, const struct wire_batch *batch,
                            struct err *err)
{
    int64_t first = max_i64(batch->base_offset, plog_start_offset(p->log)), epoch_end;
    int64_t last = wire_batch_last_offset(batch);
    const struct plog_damage *d = plog_damage_from(p->log, first);
    int32_t epoch = epoch_at(p, first, &epoch_end);
    if (!wire_batch_crc_ok(batch) || wire_batch_check(batch, NULL))
        return err_set(err, ERR_INVALID, "the batch at offset %lld is damaged too",
                       (long long)batch->base_offset);
    if (!d || d->first > first)
        return err_set(err, ERR_NOT_FOUND, "offset %lld is not damaged", (long long)first);
    if (batch->partition_leader_epoch != epoch && batch->partition_leader_epoch != -1)
        return err_set(err, ERR_CONFLICT,
                       "offsets %lld-%lld are from another history of the partition: they were "
                       "written in leader epoch %d, and the damaged ones in epoch %d",
                       (long long)first, (long long)last, batch->partition_leader_epoch, epoch);
    /* Compaction must not be undone for a key whose tombstone is gone. */
    if (first < plog_purged_offset(p->log))
        return err_set(err, ERR_CONFLICT,
                       "compaction has removed tombstones behind offset %lld, so an older copy "
                       "could bring back deleted keys",
                       (long long)first);
    if (plog_cleaned_offset(p->log) <= first && (batch->base_offset < d->first || last >= d->next))
        return err_set(err, ERR_CONFLICT,
                       "offsets %lld-%lld do not fit the damaged range %lld-%lld",
                       (long long)batch->base_offset, (long long)last, (long long)d->first,
                       (long long)d->next - 1);
    return 0;
}

int gather_offer(struct broker *b, const struct partition *p, struct slice batches, struct err *err)
{
    struct repairs *r = b->partitions.repairs;
    struct slice rest = batches;
    struct wire_batch batch;
    int64_t next = 0, epoch_end;
    while (next_batch(&rest, &batch) && batch.base_offset >= next) {
        int code = validate_offered(p, &batch, err);
        if (code)
            return code;
        next = wire_batch_last_offset(&batch) + 1;
        batches.n -= batch.bytes.n;
    }
    if (batches.n || next == 0)
        return err_set(err, ERR_INVALID, "the data is not a sequence of ascending record batches");
    r->offer.topic = p->topic->id;
    r->offer.index = p->index;
    bytes_clear(&r->offer.batches);
    for (rest = slice_of(batches.p, (size_t)(rest.p - batches.p)); next_batch(&rest, &batch);) {
        bytes_add_slice(&r->offer.batches, batch.bytes);
        wire_batch_set_leader_epoch(
            r->offer.batches.p + r->offer.batches.n - batch.bytes.n,
            epoch_at(p, max_i64(batch.base_offset, plog_start_offset(p->log)), &epoch_end));
    }
    return 0;
}

/* Returns true if job->at has advanced. Otherwise a gap ends where the offer continues. */
static bool take_offered(const struct broker *b, struct repair_job *job, struct partition *p)
{
    const struct repairs *r = b->partitions.repairs;
    struct slice rest = bytes_slice(&r->offer.batches);
    struct wire_batch batch;
    int64_t wanted = max_i64(job->at, plog_start_offset(p->log));
    if (job->adopts || r->offer.index != job->index ||
        memcmp(&r->offer.topic, &job->topic, sizeof job->topic) != 0)
        return false;
    for (struct slice from = rest; next_batch(&rest, &batch); from = rest) {
        if (wire_batch_last_offset(&batch) < wanted)
            continue;
        if (batch.base_offset > wanted) {
            job->gap_next = min_i64(job->gap_next, batch.base_offset);
            return false;
        }
        if (take_batches(job, p, &(struct copy_response){.batches = from}) != COPY_BATCHES)
            return false;
        offset_begin(job, job->at);
        return true;
    }
    return false;
}

/* ---- choosing the next request ---- */

/* Every replica has been asked for job->at. */
static void leave_gap(struct broker *b, struct repair_job *job, struct partition *p)
{
    enum damage_state state = job->gap_waits ? DAMAGE_WAITING : DAMAGE_LOST;
    struct repair_gap *last = job->gaps_n ? &job->gap[job->gaps_n - 1] : NULL;
    /* A forced skip is meant for nodes that are gone. A node that responds may have the records. */
    bool forced = job->skip == DAMAGE_SKIP_ALWAYS && !job->gap_busy;
    if (job->skip == DAMAGE_SKIP_ALWAYS && !forced)
        p->repair.why = "another replica is not ready to provide them; stop its node to skip them";
    if (forced || (job->skip && state == DAMAGE_LOST)) {
        add_skipped(b, job, p, job->at, job->gap_next);
        offset_list_add(&job->skipped, max_i64(job->at, plog_start_offset(p->log)), job->gap_next);
    } else if (last && last->next == job->at && last->state == state) {
        last->next = job->gap_next;
    } else {
        MEM_ROOM(job->gap, job->gaps_n, job->gaps_cap, 4);
        job->gap[job->gaps_n++] = (struct repair_gap){job->at, job->gap_next, state};
    }
    offset_begin(job, job->gap_next);
}

/* Starts on the next damaged range. Returns false if the segment has no more. */
static bool range_begin(struct repair_job *job, const struct partition *p)
{
    const struct plog_damage *d = plog_damage_from(p->log, job->at);
    if (job->adopts || !d || d->first >= job->end)
        return false;
    job->until = d->next;
    job->skip = d->marks.skip;
    offset_begin(job, max_i64(job->at, d->first));
    return true;
}

static void ask_next(struct broker *b, struct repair_job *job, struct partition *p)
{
    int32_t node = p->view->replicas[job->turn % (uint32_t)p->view->replicas_n];
    const struct view_node *to = view_node_by_id(b->view, node);
    bool silent = view_ids_have(job->silent, job->silent_n, node);
    if (node == b->config.node_id || silent) {
        job->gap_waits |= silent;
        job->turn++;
        job->tried++;
        return;
    }
    job->asked_node = node;
    if (!to || to->fenced || to->replica_port <= 0) {
        gather_take(b, job, p, NULL);
        return;
    }
    struct copy_request q = {.topic = job->topic,
                             .partition = job->index,
                             .offset = max_i64(job->at, plog_start_offset(p->log)),
                             .until = job->until,
                             .cleaned = plog_cleaned_offset(p->log),
                             .purged = job->plan.purged};
    repair_peer_ask(b, &job->call, node, &q);
}

void gather_continue(struct broker *b, struct repair_job *job, struct partition *p)
{
    while (!peer_call_is_pending(&job->call) && !job->gathered) {
        bool all_tried = job->tried >= (uint32_t)p->view->replicas_n;
        bool deleted = job->until <= plog_start_offset(p->log);
        if (repair_added_bytes(job->repair) + job->searched_bytes >= BROKER_REPAIR_MEMORY_BYTES ||
            (all_tried && job->adopts))
            job->gathered = true;
        else if (job->at >= job->until || deleted)
            job->gathered = !range_begin(job, p);
        else if (all_tried)
            leave_gap(b, job, p);
        else if (job->tried > 0 || !take_offered(b, job, p))
            ask_next(b, job, p);
    }
}
