#include "broker/partitions/once/once_summary.h"
#include "broker/partitions/once/id_filter.h"
#include "broker/partitions/once/once_barrier.h"

#include "base/backoff.h"
#include "base/codec.h"
#include "base/log.h"

enum {
    MEMORY_DIVISOR = 8, /* all filters of a node together take this fraction of once-memory */
    BYTES_PER_ID = 6,
    PAUSE_LEAST_MS = 20,
    PAUSE_BUSY_MS = 200, /* the longest pause while the topic is being written to */
    PAUSE_MOST_MS = 10000,
    TOO_LARGE_MS = 3600000, /* until a summary that did not fit is attempted again */
};

struct summary_partition {
    int32_t led_epoch;   /* in which this node leads it, or -1 */
    bool is_complete;    /* it holds no ID that the filter lacks, except at home */
    bool uses_home;      /* it may hold any ID whose home it is */
    uint64_t home_state; /* on its leader: the state in which all leaders knew that; 0: none */
};

struct once_summary {
    LIST_ENTRY(once_summary) entry;
    struct topic_row *topic;
    uint64_t state, basis;
    struct summary_partition *partition; /* owned; filter.partitions_n of them */
    int32_t complete_n;
    bool leads; /* this node leads one of them */
    struct id_filter filter;
    bool is_filling; /* queries are added to the filter */
    bool is_too_large;
    struct broker_timer expiry;

    /* Reading the IDs of one partition after the other. */
    int32_t reading;
    uint8_t cursor[ONCE_CURSOR_BYTES];
    struct peer_call call;
    struct broker_timer pause;
    int64_t pause_ms;
};

/* ---- what the view allows ---- */

static uint64_t state_of(const struct view_topic *t)
{
    uint64_t state = t->version;
    for (int32_t i = 0; i < t->partitions_n; i++)
        state += (uint64_t)t->partition[i].leader_epoch + 1;
    return state;
}

/* Changes if IDs get another meaning or home, or if records may have been put back into a log. */
static uint64_t basis_of(const struct view_topic *t)
{
    uint64_t basis = t->version;
    for (int32_t i = 0; i < t->partitions_n; i++) {
        struct partition_history h = view_history(t, i);
        int64_t facts[] = {h.refilling, h.n ? h.change[h.n - 1].leader_epoch : -1,
                           h.n ? h.change[h.n - 1].offset : -1};
        basis = hash_bytes(slice_of(facts, sizeof facts), basis);
    }
    return basis;
}

uint64_t once_summary_state(const struct topic_row *t)
{
    return t->once_summary->state;
}

bool once_summary_is_checked(const struct broker *b, const struct topic_row *t)
{
    return t->view->contract->mode != MODE_SHADOW && once_barrier_is_allowed(b, t);
}

/* ---- the filter's memory ---- */

static void summary_stop_reading(struct broker *b, struct once_summary *s)
{
    peer_call_cancel(b, &s->call);
    broker_timer_stop(b, &s->pause);
    memset(s->cursor, 0, sizeof s->cursor);
}

static void summary_forget(struct broker *b, struct once_summary *s)
{
    summary_stop_reading(b, s);
    broker_timer_stop(b, &s->expiry);
    b->partitions.once.summary_bytes -= s->filter.size_bytes;
    id_filter_clear(&s->filter);
    for (int32_t i = 0; i < s->filter.partitions_n; i++)
        s->partition[i] = (struct summary_partition){.led_epoch = s->partition[i].led_epoch};
    s->complete_n = 0;
    s->is_filling = s->is_too_large = false;
}

static void summary_give_up(struct broker *b, struct once_summary *s)
{
    summary_forget(b, s);
    s->is_too_large = true;
    broker_timer_set(b, &s->pause, TOO_LARGE_MS);
    log_event(LOG_INFO, "broker",
              "too many ids to summarize: a partition that is down will delay all new ids",
              LOG_S("topic", s->topic->name), LOG_T("raise", "once-memory"));
}

static size_t room_bytes(const struct broker *b)
{
    size_t most = (size_t)share_limit(b->partitions.once.budget.share) / MEMORY_DIVISOR;
    size_t used = b->partitions.once.summary_bytes;
    return most > used ? most - used : 0;
}

static struct once_summary *largest_summary(const struct broker *b, struct once_summary *largest)
{
    for (struct once_summary *s = LIST_FIRST(&b->partitions.once.summaries); s;
         s = LIST_NEXT(s, entry))
        if (s->filter.size_bytes > largest->filter.size_bytes)
            largest = s;
    return largest;
}

static void summary_expire(struct broker *b, struct broker_timer *timer)
{
    struct once_summary *s = OWNER_OF(timer, struct once_summary, expiry);
    b->partitions.once.summary_bytes -= s->filter.size_bytes;
    int64_t next_ms = id_filter_expire(&s->filter, b->now_ms);
    b->partitions.once.summary_bytes += s->filter.size_bytes;
    if (next_ms != INT64_MAX)
        broker_timer_set(b, timer, next_ms - b->now_ms);
}

/* If the memory is used up, the largest summary is given up, which may be this one. */
static void summary_add_ids(struct broker *b, struct once_summary *s, int32_t partition,
                            struct slice ids, size_t id_bytes)
{
    ASSERT(id_bytes >= ID_FILTER_KEY_BYTES && ids.n % id_bytes == 0);
    size_t room = room_bytes(b);
    for (size_t at = 0; at < ids.n && s->is_filling;) {
        size_t before_bytes = s->filter.size_bytes;
        if (id_filter_add(&s->filter, ids.p + at, partition, b->now_ms, room)) {
            b->partitions.once.summary_bytes += s->filter.size_bytes - before_bytes;
            room -= s->filter.size_bytes - before_bytes;
            at += id_bytes;
        } else {
            summary_give_up(b, largest_summary(b, s));
            room = room_bytes(b);
        }
    }
    if (s->filter.size_bytes > 0 && !broker_timer_is_set(&s->expiry))
        broker_timer_set(b, &s->expiry, s->filter.keep_ms);
}

/* ---- reading the IDs that partitions have already ---- */

static void summary_pause(struct broker *b, struct once_summary *s)
{
    s->pause_ms = backoff_next_ms(s->pause_ms, PAUSE_LEAST_MS, PAUSE_MOST_MS);
    broker_timer_set(b, &s->pause, s->pause_ms);
}

/* Requests a page of the first incomplete partition from s->reading on, or pauses if there is none.
 * A release that does not know this call does not keep the rules on which summaries rely. */
static void summary_read(struct broker *b, struct once_summary *s)
{
    const struct view_topic *t = s->topic->view;
    uint8_t request[ONCE_PAGE_REQUEST_BYTES];
    if (s->complete_n == t->partitions_n)
        return;
    while (s->reading < t->partitions_n &&
           (s->partition[s->reading].is_complete || t->partition[s->reading].leader < 0))
        s->reading++;
    if (s->reading == t->partitions_n || !view_allows(b->view, FEATURE_ONCE_SUMMARIES) ||
        !once_summary_is_checked(b, s->topic)) {
        s->reading = 0;
        summary_pause(b, s);
        return;
    }
    s->is_filling = true;
    s->is_too_large = false;
    memcpy(request, t->id.bytes, sizeof t->id.bytes);
    be64_put(request + 16, s->state);
    be32_put(request + 24, (uint32_t)s->reading);
    memcpy(request + 28, s->cursor, sizeof s->cursor);
    peer_call(b, &s->call,
              &(struct peer_request){.kind = PEER_CALL_ONCE_PAGE,
                                     .node = t->partition[s->reading].leader,
                                     .timeout_ms = BROKER_ONCE_ASK_MS,
                                     .payload = slice_of(request, sizeof request)});
}

static void summary_resume(struct broker *b, struct broker_timer *timer)
{
    summary_read(b, OWNER_OF(timer, struct once_summary, pause));
}

static bool is_page(struct slice response)
{
    return response.n >= ONCE_PAGE_HEAD_BYTES && response.p[0] < ONCE_PAGE_UNAVAILABLE &&
           (response.n - ONCE_PAGE_HEAD_BYTES) % ID_FILTER_KEY_BYTES == 0;
}

/* Returns false if the summary has been given up. */
static bool summary_take_page(struct broker *b, struct once_summary *s, struct slice page)
{
    size_t most_bytes = room_bytes(b) + b->partitions.once.summary_bytes;
    if (be64_get(page.p + 2) > most_bytes / BYTES_PER_ID)
        summary_give_up(b, s);
    summary_add_ids(b, s, s->reading,
                    slice_of(page.p + ONCE_PAGE_HEAD_BYTES, page.n - ONCE_PAGE_HEAD_BYTES),
                    ID_FILTER_KEY_BYTES);
    if (!s->is_filling)
        return false;
    s->partition[s->reading].uses_home |= page.p[1] != 0;
    memcpy(s->cursor, page.p + 10, sizeof s->cursor);
    return true;
}

static void summary_received(struct broker *b, struct peer_call *call, int16_t error,
                             struct slice response)
{
    struct once_summary *s = OWNER_OF(call, struct once_summary, call);
    enum once_page kind = !error && is_page(response) ? response.p[0] : ONCE_PAGE_UNAVAILABLE;
    if (kind != ONCE_PAGE_UNAVAILABLE && !summary_take_page(b, s, response))
        return;
    if (kind == ONCE_PAGE_AGAIN) {
        broker_timer_set(b, &s->pause, PAUSE_LEAST_MS);
        return;
    }
    if (kind == ONCE_PAGE_LAST) {
        s->partition[s->reading].is_complete = true;
        s->complete_n++;
    }
    if (kind != ONCE_PAGE_MORE) {
        s->reading++;
        memset(s->cursor, 0, sizeof s->cursor);
    }
    if (kind == ONCE_PAGE_MORE) /* other work goes first, also if this node is the leader */
        broker_timer_set(b, &s->pause, 1);
    else
        summary_read(b, s);
}

/* ---- following the view ---- */

void once_summary_free(struct broker *b, struct topic_row *t)
{
    struct once_summary *s = t->once_summary;
    if (!s)
        return;
    summary_forget(b, s);
    LIST_REMOVE(s, entry);
    mem_free(s->partition);
    mem_free(s);
    t->once_summary = NULL;
}

static struct once_summary *summary_new(struct broker *b, struct topic_row *t)
{
    const struct view_topic *v = t->view;
    struct once_summary *s = MEM_NEW(struct once_summary);
    s->topic = t;
    s->basis = basis_of(v);
    s->partition = mem_zalloc((size_t)v->partitions_n, sizeof *s->partition);
    for (int32_t i = 0; i < v->partitions_n; i++)
        s->partition[i].led_epoch = -1;
    s->filter =
        (struct id_filter){.seed = broker_random(b),
                           .partitions_n = v->partitions_n,
                           .keep_ms = v->contract->once.window_ms + 2 * CONTRACT_ONCE_SLACK_MS};
    s->expiry.fire = summary_expire;
    s->pause.fire = summary_resume;
    s->call.done = summary_received;
    LIST_INSERT_HEAD(&b->partitions.once.summaries, s, entry);
    return s;
}

/* A node gets every query only while it leads a partition. It has done so in all versions of the
 * catalogue between two views if it leads one partition in both, in the same epoch. */
static void summary_follow(struct broker *b, struct once_summary *s)
{
    const struct view_topic *t = s->topic->view;
    bool has_led_throughout = false;
    s->leads = false;
    for (int32_t i = 0; i < t->partitions_n; i++) {
        const struct view_partition *v = &t->partition[i];
        int32_t epoch = v->leader == b->config.node_id ? v->leader_epoch : -1;
        s->leads |= epoch >= 0;
        has_led_throughout |= epoch >= 0 && epoch == s->partition[i].led_epoch;
        s->partition[i].led_epoch = epoch;
    }
    if (!has_led_throughout || !once_summary_is_checked(b, s->topic))
        summary_forget(b, s);
    if (s->state != state_of(t) && !s->is_too_large)
        summary_stop_reading(b, s); /* a cursor is valid only at the leader that gave it */
    s->state = state_of(t);
    bool is_reading = peer_call_is_pending(&s->call) || broker_timer_is_set(&s->pause);
    if (s->leads && !is_reading && s->complete_n < t->partitions_n) {
        s->reading = 0;
        s->pause_ms = 0;
        summary_pause(b, s);
    }
}

void once_summary_apply(struct broker *b, struct topic_row *t)
{
    const struct view_topic *v = t->view;
    bool is_needed = v->governed && v->contract->once.id != ONCE_NONE &&
                     v->contract->once.replay == REPLAY_TOPIC && v->partitions_n > 1;
    if (t->once_summary && (!is_needed || t->once_summary->basis != basis_of(v) ||
                            t->once_summary->filter.partitions_n != v->partitions_n))
        once_summary_free(b, t);
    if (!is_needed)
        return;
    if (!t->once_summary)
        t->once_summary = summary_new(b, t);
    summary_follow(b, t->once_summary);
}

uint64_t once_summary_count_missing(const struct broker *b)
{
    uint64_t missing = 0;
    for (const struct once_summary *s = LIST_FIRST(&b->partitions.once.summaries); s;
         s = LIST_NEXT(s, entry))
        if (s->leads && once_summary_is_checked(b, s->topic))
            missing += (uint64_t)(s->filter.partitions_n - s->complete_n);
    return missing;
}

/* ---- queries ---- */

void once_summary_add(struct broker *b, struct topic_row *t, int32_t partition, struct slice ids,
                      bool uses_home)
{
    struct once_summary *s = t->once_summary;
    ASSERT(partition >= 0 && partition < s->filter.partitions_n);
    s->partition[partition].uses_home |= uses_home;
    if (!uses_home) /* otherwise the flag covers them */
        summary_add_ids(b, s, partition, ids, TXN_ONCE_ID_BYTES);
    if (s->pause_ms > PAUSE_BUSY_MS && broker_timer_is_set(&s->pause) && !s->is_too_large) {
        s->pause_ms = PAUSE_BUSY_MS;
        broker_timer_set(b, &s->pause, s->pause_ms);
    }
}

bool once_summary_may_hold(const struct broker *b, const struct topic_row *t, int32_t partition,
                           const struct admit_id *id)
{
    const struct once_summary *s = t->once_summary;
    const struct summary_partition *p = &s->partition[partition];
    return !p->is_complete || !once_summary_is_checked(b, t) ||
           (p->uses_home && id->home == partition) ||
           id_filter_has(&s->filter, id->bytes, partition);
}

bool once_summary_is_complete(const struct broker *b, const struct topic_row *t)
{
    return t->once_summary->complete_n == t->view->partitions_n && once_summary_is_checked(b, t);
}

bool once_summary_has_elsewhere(const struct partition *p, const struct admit_id *id)
{
    const struct once_summary *s = p->topic->once_summary;
    ASSERT(s->complete_n == s->filter.partitions_n && id->home == p->index);
    return id_filter_has_elsewhere(&s->filter, id->bytes, p->index);
}

bool once_summary_is_home_confirmed(const struct partition *p)
{
    const struct once_summary *s = p->topic->once_summary;
    return s->partition[p->index].home_state == s->state;
}

void once_summary_confirm_home(struct partition *p)
{
    struct once_summary *s = p->topic->once_summary;
    s->partition[p->index].home_state = s->state;
}
