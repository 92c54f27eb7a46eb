#include "replies/checker.h"

#include "base/check.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "catalogue/request.h"
#include "events/loop/shared.h"
#include "events/loop/state.h"
#include "replies/bookmark.h"
#include "replies/listing.h"

#include <stdio.h>

enum {
    /* Polls are a tenth of `within` apart, and saves a sixteenth, within these bounds. */
    POLL_MIN_MS = 100,
    POLL_MAX_MS = 1000,
    SAVE_MIN_MS = 2000,
    SAVE_MAX_MS = 30000,
    SAVE_BYTES_PER_MS = 4,
    LARGE_POLLS_MAX = 2, /* on the node */
    LARGE_POLL_BYTES = 4 << 20,
    SMALL_POLL_BYTES = 256 << 10,
    QUERIES_MAX = 64,
    QUERY_POLL_MS = 50,
    LISTING_MS = 1000, /* at least, after the round */
    DISK_RETRY_MS = 30000,
    CLOCK_BACK_MAX_MS = 60000, /* a smaller step back only stops the time for a while */
};

struct waiting_query {
    struct overdue_query query;
    int64_t asked_ms;    /* the cluster's time */
    int64_t deadline_ms; /* of gateway_now_ms */
    bool is_late;
    struct listing *listing; /* set by the round that answers it */
};

/* During `work`, these and the progress belong to the background thread. */
struct round {
    struct poll poll;
    int64_t asked_ms, got_ms;
    bool is_large, wants_save;
    struct waiting_query *query; /* those that arrived before the poll */
    size_t queries_n;

    int rc;
    struct err err;
    struct relation_status status;
    struct bytes bookmark;
    struct relation_place *accounted;
    size_t accounted_n;
};

struct checker {
    struct checker_pool *pool;
    struct gateway *gateway;
    uint64_t key, author;
    uint64_t serial;           /* of the stored state on which the progress is based */
    struct progress *progress; /* NULL: the next round makes one */
    enum { CHECKER_IDLE, CHECKER_POLLING, CHECKER_WORKING } phase;
    struct round round;
    struct gateway_timer timer;
    int64_t time_ms; /* the cluster's; it does not go back */
    int64_t resume_at_ms, save_at_ms;
    struct catalogue_call *save;
    bool save_has_failed;
    bool needs_reset, is_stopped;

    struct waiting_query *query; /* QUERIES_MAX, or NULL */
    size_t queries_n;
    size_t listings_n;      /* that have been sent */
    struct id_entries gone; /* as they have reported */
    struct relation_status status;
    struct reply_times times;
};

static void begin_round(void *arg);

static int64_t read_clock(struct checker *c)
{
    return c->time_ms = max_i64(c->time_ms, gateway_time_ms(c->gateway));
}

static void forget_progress(struct checker *c)
{
    progress_free(c->progress);
    c->progress = NULL;
    c->gone.n = 0;
    c->time_ms = c->save_at_ms = 0;
    c->status = (struct relation_status){.state = RELATION_STARTING, .why = "it is starting"};
    if (c->save)
        c->gateway->io->catalogue.cancel(c->save);
    c->save = NULL;
}

static void free_if_unused(struct checker *c)
{
    if (!c->is_stopped || c->phase == CHECKER_WORKING || c->listings_n > 0)
        return;
    forget_progress(c);
    id_entries_free(&c->gone);
    mem_free(c->query);
    c->pool->checkers_n--;
    mem_free(c);
}

/* ---- Queries ---- */

static void fail_query(const struct overdue_query *q, const char *why)
{
    struct err err;
    (void)err_set(&err, ERR_UNAVAILABLE, "%s", why);
    q->done(q->arg, NULL, &err);
}

static void respond_with_status(struct checker *c, const struct overdue_query *q)
{
    struct overdue_page page = {.view = gateway_view(c->gateway), .status = c->status};
    if (q->at_once && page.status.state == RELATION_CHECKING) {
        page.status.overdue += page.status.pending;
        page.status.pending = 0;
    }
    page.lacks_records = q->limit > 0 && page.status.overdue > 0;
    q->done(q->arg, &page, NULL);
}

static void on_listed(void *arg, const struct id_entries *gone)
{
    struct checker *c = arg;
    for (size_t i = 0; i < gone->n; i++)
        id_entries_add(&c->gone, gone->item[i]);
    c->listings_n--;
    free_if_unused(c);
}

static void send_listings(struct checker *c)
{
    size_t n = 0;
    for (size_t i = 0; i < c->queries_n; i++) {
        struct waiting_query *w = &c->query[i];
        if (!w->listing) {
            c->query[n++] = *w;
            continue;
        }
        struct relation_status status = c->status;
        if (status.state == RELATION_CHECKING && status.checked_ms < w->asked_ms)
            status = (struct relation_status){.state = RELATION_WAITING,
                                              .why = "it has not read the newest records yet"};
        c->listings_n++;
        listing_send(w->listing, (struct listing_owner){c->gateway, on_listed, c},
                     max_i64(w->deadline_ms, gateway_now_ms(c->gateway) + LISTING_MS), &status);
    }
    c->queries_n = n;
}

static void drop_listings(struct checker *c)
{
    for (size_t i = 0; i < c->queries_n; i++) {
        listing_free(c->query[i].listing);
        c->query[i].listing = NULL;
    }
}

static void fail_queries(struct checker *c)
{
    drop_listings(c);
    for (size_t i = 0; i < c->queries_n; i++)
        fail_query(&c->query[i].query, "this node no longer checks these replies");
    c->queries_n = 0;
}

void checker_query(struct checker *c, const struct overdue_query *q)
{
    if (q->limit == 0) {
        respond_with_status(c, q);
        return;
    }
    if (c->queries_n + c->listings_n >= QUERIES_MAX) {
        fail_query(q, "too many lists of these replies are being made");
        return;
    }
    if (!c->query)
        c->query = mem_alloc(QUERIES_MAX * sizeof *c->query);
    c->query[c->queries_n++] =
        (struct waiting_query){.query = *q,
                               .asked_ms = gateway_time_ms(c->gateway),
                               .deadline_ms = gateway_now_ms(c->gateway) + OVERDUE_WAIT_MS};
    if (c->phase == CHECKER_IDLE)
        gateway_timer_start(c->gateway, &c->timer, 0, begin_round, c);
}

/* ---- Saving ---- */

static void on_saved(void *arg, const struct result *result)
{
    struct checker *c = arg;
    c->save = NULL;
    if (result->code != ERR_OK) {
        c->save_has_failed = true;
        c->save_at_ms = min_i64(c->save_at_ms, gateway_now_ms(c->gateway) + SAVE_MIN_MS);
    }
    if (result->code == ERR_LIMIT)
        log_limit("replies", "bookmark", "the progress of a relation cannot be saved",
                  LOG_T("why", result->message));
}

static void send_bookmark(struct checker *c)
{
    const struct round *r = &c->round;
    int64_t pause_ms = max_i64(c->progress->join.within_ms / 16, SAVE_MIN_MS);
    pause_ms = max_i64(pause_ms, (int64_t)r->bookmark.n / SAVE_BYTES_PER_MS);
    c->save_at_ms = gateway_now_ms(c->gateway) + min_i64(pause_ms, SAVE_MAX_MS);
    struct relation_save save = {c->key, c->serial, bytes_slice(&r->bookmark), r->accounted,
                                 r->accounted_n};
    if (r->bookmark.n > 0)
        c->save =
            c->gateway->io->catalogue.ask(c->gateway, relation_save_request(&save), on_saved, c);
    else
        on_saved(c, &(struct result){.code = ERR_LIMIT,
                                     .message = "its topics have too many partitions"});
}

/* ---- A round ---- */

static bool can_respond(const struct progress *p, const struct waiting_query *w)
{
    return w->is_late || progress_has_reached(p, w->asked_ms);
}

static void work(void *arg)
{
    struct checker *c = arg;
    struct round *r = &c->round;
    struct progress *p = c->progress;
    progress_take(p, &r->poll, r->asked_ms, r->got_ms);
    bool saves = r->wants_save && p->is_unsaved && progress_can_save(p);
    bool matches = saves || progress_needs_match(p, r->got_ms) ||
                   (p->checked_ms == 0 && !progress_is_advancing(p));
    for (size_t i = 0; i < r->queries_n; i++)
        matches |= can_respond(p, &r->query[i]);
    if (matches)
        r->rc = progress_match(p, r->got_ms, &r->err);
    if (saves && !r->rc)
        r->rc = progress_save(p, c->author, &r->bookmark, &r->accounted, &r->accounted_n, &r->err);
    for (size_t i = 0; !r->rc && i < r->queries_n; i++) {
        struct waiting_query *w = &r->query[i];
        if (can_respond(p, w))
            r->rc = listing_new(p, &w->query, w->asked_ms, &w->listing, &r->err);
    }
    progress_status(p, false, &r->status);
}

static void end_round(struct checker *c)
{
    struct round *r = &c->round;
    poll_clear(&r->poll);
    c->pool->large_polls_n -= r->is_large;
    bytes_free(&r->bookmark);
    mem_free(r->accounted);
    *r = (struct round){.poll = r->poll};
    c->phase = CHECKER_IDLE;
}

/* Nothing is read until the next round, and queries get the last status. */
static void wait_because(struct checker *c, enum relation_state state, const char *why)
{
    c->status.state = state;
    (void)snprintf(c->status.why, sizeof c->status.why, "%s", why);
    for (size_t i = 0; i < c->queries_n; i++)
        respond_with_status(c, &c->query[i].query);
    c->queries_n = 0;
    gateway_timer_start(c->gateway, &c->timer, POLL_MAX_MS, begin_round, c);
}

static void collect_times(struct checker *c)
{
    struct reply_times *new = &c->progress->join.times;
    for (size_t i = 0; i < REPLY_TIME_BUCKETS; i++)
        c->times.count[i] += new->count[i];
    c->times.sum_ms += new->sum_ms;
    *new = (struct reply_times){0};
}

static int64_t next_round_ms(const struct checker *c, size_t earlier_queries_n)
{
    if (c->queries_n > earlier_queries_n || progress_is_advancing(c->progress))
        return 0;
    if (c->queries_n > 0)
        return QUERY_POLL_MS;
    return min_i64(max_i64(c->progress->join.within_ms / 10, POLL_MIN_MS), POLL_MAX_MS);
}

static void on_worked(void *arg)
{
    struct checker *c = arg;
    struct round *r = &c->round;
    int64_t delay_ms = 0;
    if (r->rc || c->needs_reset || c->is_stopped) {
        drop_listings(c);
        forget_progress(c);
    } else {
        delay_ms = next_round_ms(c, r->queries_n);
        c->status = r->status;
        collect_times(c);
        if (r->accounted)
            send_bookmark(c);
        send_listings(c);
    }
    if (r->rc) {
        log_event(LOG_WARN, "replies", "checking of replies has stopped", LOG_T("why", r->err.msg));
        (void)snprintf(c->status.why, sizeof c->status.why, "%.200s", r->err.msg);
        c->resume_at_ms = gateway_now_ms(c->gateway) + DISK_RETRY_MS;
    }
    end_round(c);
    if (c->is_stopped) {
        fail_queries(c);
        free_if_unused(c);
    } else {
        gateway_timer_start(c->gateway, &c->timer, delay_ms, begin_round, c);
    }
}

static bool trusts_clock(const struct checker *c)
{
    return !c->gateway->io->doubts_time(c->gateway) &&
           gateway_time_ms(c->gateway) >= c->time_ms - CLOCK_BACK_MAX_MS;
}

static void on_polled(void *arg)
{
    struct checker *c = arg;
    struct round *r = &c->round;
    if (!trusts_clock(c) || !gateway_view_is_confirmed(c->gateway)) {
        end_round(c);
        gateway_timer_start(c->gateway, &c->timer, QUERY_POLL_MS, begin_round, c);
        return;
    }
    r->got_ms = read_clock(c);
    r->wants_save = !c->save && gateway_now_ms(c->gateway) >= c->save_at_ms;
    r->query = c->query;
    for (size_t i = 0; i < r->queries_n; i++)
        r->query[i].is_late = gateway_now_ms(c->gateway) >= r->query[i].deadline_ms;
    c->phase = CHECKER_WORKING;
    gateway_work(c->gateway, work, on_worked, c);
}

/* Another node's bookmark may account for dismissals that this one has never seen. */
static void prepare_progress(struct checker *c, const struct view *v, const struct view_relation *r)
{
    bool is_own = r->serial == c->serial || bookmark_author(r->bookmark) == c->author;
    if (c->progress && (!is_own || !trusts_clock(c) || !progress_follow(c->progress, v, r)))
        forget_progress(c);
    c->serial = r->serial;
    if (!c->progress) {
        struct progress_start start = {.gateway = c->gateway,
                                       .io = &c->gateway->io->scratch,
                                       .view = v,
                                       .relation = r,
                                       .now_ms = read_clock(c),
                                       .is_reset = c->needs_reset};
        gateway_random(c->gateway, &start.seed, sizeof start.seed);
        c->progress = progress_new(&start);
        c->needs_reset = false;
    }
    for (size_t i = 0; i < c->gone.n; i++)
        progress_drop(c->progress, c->gone.item[i].partition, c->gone.item[i].offset);
    c->gone.n = 0;
    c->progress->is_unsaved |= c->save_has_failed;
    c->save_has_failed = false;
}

static void send_poll(struct checker *c)
{
    struct round *r = &c->round;
    r->is_large = c->pool->large_polls_n < LARGE_POLLS_MAX;
    c->pool->large_polls_n += r->is_large;
    r->queries_n = c->queries_n;
    r->asked_ms = read_clock(c);
    r->poll.view = c->progress->view;
    progress_request(c->progress, &r->poll);
    c->phase = CHECKER_POLLING;
    size_t bytes = gateway_budget(gateway_shared(c->gateway),
                                  r->is_large ? LARGE_POLL_BYTES : SMALL_POLL_BYTES);
    poll_send(&r->poll, (int32_t)bytes);
}

static bool is_being_restored(const struct view *v, const struct reply *reply)
{
    bool is = view_topic_is_restoring(v, view_topic_by_name(v, reply->to));
    for (size_t i = 0; i < reply->with.n; i++)
        is |= view_topic_is_restoring(v, view_topic_by_name(v, reply->with.item[i].topic));
    return is;
}

static int check_relation(const struct view *v, const struct view_relation *r, struct err *err)
{
    if (!r)
        return err_set(err, ERR_NOT_FOUND, "it is no longer declared");
    int rc = view_relation_check(v, r, err);
    if (!rc && !site_accepts_writes(&v->site))
        return err_set(err, ERR_UNAVAILABLE, "only the primary site checks replies");
    if (!rc && is_being_restored(v, r->reply))
        return err_set(err, ERR_UNAVAILABLE, "its topics are being restored");
    return rc;
}

static void begin_round(void *arg)
{
    struct checker *c = arg;
    const struct view *v = gateway_view(c->gateway);
    const struct view_relation *r = view_relation_by_key(v, c->key);
    struct err err;
    ASSERT(c->phase == CHECKER_IDLE && !c->is_stopped);
    if ((!c->progress || c->progress->view != v) && check_relation(v, r, &err)) {
        forget_progress(c);
        wait_because(c, RELATION_STOPPED, err.msg);
    } else if (gateway_now_ms(c->gateway) < c->resume_at_ms) {
        (void)snprintf(err.msg, sizeof err.msg, "%s", c->status.why);
        wait_because(c, RELATION_WAITING, err.msg);
    } else if (c->gateway->io->doubts_time(c->gateway)) {
        wait_because(c, RELATION_WAITING, "the node's clock is in doubt");
    } else if (!gateway_view_is_confirmed(c->gateway)) { /* it might ask former leaders */
        wait_because(c, RELATION_WAITING, "the node has lost the controller");
    } else {
        prepare_progress(c, v, r);
        send_poll(c);
    }
}

/* ---- Starting and stopping ---- */

struct checker *checker_start(struct checker_pool *pool, uint64_t key)
{
    struct checker *c = MEM_NEW(struct checker);
    *c = (struct checker){.pool = pool, .gateway = pool->gateway, .key = key};
    c->round.poll = (struct poll){.gateway = c->gateway, .done = on_polled, .arg = c};
    gateway_random(c->gateway, &c->author, sizeof c->author);
    c->author |= 1;
    pool->checkers_n++;
    forget_progress(c);
    gateway_timer_start(c->gateway, &c->timer, 0, begin_round, c);
    return c;
}

void checker_reset(struct checker *c)
{
    c->needs_reset = true;
    if (c->phase == CHECKER_WORKING)
        return;
    end_round(c);
    forget_progress(c);
    gateway_timer_start(c->gateway, &c->timer, 0, begin_round, c);
}

void checker_stop(struct checker *c)
{
    c->is_stopped = true;
    gateway_timer_stop(c->gateway, &c->timer);
    if (c->phase == CHECKER_WORKING)
        return;
    end_round(c);
    fail_queries(c);
    free_if_unused(c);
}

const struct relation_status *checker_status(const struct checker *c)
{
    return &c->status;
}

const struct reply_times *checker_times(const struct checker *c)
{
    return &c->times;
}
