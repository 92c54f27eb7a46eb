/* Fetches from one broker of the source, and passes the batches on to the local broker. The next
 * Fetch does not wait for their acknowledgement. */
#include "mirror/copy/copy.h"

#include "base/minmax.h"

enum { FETCH_BY_NAME_VERSION = 12, FETCHES_PER_S = 4 /* under a rate limit */ };

/* A response that has travelled for long describes the source as it was soon after the request. */
static int64_t observed_ms(const struct copy_lane *l)
{
    return min_i64(l->received_ms, l->sent_ms + MIRROR_FETCH_SLOW_MS);
}

static void read_partition(struct copy_partition *p,
                           const struct wire_fetch_response_partition *got)
{
    struct copier *c = p->topic->copier;
    int64_t at_ms = observed_ms(p->asked_by);
    p->asked_by = NULL;
    if (got->error_code && got->lacks_clearance) {
        struct mirror_problem problem;
        mirror_problem_set(
            &problem, "link.denied",
            "the source masks personal data in %.*s: there, the link's user or token "
            "needs a Grant with personal: true for the topic",
            SLICE_FMT(p->topic->view->name));
        copy_fail(p, &problem);
        return;
    }
    if (got->error_code && got->error_code != WIRE_E_OFFSET_OUT_OF_RANGE) {
        copy_fail_by_source(p, got->error_code, "Read");
        return;
    }
    if (!c->kind->check(p, got))
        return;
    if (got->records.n > 0) {
        TAILQ_REMOVE(&c->partitions, p, order);
        TAILQ_INSERT_TAIL(&c->partitions, p, order);
    } else if (LIST_EMPTY(&p->appends)) {
        copy_set_problem(p, NULL);
    }
    p->arrivals = got->arrivals;
    c->kind->take(p, got);
    p->arrivals = SLICE_NULL;
    lag_observe(&p->lag, got->high_watermark, at_ms);
    lag_advance(&p->lag, p->acknowledged);
}

/* One response is in flight in each round trip. A distant source thus needs large ones, which a
 * slow connection could not deliver in time. */
static void adapt_size(struct copy_lane *l, int64_t size_bytes)
{
    const struct copy_kind *kind = l->copier->kind;
    int64_t took_ms = l->received_ms - l->sent_ms;
    if (took_ms > MIRROR_FETCH_SLOW_MS)
        l->fetch_bytes = (int32_t)max_i64(l->fetch_bytes / 2, kind->fetch_min_bytes);
    else if (took_ms < MIRROR_FETCH_SLOW_MS / 2 && size_bytes >= l->fetch_bytes / 4)
        l->fetch_bytes = (int32_t)min_i64(2 * (int64_t)l->fetch_bytes, kind->fetch_max_bytes);
}

struct copy_topic *copy_find_topic(const struct copy_lane *l,
                                   const struct wire_fetch_response_topic *got)
{
    const struct copier *c = l->copier;
    return l->reply->version > FETCH_BY_NAME_VERSION
               ? map_get(&c->by_source_id, slice_of(got->topic_id, sizeof got->topic_id))
               : map_get(&c->by_name, got->topic);
}

static void read_response(struct copy_lane *l)
{
    struct copier *c = l->copier;
    const struct wire_fetch_response *r = l->reply->response;
    int64_t now_ms = copy_now_ms(c), size_bytes = 0;
    copy_check_ids(l);
    for (int32_t i = 0; r && i < r->responses_n; i++) {
        const struct wire_fetch_response_topic *got = &r->responses[i];
        struct copy_topic *t = copy_find_topic(l, got);
        for (int32_t k = 0; k < got->partitions_n; k++) {
            struct copy_partition *p = copy_find(t, got->partitions[k].partition_index);
            size_bytes += (int64_t)got->partitions[k].records.n;
            if (p && p->asked_by == l && t->stop.cause == LINK_CAUSE_NONE)
                read_partition(p, &got->partitions[k]);
        }
    }
    adapt_size(l, size_bytes);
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

void copy_admit(struct copy_lane *l)
{
    const struct copier *c = l->copier;
    struct mirror_problem why;
    enum copy_admission admission =
        l->reply->response && c->kind->admit ? c->kind->admit(l, &why) : COPY_TAKE;
    l->is_held = admission == COPY_WAIT ||
                 (admission == COPY_HOLD && copy_now_ms(c) - l->received_ms < MIRROR_HOLD_MS);
    if (l->is_held)
        return;
    for (struct copy_partition *p = TAILQ_FIRST(&c->partitions); p && admission != COPY_TAKE;
         p = TAILQ_NEXT(p, order))
        if (p->asked_by == l)
            copy_fail(p, &why);
    read_response(l);
}

static void on_ids(void *arg)
{
    copy_admit(arg);
}

/* Records that are held count as not copied. The hold can last for a whole first copy, so the other
 * partitions learn their first end too, or the link's lag would be unknown for that long. */
static void observe_held(const struct copy_lane *l)
{
    const struct wire_fetch_response *r = l->reply->response;
    for (int32_t i = 0; i < r->responses_n; i++) {
        const struct copy_topic *t = copy_find_topic(l, &r->responses[i]);
        for (int32_t k = 0; k < r->responses[i].partitions_n; k++) {
            const struct wire_fetch_response_partition *got = &r->responses[i].partitions[k];
            struct copy_partition *p = copy_find(t, got->partition_index);
            if (p && p->asked_by == l &&
                (got->records.n > 0 || (!got->error_code && p->lag.source_end < 0)))
                lag_observe(&p->lag, got->high_watermark, observed_ms(l));
        }
    }
}

static void on_fetched(void *arg)
{
    struct copy_lane *l = arg;
    l->received_ms = copy_now_ms(l->copier);
    if (!l->reply->response || l->reply->version > FETCH_BY_NAME_VERSION) {
        copy_admit(l);
        if (l->is_held)
            observe_held(l);
        return;
    }
    copy_ask_ids(l);
    task_then(&l->task, on_ids);
}

/* Marks the partitions to fetch, and returns how long the source may wait for records. */
static int32_t choose_partitions(struct copy_lane *l)
{
    int32_t wait_ms = MIRROR_FETCH_WAIT_MS;
    l->asked_n = 0;
    for (struct copy_partition *p = TAILQ_FIRST(&l->copier->partitions); p;
         p = TAILQ_NEXT(p, order)) {
        if (!copy_lane_serves(l, p))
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
        l->copier->kind->position(p, asked);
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
    body->needs_real = true;
    body->max_bytes = c->rate_bytes > 0
                          ? (int32_t)min_i64(c->rate_bytes / FETCHES_PER_S + 1, l->fetch_bytes)
                          : l->fetch_bytes;
    body->isolation_level = c->kind->isolation_level;
    bool have_ids = list_partitions(l, body);
    l->reply = task_call_source(
        &l->task, (struct source_request){.broker = l->broker,
                                          .api_key = WIRE_FETCH,
                                          .max_version = have_ids ? 0 : FETCH_BY_NAME_VERSION,
                                          .body = body,
                                          .timeout_ms = MIRROR_FETCH_TIMEOUT_MS});
    l->sent_ms = copy_now_ms(c);
    l->is_busy = true;
    task_then(&l->task, on_fetched);
}
