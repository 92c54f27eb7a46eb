/* When to ask leaders. All partitions that this node follows from one other node share one
 * connection and one Fetch. The next one goes out as soon as the last one is answered, while what
 * it brought is written and synced, unless too much waits for the disk or the sync will be quick.
 * When it is synced and a Fetch is under way, a message without an answer tells (`only_tells`). */
#include "broker/partitions/fetcher.h"

#include "base/log.h"

/* Is so much on its way to the disk that fetching more has to wait? */
static bool fetcher_holds(const struct broker *b, const struct fetcher *f)
{
    return f->backlog_n > 0 ||
           (f->unsynced_n > 0 && store_room(b->store) < store_room_max(b->store) / 2);
}

/* A fast disk could not begin to write further records before these are synced. The next Fetch
 * therefore waits for that sync and reports it, which saves a message. After a large response, the
 * transfer of the next one is worth overlapping with the sync. */
static int64_t fetcher_report_ms(const struct broker *b, size_t response_bytes)
{
    bool waits = response_bytes <= FETCHER_REPORT_MAX_BYTES && store_syncs_quickly(b->store);
    return waits ? b->now_ms + FETCHER_REPORT_WAIT_MS : 0;
}

static bool fetcher_waits_to_report(const struct broker *b, const struct fetcher *f)
{
    return f->sent_n == 0 && f->unsynced_n > 0 && !f->changed && b->now_ms < f->report_ms;
}

/* ---- failures ---- */

static void sent_drop(struct fetcher *f, size_t n)
{
    f->sent_n -= n;
    memmove(f->sent, f->sent + n, f->sent_n * sizeof *f->sent);
}

/* The connection broke, or the answer makes no sense. close: EFFECT_PEER_CLOSE. */
static void fetcher_fail(struct broker *b, struct fetcher *f, const char *why, bool close)
{
    if (f->failures == 0) /* once, not at each attempt */
        log_event(LOG_INFO, "broker", "no answer of a leader", LOG_I("node", f->node),
                  LOG_T("why", why));
    fetcher_link_failed(b, f);
    sent_drop(f, f->sent_n);
    f->open = false;
    f->session_id = 0;
    f->again_ms = b->now_ms + replica_backoff_ms(++f->failures);
    f->wake_ms = f->again_ms;
    b->metrics.replica_failures++;
    if (close)
        broker_effect(b, EFFECT_PEER_CLOSE)->node = f->node;
}

void fetcher_closed(struct broker *b, int32_t node)
{
    struct fetcher *f = fetcher_of(b, node);
    if (!f)
        return;
    f->open = false;
    f->session_id = 0;
    /* Without a request under way it is the end of a connection that was given up here. */
    if (f->sent_n > 0)
        fetcher_fail(b, f, "the connection ended", false);
}

/* ---- answers ---- */

static void fetcher_take(struct broker *b, struct fetcher *f, struct buf *frame)
{
    struct fetch_sent sent = f->sent[0];
    struct err err = {0};
    int32_t correlation_id;
    struct slice body;
    void *resp;
    bool ok = wire_decode_response_header(buf_bytes(frame), WIRE_FETCH, FETCH_VERSION,
                                          &correlation_id, &body, &err) == 0;
    if (ok && correlation_id != sent.correlation_id) {
        ok = false;
        err_set(&err, ERR_INVALID, "an unexpected response");
    }
    arena_reset(&b->partitions.replica_arena);
    ok = ok && wire_decode_response(WIRE_FETCH, FETCH_VERSION, body, &b->partitions.replica_arena,
                                    &resp, &err) == 0;
    if (!ok) {
        fetcher_fail(b, f, err.msg, true);
        return;
    }
    sent_drop(f, 1);
    fetcher_link_answered(b, f, &sent, ((const struct wire_fetch_response *)resp)->held_ms,
                          frame->n);
    f->open = true;
    if (fetched_take(b, f, sent.correlation_id, resp, frame)) {
        if (sent.full && !(f->sent_n > 0 && f->sent[0].full)) {
            f->session_id = ((const struct wire_fetch_response *)resp)->session_id;
            f->session_epoch = 1;
        }
        f->failures = 0;
        f->report_ms = fetcher_report_ms(b, frame->n);
        f->wake_ms = b->now_ms;
        b->partitions.fetchers_dirty = true;
    } else {
        fetcher_fail(b, f, "an invalid response", true);
    }
}

void fetcher_response(struct broker *b, int32_t node, struct buf *frame)
{
    struct fetcher *f = fetcher_of(b, node);
    if (f && f->sent_n > 0)
        fetcher_take(b, f, frame);
    buf_unref(frame);
}

/* ---- the clockwork ---- */

static void fetcher_step(struct broker *b, struct fetcher *f)
{
    if (f->sent_n > 0 && b->now_ms >= f->sent[0].deadline_ms)
        fetcher_fail(b, f, "timed out waiting for a response", true);
    fetched_append_backlog(b, f);
    int64_t pause_ms = fetcher_end_pauses(b, f);
    bool may =
        f->sent_n == 0 || (f->sent_n < FETCHER_SENT_MAX && f->changed && !f->sent[0].no_records);
    const struct view_node *to = view_node_by_id(b->view, f->node);
    f->wake_ms = f->sent_n > 0 ? f->sent[0].deadline_ms : INT64_MAX;
    if (fetcher_waits_to_report(b, f)) {
        f->wake_ms = f->report_ms;
        may = false;
    }
    if (f->partitions_n > 0 && may && !fetcher_holds(b, f)) {
        if (b->now_ms < f->again_ms) {
            f->wake_ms = f->again_ms;
            return;
        }
        if (to && to->replica_port > 0)
            fetcher_send(b, f, to);
        else /* its address comes with another view */
            f->wake_ms = b->now_ms + REPLICA_BACKOFF_MOST_MS;
    } else if (!LIST_EMPTY(&f->stale) && f->open && f->sent_n < FETCHER_SENT_MAX && to &&
               to->replica_port > 0) {
        fetcher_tell(b, f, to); /* with two under way it might come before the second one's word */
    }
    if (f->sent_n > 0 && f->sent[0].deadline_ms < f->wake_ms)
        f->wake_ms = f->sent[0].deadline_ms;
    if (pause_ms < f->wake_ms)
        f->wake_ms = pause_ms;
    if (f->backlog_n > 0) /* deleting a log also makes room */
        f->wake_ms = earlier_ms(f->wake_ms, b->now_ms + REPLICA_BACKOFF_MOST_MS);
}

void fetchers_room(struct broker *b)
{
    for (struct fetcher *f = b->partitions.fetchers; f; f = f->next)
        if (f->backlog_n > 0)
            f->wake_ms = b->now_ms;
}

static void fetcher_free(struct fetcher *f)
{
    fetched_free_backlog(f);
    mem_free(f->gone);
    mem_free(f);
}

void fetchers_step(struct broker *b)
{
    b->partitions.fetchers_dirty = false;
    struct fetcher **at = &b->partitions.fetchers;
    while (*at) {
        struct fetcher *f = *at;
        if (f->wake_ms <= b->now_ms)
            fetcher_step(b, f);
        if (f->partitions_n == 0 && f->sent_n == 0 && !fetcher_link_probe(b, f)) {
            broker_effect(b, EFFECT_PEER_CLOSE)->node = f->node; /* not needed */
            *at = f->next;
            fetcher_free(f);
            continue;
        }
        at = &f->next;
    }
}

int64_t fetchers_deadline_ms(const struct broker *b)
{
    int64_t least = INT64_MAX;
    for (const struct fetcher *f = b->partitions.fetchers; f; f = f->next)
        least = f->wake_ms < least ? f->wake_ms : least;
    return least;
}

void fetchers_free(struct broker *b)
{
    while (b->partitions.fetchers) {
        struct fetcher *f = b->partitions.fetchers;
        b->partitions.fetchers = f->next;
        fetcher_free(f);
    }
}
