/* Fetches from one broker of the source, and passes the batches on to the local broker. The next
 * Fetch does not wait for their acknowledgement. */
#include "mirror/copy.h"

#include "base/minmax.h"

#include <stdlib.h>

enum { FETCH_BY_NAME_VERSION = 12, READ_COMMITTED = 1, FETCHES_PER_S = 4 /* under a rate limit */ };

/* Until this time, the source keeps every tombstone that follows the copied records. */
static int64_t tombstones_kept_ms(const struct copy_partition *p)
{
    const struct gateway *g = p->topic->copier->run->gateway;
    if (!p->lag.has_reached)
        return copy_row(p).tombstones_ms;
    return gateway_time_ms(g) - lag_age_ms(&p->lag, gateway_now_ms(g)) +
           min_i64(p->topic->view->compaction.delete_retention_ms, INT64_MAX / 2);
}

/* The next leader needs that time, but not exactly. */
static void save_tombstones_time(struct copy_partition *p)
{
    const struct view_topic *t = p->topic->view;
    struct partition_link row = copy_row(p);
    int64_t stored_ms = row.tombstones_ms;
    row.tombstones_ms = tombstones_kept_ms(p);
    if (t->cleanup != CLEANUP_DELETE &&
        labs(row.tombstones_ms - stored_ms) >
            max_i64(t->compaction.delete_retention_ms / 4, MIRROR_TOMBSTONES_SAVE_MS))
        copy_want_row(p, row);
}

static void act_on(struct copy_partition *p, const struct batches *b, enum batches_result result)
{
    struct partition_link row = copy_row(p);
    struct mirror_problem problem;
    if (result == BATCHES_NEW_EPOCH) { /* the batches are fetched again when the row has it */
        row.source_epoch = batches_last_epoch(b->input);
        copy_want_row(p, row);
    } else if (result == BATCHES_COMPACTED) {
        copy_stop(p->topic, LINK_CAUSE_TOMBSTONES, p->index, b->next);
    } else if (result == BATCHES_DIVERGED) {
        copy_stop(p->topic, LINK_CAUSE_TRUNCATED, p->index, b->next - 1);
    } else if (result == BATCHES_OLD_FORMAT) {
        copy_stop(p->topic, LINK_CAUSE_FORMAT, p->index, b->next);
    } else if (result == BATCHES_INVALID) {
        mirror_problem_set(&problem, "link.corrupt",
                           "the source sent an invalid batch for partition %d at offset %lld: %s",
                           p->index, (long long)b->next, b->err.msg);
        copy_fail(p, &problem);
    } else {
        save_tombstones_time(p);
    }
}

static void take_records(struct copy_partition *p, const struct wire_fetch_response_partition *got)
{
    struct copier *c = p->topic->copier;
    struct partition_link row = copy_row(p);
    struct batches b = {.next = p->next,
                        .first = row.first_offset,
                        .max_epoch = row.source_epoch,
                        .forbids_gaps = p->topic->view->cleanup != CLEANUP_DELETE &&
                                        p->next > row.first_offset &&
                                        gateway_time_ms(c->run->gateway) > tombstones_kept_ms(p),
                        .last = p->last,
                        .input = got->records};
    int64_t start = min_i64(got->log_start_offset, p->acknowledged);
    bool raises_start = start > p->start_sent;
    enum batches_result result;
    p->start_sent = max_i64(start, p->start_sent);
    records_aborted_take(&b.aborted, got);
    do {
        bytes_clear(&c->scratch);
        result = batches_convert(&b, &c->scratch);
        if (c->scratch.n > 0 || raises_start)
            copy_append(p, bytes_slice(&c->scratch), b.next, b.records_n);
    } while (result == BATCHES_MORE);
    records_aborted_free(&b.aborted);
    p->last = b.last;
    p->refetches_last &= b.input.n == got->records.n;
    act_on(p, &b, result);
}

static void read_partition(struct copy_partition *p,
                           const struct wire_fetch_response_partition *got)
{
    struct copier *c = p->topic->copier;
    p->asked_by = NULL;
    if (got->error_code == WIRE_E_OFFSET_OUT_OF_RANGE) {
        p->is_out_of_range = true;
        p->phase = COPY_UNVALIDATED;
        return;
    }
    if (got->error_code) {
        copy_fail_by_source(p, got->error_code, "Read");
        return;
    }
    if (got->records.n > 0) {
        TAILQ_REMOVE(&c->partitions, p, order);
        TAILQ_INSERT_TAIL(&c->partitions, p, order);
    } else if (LIST_EMPTY(&p->appends)) {
        copy_set_problem(p, NULL);
    }
    take_records(p, got);
    p->is_fresh &= p->next <= copy_row(p).first_offset && got->high_watermark > copy_position(p);
    lag_observe(&p->lag, got->high_watermark, copy_now_ms(c));
    lag_advance(&p->lag, p->acknowledged);
}

static void read_fetched(void *arg)
{
    struct copy_lane *l = arg;
    struct copier *c = l->copier;
    const struct wire_fetch_response *r = l->reply->response;
    int64_t now_ms = copy_now_ms(c), size_bytes = 0;
    copy_check_ids(l);
    for (int32_t i = 0; r && i < r->responses_n; i++) {
        const struct wire_fetch_response_topic *got = &r->responses[i];
        struct copy_topic *t =
            l->reply->version > FETCH_BY_NAME_VERSION
                ? map_get(&c->by_source_id, slice_of(got->topic_id, sizeof got->topic_id))
                : map_get(&c->by_name, got->topic);
        for (int32_t k = 0; k < got->partitions_n; k++) {
            struct copy_partition *p = copy_find(t, got->partitions[k].partition_index);
            size_bytes += (int64_t)got->partitions[k].records.n;
            if (p && p->asked_by == l && t->stop.cause == LINK_CAUSE_NONE)
                read_partition(p, &got->partitions[k]);
        }
    }
    if (c->rate_bytes > 0)
        c->rate_free_us = max_i64(c->rate_free_us, (now_ms - MIRROR_TICK_MS) * 1000) +
                          size_bytes * 1000000 / c->rate_bytes;
    if (size_bytes < MIRROR_LINGER_BYTES)
        l->again_ms =
            now_ms + MIRROR_LINGER_MS + (int64_t)l->asked_n / MIRROR_PARTITIONS_PER_LINGER_MS;
    if (r && r->throttle_time_ms > 0) { /* Kafka then omits all partitions (KIP-219) */
        l->again_ms = now_ms + min_i64(r->throttle_time_ms, MIRROR_FETCH_TIMEOUT_MS);
        for (struct copy_partition *p = TAILQ_FIRST(&c->partitions); p; p = TAILQ_NEXT(p, order))
            p->asked_by = p->asked_by == l ? NULL : p->asked_by;
    }
    copy_lane_end(l);
}

static void on_fetched(void *arg)
{
    struct copy_lane *l = arg;
    if (!l->reply->response || l->reply->version > FETCH_BY_NAME_VERSION) {
        read_fetched(l);
        return;
    }
    copy_ask_ids(l);
    task_then(&l->task, read_fetched);
}

/* Marks the partitions to fetch, and returns how long the source may wait for records. */
static int32_t choose_partitions(struct copy_lane *l)
{
    int32_t wait_ms = MIRROR_FETCH_WAIT_MS;
    l->asked_n = 0;
    for (struct copy_partition *p = TAILQ_FIRST(&l->copier->partitions); p;
         p = TAILQ_NEXT(p, order)) {
        if (p->source_leader != l->broker)
            continue;
        if (p->phase == COPY_FETCHING && copy_is_ready(p)) {
            p->asked_by = l;
            l->asked_n++;
        } else if (!p->problem) {
            wait_ms = MIRROR_FETCH_SHORT_WAIT_MS;
        }
    }
    return wait_ms;
}

/* Returns whether all topics have an ID. */
static bool list_partitions(struct copy_lane *l, struct wire_fetch_request *body)
{
    struct wire_fetch_request_partition *asked =
        TASK_NEW(&l->task, struct wire_fetch_request_partition, l->asked_n);
    struct wire_fetch_request_topic *topic = NULL;
    const struct copy_topic *last = NULL;
    bool have_ids = true;
    body->topics = TASK_NEW(&l->task, struct wire_fetch_request_topic, l->asked_n);
    for (const struct copy_partition *p = TAILQ_FIRST(&l->copier->partitions); p;
         p = TAILQ_NEXT(p, order)) {
        if (p->asked_by != l)
            continue;
        if (!topic || p->topic != last) {
            last = p->topic;
            topic = &body->topics[body->topics_n++];
            topic->topic = arena_copy(&l->task.arena, last->view->name);
            topic->partitions = asked;
            memcpy(topic->topic_id, last->source_id, sizeof topic->topic_id);
            have_ids &= run_has_id(last->source_id);
        }
        *asked = wire_fetch_request_partition_default;
        asked->partition = p->index;
        asked->current_leader_epoch = p->source_epoch;
        asked->fetch_offset = copy_position(p) - (p->refetches_last ? 1 : 0);
        asked->partition_max_bytes = body->max_bytes / (l->asked_n > 1 ? 2 : 1);
        asked++;
        topic->partitions_n++;
    }
    return have_ids;
}

void copy_fetch(struct copy_lane *l)
{
    const struct copier *c = l->copier;
    int32_t wait_ms = choose_partitions(l);
    if (l->asked_n == 0)
        return;
    struct wire_fetch_request *body = TASK_NEW(&l->task, struct wire_fetch_request, 1);
    *body = wire_fetch_request_default;
    body->max_wait_ms = wait_ms;
    body->min_bytes = 1;
    body->max_bytes = c->rate_bytes > 0
                          ? (int32_t)min_i64(c->rate_bytes / FETCHES_PER_S + 1, MIRROR_FETCH_BYTES)
                          : MIRROR_FETCH_BYTES;
    body->isolation_level = READ_COMMITTED;
    bool have_ids = list_partitions(l, body);
    l->reply = task_call_source(
        &l->task, (struct source_request){.broker = l->broker,
                                          .api_key = WIRE_FETCH,
                                          .max_version = have_ids ? 0 : FETCH_BY_NAME_VERSION,
                                          .body = body,
                                          .timeout_ms = MIRROR_FETCH_TIMEOUT_MS});
    l->is_busy = true;
    task_then(&l->task, on_fetched);
}
