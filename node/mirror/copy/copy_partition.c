/* One partition of the copier, and its appends to the local broker. */
#include "mirror/copy/copy.h"

#include "base/check.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "mirror/check.h"
#include "wire/append.h"

struct copy_append {
    struct copy_partition *partition;
    LIST_ENTRY(copy_append) list;
    struct gateway_call *call;
    size_t size_bytes;
    uint64_t records_n;
    int64_t diverging_end; /* of its alignment */
};

int64_t copy_now_ms(const struct copier *c)
{
    return gateway_now_ms(c->run->gateway);
}

void copy_wake(struct copier *c)
{
    gateway_timer_start(c->run->gateway, &c->timer, 0, c->turn, c);
}

struct copy_partition *copy_find(const struct copy_topic *t, int32_t index)
{
    return t && index >= 0 && index < t->partitions_n ? t->partition[index] : NULL;
}

struct partition_link copy_row(const struct copy_partition *p)
{
    return link_partition(p->topic->link, p->index);
}

int64_t copy_position(const struct copy_partition *p)
{
    return max_i64(p->next, copy_row(p).first_offset);
}

bool copy_is_ready(const struct copy_partition *p)
{
    return p->phase >= COPY_UNVALIDATED && p->source_leader >= 0 && !p->asked_by &&
           p->gap_end == 0 && p->row_state == ROW_STORED && p->topic->stop.cause == LINK_CAUSE_NONE;
}

static void free_append(struct copy_append *a)
{
    struct copier *c = a->partition->topic->copier;
    if (c->unacknowledged_bytes >= c->kind->unacknowledged_bytes)
        copy_wake(c);
    c->unacknowledged_bytes -= a->size_bytes;
    LIST_REMOVE(a, list);
    mem_free(a);
}

void copy_close(struct copy_partition *p)
{
    while (!LIST_EMPTY(&p->appends)) {
        gateway_call_cancel(LIST_FIRST(&p->appends)->call);
        free_append(LIST_FIRST(&p->appends));
    }
    p->phase = COPY_CLOSED;
    p->asked_by = NULL;
    p->is_out_of_range = false;
    p->gap_end = 0;
    p->is_gap_asked = false;
}

void copy_set_problem(struct copy_partition *p, const struct mirror_problem *problem)
{
    if (!problem) {
        mem_free(p->problem);
        p->problem = NULL;
        return;
    }
    if (!p->problem) {
        p->problem = MEM_NEW(struct mirror_problem);
        p->problem_ms = copy_now_ms(p->topic->copier);
    }
    *p->problem = *problem;
}

/* The pause grows with the age of the problem. */
void copy_fail(struct copy_partition *p, const struct mirror_problem *problem)
{
    int64_t now_ms = copy_now_ms(p->topic->copier);
    copy_close(p);
    copy_set_problem(p, problem);
    p->again_ms =
        now_ms + min_i64(MIRROR_TICK_MS + (now_ms - p->problem_ms) / 8, MIRROR_TROUBLE_MS);
    p->source_leader = -1;
}

void copy_fail_by_source(struct copy_partition *p, int16_t error, const char *operation)
{
    struct mirror_problem problem;
    mirror_problem_of_error(&problem, error, operation, "topic", p->topic->view->name);
    copy_fail(p, &problem);
}

static void on_appended(void *arg, const struct call_result *result)
{
    struct copy_append done = *(struct copy_append *)arg;
    struct copy_partition *p = done.partition;
    struct copier *c = p->topic->copier;
    const struct wire_append_response *r = result->response;
    free_append(arg);
    if (result->status != CALL_OK || r->error_code) {
        struct mirror_problem problem;
        if (result->status == CALL_OK && r->error_code == WIRE_E_POLICY_VIOLATION &&
            done.diverging_end >= 0)
            mirror_problem_set(&problem, "link.diverged",
                               "partition %d has records that the primary lacks, at least from "
                               "offset %lld to %lld; save them with writ link resync",
                               p->index, (long long)min_i64(done.diverging_end, p->next - 1),
                               (long long)p->next - 1);
        else if (result->status == CALL_OK)
            mirror_problem_of_local(&problem, r->error_code, r->error_message, p->index);
        else
            mirror_problem_of_local(&problem, 0, slice_str(result->why), p->index);
        copy_fail(p, &problem);
        return;
    }
    if (p->phase == COPY_OPENING) {
        p->phase = COPY_UNVALIDATED;
        p->next = r->base_offset;
        p->exact = (struct copy_exact){.last_epoch = r->last_epoch,
                                       .purged_offset = r->purged_offset,
                                       .own_start = r->own_start};
        copy_wake(c);
    } else if (done.size_bytes > 0) {
        copy_set_problem(p, NULL);
    }
    p->acknowledged = r->base_offset;
    lag_advance(&p->lag, p->acknowledged);
    c->run->copied_bytes += done.size_bytes;
    c->run->copied_records += done.records_n;
}

static void send_append(struct copy_partition *p, struct wire_append_request body,
                        uint64_t records_n)
{
    struct copier *c = p->topic->copier;
    struct gateway *g = c->run->gateway;
    struct copy_append *a = MEM_NEW(struct copy_append);
    struct call_request request = {.caller = gateway_own_caller(g),
                                   .node = gateway_node_id(g),
                                   .api_key = WIRE_APPEND,
                                   .version = WIRE_APPEND_VERSION,
                                   .body = &body};
    body.purpose = c->kind->purpose;
    body.term = c->run->view->site.status.term;
    body.session = p->session;
    body.opens_session = p->phase == COPY_OPENING;
    body.start_offset = p->start_sent;
    *a = (struct copy_append){.partition = p,
                              .size_bytes = body.records.n,
                              .records_n = records_n,
                              .diverging_end = body.alignment.diverging_end};
    a->call = gateway_call(g, &request, on_appended, a);
    LIST_INSERT_HEAD(&p->appends, a, list);
    c->unacknowledged_bytes += body.records.n;
}

void copy_append(struct copy_partition *p, struct slice batches, int64_t end, uint64_t records_n)
{
    struct wire_append_request body = run_append(p->topic->view, p->index);
    body.records = batches;
    if (batches.n > 0) {
        body.arrivals = p->arrivals;
        p->arrivals = SLICE_NULL;
    }
    send_append(p, body, records_n);
    p->next = end;
}

void copy_align(struct copy_partition *p, const struct wire_append_request_alignment *alignment)
{
    struct wire_append_request body = run_append(p->topic->view, p->index);
    body.alignment = *alignment;
    body.catalogue_version = (int64_t)p->topic->copier->run->view->version; /* with the history */
    p->phase = COPY_OPENING;
    p->start_sent = 0;
    lag_forget_ends(&p->lag);
    send_append(p, body, 0);
}

void copy_open(struct copy_partition *p)
{
    gateway_random(p->topic->copier->run->gateway, &p->session, sizeof p->session);
    p->session |= 1;
    p->phase = COPY_OPENING;
    p->start_sent = 0;
    copy_append(p, SLICE_NULL, 0, 0);
}

void copy_want_row(struct copy_partition *p, struct partition_link row)
{
    p->has_new_gap = row.gaps.n > copy_row(p).gaps.n;
    p->row = row;
    p->row.version++;
    p->row_state = ROW_WANTED;
}

struct partition_link copy_first_row(const struct copy_partition *p, int64_t offset)
{
    int64_t keep_ms = max_i64(p->topic->view->compaction.delete_retention_ms, MIRROR_FIRST_COPY_MS);
    int64_t time_ms = gateway_time_ms(p->topic->copier->run->gateway);
    struct partition_link row = copy_row(p);
    row.first_offset = offset;
    row.source_epoch = -1;
    row.tombstones_ms = time_ms + min_i64(keep_ms, INT64_MAX / 2);
    return row;
}

void copy_stop(struct copy_topic *t, enum link_cause cause, int32_t partition, int64_t offset)
{
    if (t->stop.cause == LINK_CAUSE_NONE)
        t->stop = run_status_with(t->view, LINK_STOPPED, cause, partition, offset);
}

bool copy_lane_serves(const struct copy_lane *l, const struct copy_partition *p)
{
    return p->source_leader == l->broker && p->topic->is_dependent == l->is_dependent;
}

void copy_lane_end(struct copy_lane *l)
{
    struct copier *c = l->copier;
    for (struct copy_partition *p = TAILQ_FIRST(&c->partitions); p; p = TAILQ_NEXT(p, order)) {
        if (p->asked_by == l && l->reply->problem)
            copy_fail(p, l->reply->problem);
        else if (p->asked_by == l)
            copy_fail_by_source(p, WIRE_E_UNKNOWN_SERVER_ERROR, "Read");
    }
    task_reset(&l->task);
    l->is_busy = false;
    copy_wake(c);
}

size_t copy_check_appends(const struct copy_partition *p)
{
    size_t size_bytes = 0;
    ASSERT(p->phase != COPY_CLOSED || LIST_EMPTY(&p->appends));
    ASSERT(p->phase != COPY_OPENING || !LIST_EMPTY(&p->appends));
    for (const struct copy_append *a = LIST_FIRST(&p->appends); a; a = LIST_NEXT(a, list)) {
        ASSERT(a->partition == p && a->call);
        /* No record is appended before the end of the local log is known. */
        ASSERT(a->size_bytes == 0 || p->phase != COPY_OPENING);
        size_bytes += a->size_bytes;
    }
    return size_bytes;
}
