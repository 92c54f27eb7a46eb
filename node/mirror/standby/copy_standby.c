/* What is particular to copying from a primary (docs/internals/standby.md). Batches are
 * passed on unchanged, and each Fetch validates the copy by the epoch of its last batch. */
#include "mirror/copy/copy.h"

#include "base/minmax.h"
#include "catalogue/standby/checkpoint.h"
#include "mirror/copy/batches.h"
#include "wire/append.h"

static void describe_topic(struct copy_topic *t)
{
    memcpy(t->source_id, t->view->id.bytes, sizeof t->source_id);
    t->is_dependent = t->view->internal;
}

static void skip_validation(struct copy_lane *l)
{
    for (struct copy_partition *p = TAILQ_FIRST(&l->copier->partitions); p;
         p = TAILQ_NEXT(p, order))
        if (p->phase == COPY_UNVALIDATED && copy_lane_serves(l, p))
            p->phase = COPY_FETCHING;
}

static void set_position(const struct copy_partition *p, struct wire_fetch_request_partition *asked)
{
    asked->fetch_offset = max_i64(p->next, p->exact.gap_end);
    asked->last_fetched_epoch = p->exact.gap_end > p->next ? -1 : p->exact.last_epoch;
}

static void wake(void *copier)
{
    copy_wake(copier);
}

static struct barrier *barrier_of(struct copier *c, enum barrier_scope scope)
{
    if (!c->barrier[scope])
        c->barrier[scope] = barrier_new(c->run, scope, wake, c);
    return c->barrier[scope];
}

static bool has_records(const struct wire_fetch_response *r)
{
    for (int32_t i = 0; i < r->responses_n; i++)
        for (int32_t k = 0; k < r->responses[i].partitions_n; k++)
            if (r->responses[i].partitions[k].records.n > 0)
                return true;
    return false;
}

/* A commit or an acknowledgement follows whatever was written before it. */
static enum copy_admission admit_groups(struct copy_lane *l)
{
    struct copier *c = l->copier;
    struct barrier *b = barrier_of(c, BARRIER_WITHOUT_GROUPS);
    if (!has_records(l->reply->response) || barrier_has_passed(b, l->received_ms))
        return COPY_TAKE;
    for (struct copy_partition *p = TAILQ_FIRST(&c->partitions); p; p = TAILQ_NEXT(p, order))
        if (p->asked_by == l)
            copy_set_problem(p, barrier_problem(b));
    return COPY_WAIT;
}

static enum copy_admission admit(struct copy_lane *l, struct mirror_problem *why)
{
    const struct wire_fetch_response *r = l->reply->response;
    const struct view *view = l->copier->run->view;
    const struct view_site *site = &view->site;
    if (r->primary_term != site->status.term) {
        mirror_problem_set(why, "link.term", "the other site is not the primary of term %lld",
                           (long long)site->status.term);
        return COPY_DISCARD;
    }
    if ((uint64_t)r->catalogue_version > site->copied_version) {
        mirror_problem_set(why, "link.catalogue",
                           "records wait for version %lld of the primary's catalogue",
                           (long long)r->catalogue_version);
        return COPY_HOLD;
    }
    if (view_checkpoint(view)->state == CHECKPOINT_NONE) {
        mirror_problem_set(why, "link.catalogue", "records wait for this site's first checkpoint");
        return COPY_HOLD;
    }
    /* The barrier comes first, so that each sample after the mark has the offsets' transactions. */
    if (l->is_dependent && admit_groups(l) == COPY_WAIT)
        return COPY_WAIT;
    if (copy_awaits_inexact_checkpoint(l)) {
        mirror_problem_set(why, "link.catalogue",
                           "compacted records wait for a change of this site's checkpoint");
        return l->is_dependent ? COPY_WAIT : COPY_HOLD; /* the barrier can outlast a hold */
    }
    if (!l->is_dependent &&
        l->copier->unacknowledged_bytes >= l->copier->kind->unacknowledged_bytes) {
        mirror_problem_set(why, "link.local", "earlier records are still being replicated");
        return COPY_HOLD;
    }
    return COPY_TAKE;
}

/* ---- Records ---- */

/* A redrive deletes records after it has put them back elsewhere, which must be copied first. */
static int64_t start_after_redrive(struct copy_partition *p, int64_t start)
{
    struct copier *c = p->topic->copier;
    struct copy_exact *x = &p->exact;
    if (x->redriven_start <= p->start_sent) {
        x->redriven_start = start;
        x->redriven_ms = copy_now_ms(c);
    }
    bool has_passed = x->redriven_start > p->start_sent &&
                      barrier_has_passed(barrier_of(c, BARRIER_ALL_TOPICS), x->redriven_ms);
    return has_passed ? min_i64(x->redriven_start, p->acknowledged) : 0;
}

/* The log of groups is complete only with the rewrite that has raised its start, and that rewrite
 * lies below the high watermark. */
static int64_t start_to_follow(struct copy_partition *p,
                               const struct wire_fetch_response_partition *got)
{
    struct copy_exact *x = &p->exact;
    if (barrier_guards_start(p->topic->view))
        return start_after_redrive(p, min_i64(got->log_start_offset, p->acknowledged));
    if (!p->topic->view->internal || p->acknowledged >= got->high_watermark)
        return min_i64(got->log_start_offset, p->acknowledged);
    if (x->rewrite_start <= p->start_sent) {
        x->rewrite_start = got->log_start_offset;
        x->rewrite_end = got->high_watermark;
    }
    return p->acknowledged >= x->rewrite_end ? x->rewrite_start : 0;
}

/* An offset in the gap gets the epoch of the batch after it, with which the primary accepts it. */
static void fill_gap(struct copy_partition *p, const struct wire_batch *after)
{
    struct bytes *out = &p->topic->copier->scratch;
    int64_t end = min_i64(after->base_offset, p->exact.gap_end);
    if (end <= p->next || end > BATCHES_OFFSET_MAX)
        return;
    bytes_clear(out);
    batches_put_empty(p->next, end, after->partition_leader_epoch, out);
    copy_append(p, bytes_slice(out), end, 0);
}

/* Returns the number of bytes that it has sent. The broker checks the batches. */
static size_t append_some(struct copy_partition *p, struct slice records)
{
    struct wire_batch batch;
    uint64_t records_n = 0;
    int64_t end = 0;
    size_t n = 0;
    while (wire_batch_parse(slice_from(records, n), &batch, NULL) == 0 && batch.base_offset >= 0 &&
           batch.base_offset < INT64_MAX - INT32_MAX &&
           (n == 0 || n + batch.bytes.n <= MIRROR_APPEND_BYTES)) {
        if (n == 0)
            fill_gap(p, &batch);
        n += batch.bytes.n;
        records_n += (uint64_t)batch.records_count;
        end = wire_batch_last_offset(&batch) + 1;
        p->exact.last_epoch = batch.partition_leader_epoch;
    }
    if (n > 0)
        copy_append(p, slice_of(records.p, n), end, records_n);
    return n;
}

static void take_batches(struct copy_partition *p, const struct wire_fetch_response_partition *got)
{
    struct mirror_problem problem;
    struct slice rest = got->records;
    int64_t start = start_to_follow(p, got);
    bool raises_start = start > p->start_sent;
    p->start_sent = max_i64(start, p->start_sent);
    if (raises_start && rest.n == 0)
        copy_append(p, SLICE_NULL, p->next, 0);
    for (size_t n; rest.n > 0 && (n = append_some(p, rest)) > 0;)
        rest = slice_from(rest, n);
    if (rest.n == 0)
        return;
    mirror_problem_set(&problem, "link.corrupt",
                       "the primary sent an invalid batch for partition %d at offset %lld",
                       p->index, (long long)p->next);
    copy_fail(p, &problem);
}

/* ---- Logs that cannot simply be continued ---- */

/* The old state of the groups stays until the new one is complete. */
static bool continues_after_gap(const struct copy_partition *p,
                                const struct wire_fetch_response_partition *got)
{
    return p->topic->view->internal && p->next > 0 && got->log_start_offset > p->next &&
           got->log_start_offset < got->high_watermark;
}

/* Beginning anew would delete the copied records before their redrive has arrived. If the primary
 * has later records, the groups wait for those, so the log cannot wait for the groups. */
static bool awaits_redrive(struct copy_partition *p,
                           const struct wire_fetch_response_partition *got)
{
    struct copier *c = p->topic->copier;
    struct copy_exact *x = &p->exact;
    if (!barrier_guards_start(p->topic->view) || p->next == 0 || got->log_start_offset <= p->next)
        return false;
    if (x->redriven_start <= p->next) { /* a start that keeps rising must not prolong the wait */
        x->redriven_start = got->log_start_offset;
        x->redriven_ms = copy_now_ms(c);
    }
    enum barrier_scope scope =
        got->log_start_offset < got->high_watermark ? BARRIER_INDEPENDENT : BARRIER_ALL_TOPICS;
    return !barrier_has_passed(barrier_of(c, scope), x->redriven_ms);
}

/* The primary cannot detect a divergence below its log start. That matters for a copy which keeps
 * its records there for a while, so the changes of history that a resync covers decide. Returns
 * the offset from which the primary has replaced such a copy, or its end. */
static int64_t replaced_below_start(const struct copy_partition *p, int64_t primary_start)
{
    const struct view_topic *t = p->topic->view;
    int64_t from = p->next;
    if ((t->internal || barrier_guards_start(t)) && primary_start >= p->next &&
        p->exact.last_epoch >= 0)
        (void)history_locate(history_until(view_history(t, p->index),
                                           p->topic->copier->run->view->site.status.resynced_ms),
                             p->next, p->exact.last_epoch, &from);
    return from;
}

static bool check_position(struct copy_partition *p,
                           const struct wire_fetch_response_partition *got)
{
    bool is_out_of_range = got->error_code != 0, was_after_gap = p->exact.gap_end > p->next;
    int64_t replaced_from = replaced_below_start(p, got->log_start_offset);
    if (replaced_from < p->next) {
        if (LIST_EMPTY(&p->appends)) /* or the next response */
            copy_align(p, &(struct wire_append_request_alignment){
                              .fetch_offset = p->next,
                              .diverging_epoch = p->exact.last_epoch,
                              .diverging_end = replaced_from,
                              .log_start_offset = got->log_start_offset,
                              .purged_offset = got->purged_offset,
                              .producers = got->producers});
        return false;
    }
    if (p->exact.own_start <= got->log_start_offset)
        p->exact.own_start = 0;
    if (!is_out_of_range && got->diverging_epoch.end_offset < 0 && p->exact.own_start == 0 &&
        !copy_may_have_missed(p, got->purged_offset) && (!was_after_gap || got->records.n > 0))
        return true;
    if (is_out_of_range && awaits_redrive(p, got))
        return false;
    if (was_after_gap)
        p->exact.gap_end = 0;
    else if (is_out_of_range && continues_after_gap(p, got))
        p->exact.gap_end = got->log_start_offset;
    else if (LIST_EMPTY(&p->appends) && got->log_start_offset >= 0) /* or the next response */
        copy_align(p, &(struct wire_append_request_alignment){
                          .fetch_offset = p->next,
                          .is_out_of_range = is_out_of_range,
                          .diverging_epoch = got->diverging_epoch.epoch,
                          .diverging_end = got->diverging_epoch.end_offset,
                          .log_start_offset = got->log_start_offset,
                          .purged_offset = got->purged_offset,
                          .producers = got->producers});
    return false;
}

const struct copy_kind copy_from_primary = {
    .purpose = WIRE_PURPOSE_STANDBY,
    .has_same_ids = true,
    .fetch_min_bytes = MIRROR_STANDBY_FETCH_MIN_BYTES,
    .fetch_max_bytes = MIRROR_STANDBY_FETCH_MAX_BYTES,
    .unacknowledged_bytes = MIRROR_STANDBY_UNACKNOWLEDGED_BYTES,
    .copies = run_owns,
    .describe = describe_topic,
    .validate = skip_validation,
    .position = set_position,
    .admit = admit,
    .check = check_position,
    .take = take_batches,
};
