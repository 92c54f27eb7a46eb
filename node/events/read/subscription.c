#include "events/read/subscription.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "events/loop/limits.h"
#include "events/loop/quotas.h"
#include "events/read/expression_filter.h"
#include "events/read/fetch.h"
#include "events/read/parts.h"
#include "events/read/scan.h"

enum {
    /* Work is counted in bytes, plus a fixed amount for each record. */
    RECORD_WORK = 500,
    SIGNATURE_WORK = 10000,
    STEP_WORK = 8,          /* of an expression */
    SLICE_WORK = 512 << 10, /* of one subscription before the next has its turn */
    TURN_WORK = 16 << 20,   /* of all before the loop handles input again */
    PROGRESS_FIRST_MS = 1000,
    PROGRESS_EVERY_MS = 5000,
    UNAVAILABLE_MS = 15000, /* then a stream that can read nothing ends, to be opened elsewhere */
    DEFERRED_RETRY_MS = 500,
    SCRATCH_KEPT_BYTES = 1 << 20,
};

struct subscriptions {
    struct read_fetcher fetcher; /* must be first */
    LIST_HEAD(, subscription) all;
    TAILQ_HEAD(, subscription) runnable;
    struct gateway_timer turn, sweep;
    struct bytes text, cursor, bits; /* scratch */
};

struct subscription {
    struct scan scan; /* must be first */
    struct subscriptions *service;
    struct exchange *exchange;
    const struct subscription_sink *sink;
    void *arg;
    struct read_request request;
    struct read_topic *topic[READ_TOPICS_MAX];
    struct expression_filter expressions;
    struct read_start *start; /* the lookup that is under way, or NULL */
    struct quota_payer payer;
    int64_t quota_turn_ms; /* from then on it may deliver one record beyond the quota; 0: unset */
    struct flow_counts uncounted[READ_TOPICS_MAX];
    bool counted;
    struct gateway_timer timer;
    LIST_ENTRY(subscription) in_all;
    TAILQ_ENTRY(subscription) in_runnable;
    int64_t scanned, scanned_to_ms, delivered, delivered_bytes;
    int64_t undecodable; /* records that a filter left out, but could not test with certainty */
    int64_t opened_ms;
    int64_t progress_due_ms, progress_sent_ms, unavailable_since_ms; /* 0: none */
    int64_t cut_off_since_ms, cut_off_scanned;
    size_t failed_told;
    bool runnable, running, closed;
    bool has_start, started, had_gap;
    bool must_check; /* the view has changed */
};

static void take_turn(void *arg);

static int64_t now_of(const struct subscription *s)
{
    return gateway_now_ms(s->exchange->gateway);
}

static void request_turn(struct read_fetcher *f)
{
    struct subscriptions *all = (struct subscriptions *)f;
    if (!gateway_timer_is_running(&all->turn))
        gateway_timer_start(f->gateway, &all->turn, 0, take_turn, all);
}

void subscription_resume(struct subscription *s)
{
    if (s->runnable || !s->has_start)
        return;
    s->runnable = true;
    TAILQ_INSERT_TAIL(&s->service->runnable, s, in_runnable);
    request_turn(&s->service->fetcher);
}

static void on_wake(struct scan *scan)
{
    subscription_resume((struct subscription *)scan);
}

static void on_timer(void *arg)
{
    subscription_resume(arg);
}

static void run_after(struct subscription *s, int64_t delay_ms)
{
    gateway_timer_start(s->exchange->gateway, &s->timer, delay_ms > 1 ? delay_ms : 1, on_timer, s);
}

void subscription_close(struct subscription *s)
{
    s->closed = true;
    if (s->running)
        return;
    struct subscriptions *all = s->service;
    if (s->start != NULL)
        read_start_cancel(s->start);
    if (s->runnable)
        TAILQ_REMOVE(&all->runnable, s, in_runnable);
    LIST_REMOVE(s, in_all);
    gateway_timer_stop(all->fetcher.gateway, &s->timer);
    scan_free(&s->scan);
    expression_filter_free(&s->expressions);
    for (size_t i = 0; i < s->request.topics_n; i++)
        read_fetcher_leave(&all->fetcher, s->topic[i]);
    gateway_release_payer(all->fetcher.gateway, &s->payer);
    mem_free(s);
}

/* ---- what sinks can ask ---- */

static struct slice cursor_text(struct subscriptions *all, const struct cursor *c)
{
    bytes_clear(&all->cursor);
    cursor_write(c, &all->bits, &all->cursor);
    return bytes_slice(&all->cursor);
}

struct slice subscription_cursor(struct subscription *s)
{
    return cursor_text(s->service, &s->scan.cursor);
}

struct slice subscription_forward_cursor(struct subscription *s)
{
    struct cursor forward = s->scan.cursor;
    forward.backward = false;
    return cursor_text(s->service, &forward);
}

const struct read_query *subscription_query(const struct subscription *s)
{
    return &s->request.query;
}

struct failed_list {
    const struct read_request *request;
    struct json_writer *w;
};

static void put_failed(void *arg, size_t topic, int32_t partition)
{
    const struct failed_list *list = arg;
    json_begin_object(list->w);
    json_member_text(list->w, "topic", list->request->name[topic]);
    json_member_int(list->w, "partition", partition);
    json_end_object(list->w);
}

bool subscription_is_at_end(const struct subscription *s)
{
    return !scan_has_more(&s->scan) && s->scan.failed_n == 0;
}

void subscription_put_progress(const struct subscription *s, struct json_writer *w)
{
    json_member_bool(w, "more", scan_has_more(&s->scan));
    json_member_int(w, "scanned", s->scanned);
    json_member_time_if(w, "scanned_to", s->scanned > 0, s->scanned_to_ms);
    if (s->undecodable > 0)
        json_member_int(w, "undecodable", s->undecodable);
    expression_filter_put_failures(&s->expressions, w);
    if (s->scan.failed_n == 0)
        return;
    json_name(w, "unavailable");
    json_begin_array(w);
    scan_each_failed(&s->scan, put_failed, &(struct failed_list){&s->request, w});
    json_end_array(w);
}

/* ---- delivering ---- */

static void begin_event(struct subscription *s, struct json_writer *w)
{
    bytes_clear(&s->service->text);
    json_writer_init(w, &s->service->text);
    json_begin_object(w);
}

static void send_event(struct subscription *s, const char *name, struct json_writer *w)
{
    json_end_object(w);
    s->scan.moved = false;
    s->sink->event(s->arg, name, bytes_slice(&s->service->text));
}

/* The reader has asked for an offset beyond the end of a log that has never been truncated. */
static bool began_beyond_end(const struct subscription *s, const struct scan_result *gap)
{
    const struct read_query *q = &s->request.query;
    const struct view_topic *t = s->topic[gap->topic]->topic;
    return gap->reason == GAP_TRUNCATED && q->from == FROM_OFFSET && gap->from == q->from_value &&
           s->scanned == 0 && t != NULL && view_history(t, gap->partition).n == 0;
}

static bool ends_at_cut(const struct subscription *s, const struct scan_result *gap)
{
    const struct view_topic *t = s->topic[gap->topic]->topic;
    return gap->reason == GAP_DELETED && t != NULL && gap->partition < t->cuts_n &&
           t->cut[gap->partition].offset == gap->to;
}

/* A result without a reason stands for a topic that was deleted and created again. */
static void send_gap(struct subscription *s, const struct scan_result *gap)
{
    static const char *const reasons[] = {
        [GAP_NONE] = "recreated",        [GAP_DELETED] = "retention", [GAP_TRUNCATED] = "truncated",
        [GAP_UNREADABLE] = "unreadable", [GAP_WITHHELD] = "withheld", [GAP_SKIPPED] = "skipped"};
    struct json_writer w;
    begin_event(s, &w);
    json_member_text(&w, "topic", s->request.name[gap->topic]);
    json_member_cstr(&w, "reason", began_beyond_end(s, gap) ? "beyond-end" : reasons[gap->reason]);
    if (gap->reason != GAP_NONE) {
        json_member_int(&w, "partition", gap->partition);
        json_member_int(&w, "from", gap->from);
        json_member_int(&w, "to", gap->to);
    }
    if (ends_at_cut(s, gap))
        json_member_bool(&w, "cut", true);
    s->had_gap = true;
    gateway_count(s->exchange->gateway, GATEWAY_READ_GAPS, 1);
    send_event(s, "gap", &w);
}

static void send_progress(struct subscription *s)
{
    struct json_writer w;
    begin_event(s, &w);
    subscription_put_progress(s, &w);
    s->progress_due_ms = 0;
    s->failed_told = s->scan.failed_n;
    s->expressions.has_news = false;
    send_event(s, "progress", &w);
}

/* Returns the record as the reader gets it, or an empty slice if it is filtered out. */
static struct slice select_record(struct subscription *s, size_t topic, struct item_ref item)
{
    const struct read_query *q = &s->request.query;
    const struct filter *bound = s->request.ticket ? &s->request.ticket->filter : &q->filter;
    const struct filter *fields = q->filter.has_fields ? &q->filter : bound;
    if ((bound != &q->filter && !filter_matches(bound, item)) ||
        !filter_matches(&q->filter, item)) {
        s->undecodable += filter_is_in_doubt(bound, item) && filter_is_in_doubt(&q->filter, item);
        return SLICE_NULL;
    }
    if (!expression_filter_matches(&s->expressions, topic, item))
        return SLICE_NULL;
    unsigned withholds = s->request.ticket ? s->request.ticket->withholds : 0;
    struct item_form form = {.is_raw = q->raw,
                             .without_key = withholds & TICKET_KEYS,
                             .without_headers = withholds & TICKET_HEADERS};
    if (!q->raw && !fields->has_fields && !form.without_key && !form.without_headers)
        return item_json(item);
    if (q->raw || !fields->has_fields)
        return item_json_as(item, form);
    bytes_clear(&s->service->text);
    filter_project(fields, item, &s->service->text);
    form.value_json = bytes_slice(&s->service->text);
    return item_json_as(item, form);
}

/* Returns the work that it took. */
static size_t offer_record(struct subscription *s, const struct scan_result *found)
{
    const struct wire_record *wire = &found->record->wire;
    struct item_ref item = {&s->topic[found->topic]->decoder, found->chunk, found->record};
    struct slice signature;
    bool verifies =
        item.record->item == NULL && wire_record_header_find(wire, SIGN_HEADER_NAME, &signature);
    struct slice json = select_record(s, found->topic, item);
    feed_recount(found->chunk);
    s->scanned++;
    s->scanned_to_ms = found->record->time_ms;
    if (json.n == 0)
        return RECORD_WORK + wire->bytes.n;
    s->delivered++;
    s->quota_turn_ms = 0;
    s->delivered_bytes += (int64_t)json.n;
    s->uncounted[found->topic].records++;
    s->uncounted[found->topic].bytes += wire->bytes.n;
    s->scan.moved = false;
    (void)gateway_charge_fetch(s->exchange->gateway, &s->payer, &s->exchange->caller,
                               wire->bytes.n);
    gateway_count(s->exchange->gateway, GATEWAY_READ_RECORDS, 1);
    s->sink->record(s->arg, json);
    return RECORD_WORK + wire->bytes.n + json.n + 16 * s->scan.lanes_n +
           (verifies ? SIGNATURE_WORK : 0);
}

static int64_t quota_pause(struct subscription *s)
{
    return gateway_charge_fetch(s->exchange->gateway, &s->payer, &s->exchange->caller, 0);
}

/* A stream waits only for the debt that it found. If it also waited for what the caller's other
 * streams add meanwhile, the one whose timer fires first would take the whole quota. */
static int64_t stream_pause(struct subscription *s)
{
    int64_t pause_ms = quota_pause(s);
    if (pause_ms == 0)
        return 0;
    if (s->quota_turn_ms == 0)
        s->quota_turn_ms = now_of(s) + pause_ms;
    int64_t left_ms = s->quota_turn_ms - now_of(s);
    return left_ms < pause_ms ? left_ms : pause_ms;
}

static bool seeks_in_tier(const struct subscription *s)
{
    for (size_t i = 0; i < s->request.topics_n && s->start != NULL; i++)
        if (s->topic[i]->topic != NULL && s->topic[i]->topic->tier != NULL)
            return true;
    return false;
}

static void end_unavailable(struct subscription *s)
{
    struct read_problem p;
    read_problem_set(&p, 503, "partition.unavailable", "a partition cannot be read now: %s",
                     seeks_in_tier(s)      ? "its leader or the tier store does not respond"
                     : s->cut_off_since_ms ? "this node has no contact with a controller"
                                           : s->service->fetcher.why);
    s->sink->ended(s->arg, &p);
}

/* ---- when a page or a stream stops ---- */

static bool is_complete(struct subscription *s)
{
    const struct read_query *q = &s->request.query;
    if (!s->sink->paged)
        return q->limit > 0 && s->delivered >= q->limit;
    int64_t spent_ms = now_of(s) - s->opened_ms;
    return s->delivered >= (q->limit ? q->limit : READ_LIMIT_DEFAULT) ||
           s->scanned >= (q->budget ? q->budget : READ_BUDGET_DEFAULT) ||
           s->delivered_bytes >= READ_PAGE_BYTES || !s->sink->is_writable(s->arg) ||
           (s->delivered > 0 && quota_pause(s) > 0) ||
           (s->delivered > 0 && spent_ms >= READ_PAGE_MS) ||
           (s->scanned > 0 && s->scan.failed_n == 0 && spent_ms >= READ_PAGE_MS &&
            spent_ms >= q->wait_ms);
}

/* The scan has nothing to deliver now. An empty page is returned only if it is known to be true. */
static void pause_page(struct subscription *s, enum scan_step step)
{
    ASSERT(s->sink->paged);
    int64_t spent_ms = now_of(s) - s->opened_ms;
    int64_t wait_ms = s->scan.cursor.backward ? 0 : s->request.query.wait_ms;
    int64_t most_ms = wait_ms > READ_PAGE_MS ? wait_ms : READ_PAGE_MS;
    bool found = s->delivered > 0 || s->had_gap;
    bool settled = step == SCAN_END && s->scan.failed_n == 0;
    if (found ? step == SCAN_END || spent_ms >= READ_PAGE_MS : settled && spent_ms >= wait_ms)
        s->sink->ended(s->arg, NULL);
    else if (spent_ms >= most_ms)
        end_unavailable(s);
    else
        run_after(s, (found ? READ_PAGE_MS : settled ? wait_ms : most_ms) - spent_ms);
}

/* Sends a progress event if one is due. Returns when the stream must run again, or INT64_MAX. */
static int64_t tell_progress(struct subscription *s, int64_t now_ms)
{
    if (!s->scan.moved && s->failed_told == s->scan.failed_n && !s->expressions.has_news) {
        s->progress_due_ms = 0;
        return INT64_MAX;
    }
    if (s->progress_due_ms == 0) {
        int64_t soonest_ms = s->progress_sent_ms ? s->progress_sent_ms + PROGRESS_EVERY_MS : 0;
        s->progress_due_ms = now_ms + PROGRESS_FIRST_MS;
        s->progress_due_ms = soonest_ms > s->progress_due_ms ? soonest_ms : s->progress_due_ms;
    }
    if (now_ms < s->progress_due_ms)
        return s->progress_due_ms;
    s->progress_sent_ms = now_ms;
    if (s->sink->is_writable(s->arg))
        send_progress(s);
    return INT64_MAX;
}

/* Other nodes may have newer records, or reach the leaders that this one cannot. */
static int64_t cut_off_deadline_ms(struct subscription *s, int64_t now_ms)
{
    bool advances = s->scanned != s->cut_off_scanned && s->scan.failed_n == 0;
    s->cut_off_scanned = s->scanned;
    if (!gateway_lacks_controller(s->exchange->gateway)) {
        s->cut_off_since_ms = 0;
        return INT64_MAX;
    }
    if (s->cut_off_since_ms == 0 || advances)
        s->cut_off_since_ms = now_ms;
    return s->cut_off_since_ms + GATEWAY_CUT_OFF_MS;
}

static void pause_stream(struct subscription *s)
{
    int64_t now_ms = now_of(s), at_ms = tell_progress(s, now_ms);
    if (s->closed)
        return;
    if (s->scan.failed_n < s->scan.lanes_n)
        s->unavailable_since_ms = 0;
    else if (s->unavailable_since_ms == 0)
        s->unavailable_since_ms = now_ms;
    if (s->unavailable_since_ms != 0 && s->unavailable_since_ms + UNAVAILABLE_MS < at_ms)
        at_ms = s->unavailable_since_ms + UNAVAILABLE_MS;
    at_ms = min_i64(at_ms, cut_off_deadline_ms(s, now_ms));
    if (at_ms <= now_ms)
        end_unavailable(s);
    else if (at_ms != INT64_MAX)
        run_after(s, at_ms - now_ms);
}

/* ---- running ---- */

static size_t deliver(struct subscription *s)
{
    ASSERT(s->started && s->running);
    size_t work = 0;
    while (!s->closed) {
        struct scan_result found;
        if (is_complete(s) && !s->sink->paged && s->expressions.has_news) {
            send_progress(s);
            continue;
        }
        if (is_complete(s)) {
            s->sink->ended(s->arg, NULL);
            break;
        }
        if (!s->sink->is_writable(s->arg))
            break;
        int64_t pause_ms = s->sink->paged ? 0 : stream_pause(s);
        if (pause_ms > 0) {
            run_after(s, pause_ms);
            break;
        }
        enum scan_step step = work < SLICE_WORK ? scan_next(&s->scan, &found) : SCAN_PENDING;
        if (step == SCAN_RECORD) {
            work += offer_record(s, &found);
            work += STEP_WORK * expression_filter_take_steps(&s->expressions);
        } else if (step == SCAN_GAP) {
            work += RECORD_WORK;
            send_gap(s, &found);
        } else {
            if (work >= SLICE_WORK)
                subscription_resume(s);
            if (s->sink->paged)
                pause_page(s, step);
            else
                pause_stream(s);
            break;
        }
    }
    return work;
}

static void add_lanes(struct subscription *s, size_t topic, int32_t from)
{
    const struct read_query *q = &s->request.query;
    const struct read_topic *t = s->topic[topic];
    cursor_grow(&s->scan.cursor.topic[topic], t->feeds_n, q->one_partition ? POSITION_START : 0);
    for (int32_t k = from; k < t->feeds_n; k++)
        if (!q->one_partition || k == q->partition)
            scan_add(&s->scan, topic, t->feed[k]);
}

static struct read_topic *enter_topic(struct subscription *s, size_t i)
{
    const struct topic_id *id = &s->request.id[i];
    const struct view_topic *t = view_topic_by_id(gateway_view(s->exchange->gateway), id);
    return read_fetcher_enter(&s->service->fetcher, id, read_is_masked(s->exchange, t));
}

/* Moves to the topic's other feeds if the caller has gained or lost its clearance. */
static void follow_clearance(struct subscription *s, size_t i)
{
    struct read_topic *old = s->topic[i];
    if (read_is_masked(s->exchange, old->topic) == old->is_masked)
        return;
    s->topic[i] = enter_topic(s, i);
    scan_replace_feeds(&s->scan, i, s->topic[i]->feed);
    read_fetcher_leave(&s->service->fetcher, old);
}

/* Applies the current view. Returns false if that ends the subscription. */
static bool check_topics(struct subscription *s)
{
    struct read_problem p;
    s->must_check = false;
    for (size_t i = 0; i < s->request.topics_n; i++) {
        if (!read_is_allowed(s->exchange, &s->request.query, s->request.name[i], s->topic[i]->topic,
                             &p)) {
            s->sink->ended(s->arg, &p);
            return false;
        }
        follow_clearance(s, i);
        add_lanes(s, i, s->started ? s->scan.cursor.topic[i].n : 0);
    }
    return true;
}

static void announce(struct subscription *s)
{
    for (size_t i = 0; i < s->request.topics_n && !s->closed; i++)
        if (s->request.recreated & 1U << i)
            send_gap(s, &(struct scan_result){.topic = i});
    if (!s->sink->paged && !s->closed)
        send_progress(s);
}

/* As bits. */
static uint32_t topics_read_without_values(const struct subscription *s)
{
    uint32_t topics = 0;
    for (size_t i = 0; i < s->request.topics_n; i++)
        if (read_is_of_reasons(&s->request.query, s->topic[i]->topic))
            topics |= 1U << i;
    return topics;
}

/* The exchange, which owns the query, may have ended. */
static void count_flows(struct subscription *s, struct gateway *g, const struct caller *c,
                        uint32_t without_values)
{
    for (size_t i = 0; i < s->request.topics_n; i++) {
        const struct view_topic *t = s->topic[i]->topic;
        if (t != NULL && (s->uncounted[i].records > 0 || !s->counted) &&
            !(without_values & 1U << i))
            read_flows_count(g, c, t, s->uncounted[i]);
        s->uncounted[i] = (struct flow_counts){0};
    }
    s->counted = true;
}

static size_t run(struct subscription *s)
{
    ASSERT(!s->running && !s->closed);
    size_t work = RECORD_WORK;
    s->running = true;
    const struct gateway *g = s->exchange->gateway;
    s->must_check |= !view_lease_is_whole(gateway_view(g), gateway_lease(g));
    if (!s->must_check || check_topics(s)) {
        struct caller caller = s->exchange->caller; /* the sink can end the exchange */
        const uint32_t without_values = topics_read_without_values(s);
        if (!s->started) {
            s->started = true;
            s->opened_ms = now_of(s);
            s->sink->started(s->arg);
            announce(s);
        }
        work += deliver(s);
        count_flows(s, s->service->fetcher.gateway, &caller, without_values);
    }
    s->running = false;
    if (s->closed)
        subscription_close(s);
    return work;
}

static void on_sweep(void *arg)
{
    request_turn(arg);
}

/* Runs the subscriptions, and only then sends their demands, so that one fetch serves them all. */
static void take_turn(void *arg)
{
    struct subscriptions *all = arg;
    struct gateway *g = all->fetcher.gateway;
    struct subscription *s;
    for (size_t work = 0; work < TURN_WORK && (s = TAILQ_FIRST(&all->runnable)) != NULL;) {
        TAILQ_REMOVE(&all->runnable, s, in_runnable);
        s->runnable = false;
        work += run(s);
    }
    if (all->text.cap > SCRATCH_KEPT_BYTES)
        bytes_free(&all->text);
    int64_t again_ms = read_fetcher_work(&all->fetcher);
    if (again_ms >= 0)
        gateway_timer_start(g, &all->sweep, again_ms, on_sweep, all);
    if (TAILQ_EMPTY(&all->runnable))
        gateway_timer_stop(g, &all->turn);
    else
        gateway_timer_start(g, &all->turn, 1, take_turn, all);
}

/* ---- the service ---- */

static void *service_open(struct gateway *g)
{
    struct subscriptions *all = MEM_NEW(struct subscriptions);
    read_fetcher_init(&all->fetcher, g, request_turn);
    TAILQ_INIT(&all->runnable);
    return all;
}

static void service_view_changed(void *state)
{
    struct subscriptions *all = state;
    read_fetcher_view_changed(&all->fetcher);
    for (struct subscription *s = LIST_FIRST(&all->all); s != NULL; s = LIST_NEXT(s, in_all)) {
        s->must_check = true;
        subscription_resume(s);
    }
    request_turn(&all->fetcher);
}

static void service_close(void *state)
{
    struct subscriptions *all = state;
    gateway_timer_stop(all->fetcher.gateway, &all->turn);
    gateway_timer_stop(all->fetcher.gateway, &all->sweep);
    read_fetcher_free(&all->fetcher);
    bytes_free(&all->text);
    bytes_free(&all->cursor);
    bytes_free(&all->bits);
    mem_free(all);
}

static const struct gateway_service service = {service_open, service_view_changed, service_close};

static void on_start_found(void *arg, const struct read_problem *problem)
{
    struct subscription *s = arg;
    s->start = NULL;
    if (problem != NULL) {
        s->sink->ended(s->arg, problem);
        return;
    }
    if (cursor_count(&s->scan.cursor, POSITION_DEFERRED) > 0)
        s->start = read_start_find(s->exchange, &s->request, &s->scan.cursor, DEFERRED_RETRY_MS,
                                   on_start_found, s);
    s->has_start = true;
    scan_release(&s->scan);
    if (!s->started)
        subscription_resume(s);
}

/* A page of a caller that is over its quota is rejected; a stream pauses instead. */
static bool is_within_quota(struct subscription *s, struct read_problem *problem)
{
    int64_t pause_s = s->sink->paged ? (quota_pause(s) + 999) / 1000 : 0;
    if (pause_s == 0)
        return true;
    exchange_add_field(s->exchange, "Retry-After", "%lld", (long long)pause_s);
    read_problem_set(problem, 429, "rate.exceeded", "%.*s has exceeded its fetch quota",
                     SLICE_FMT(caller_principal(&s->exchange->caller)));
    return false;
}

struct subscription *subscription_open(struct exchange *x, const struct ticket *ticket,
                                       const struct subscription_sink *sink, void *arg,
                                       struct read_problem *problem)
{
    struct subscriptions *all = gateway_service(x->gateway, &service);
    struct subscription *s = MEM_NEW(struct subscription);
    *s = (struct subscription){.service = all,
                               .exchange = x,
                               .sink = sink,
                               .arg = arg,
                               .request.ticket = ticket,
                               .must_check = true};
    if (!read_request_parse(&s->request, x, sink->paged, &s->scan.cursor, problem) ||
        !is_within_quota(s, problem)) {
        cursor_free(&s->scan.cursor);
        gateway_release_payer(all->fetcher.gateway, &s->payer);
        mem_free(s);
        return NULL;
    }
    s->scan.follows = !sink->paged || s->request.query.wait_ms > 0;
    s->scan.wake = on_wake;
    scan_init(&s->scan, &all->fetcher.feeds);
    for (size_t i = 0; i < s->request.topics_n; i++)
        s->topic[i] = enter_topic(s, i);
    LIST_INSERT_HEAD(&all->all, s, in_all);
    request_turn(&all->fetcher);
    if (!expression_filter_open(&s->expressions, &s->request, s->topic, problem)) {
        subscription_close(s);
        return NULL;
    }
    s->start = read_start_find(x, &s->request, &s->scan.cursor, 0, on_start_found, s);
    return s;
}
