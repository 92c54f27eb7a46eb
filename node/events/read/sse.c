#include "events/read/parts.h"

enum { RECONNECT_MS = 1000, RECONNECT_SPREAD_MS = 1000 };

struct sse {
    struct exchange *exchange;
    struct subscription *subscription; /* NULL: it has not been opened */
    struct gateway_timer heartbeat;
    bool begun;
};

static void put(const struct sse *s, const char *text)
{
    exchange_write(s->exchange, slice_str(text));
}

/* Some clients also end a line at these characters, which JSON has only within strings. */
static void put_data(const struct sse *s, struct slice json)
{
    for (size_t at = slice_find(json, '\xc2') || slice_find(json, '\xe2') ? 0 : json.n;
         at < json.n;) {
        struct slice rest = slice_from(json, at);
        const char *escape = rest.p[0] != 0xc2 && rest.p[0] != 0xe2 ? NULL
                             : slice_take(&rest, "\xc2\x85")        ? "\\u0085"
                             : slice_take(&rest, "\xe2\x80\xa8")    ? "\\u2028"
                             : slice_take(&rest, "\xe2\x80\xa9")    ? "\\u2029"
                                                                    : NULL;
        if (escape == NULL) {
            at++;
            continue;
        }
        exchange_write(s->exchange, slice_of(json.p, at));
        put(s, escape);
        json = rest;
        at = 0;
    }
    exchange_write(s->exchange, json);
}

static void release(struct sse *s)
{
    gateway_timer_stop(s->exchange->gateway, &s->heartbeat);
    if (s->subscription != NULL)
        subscription_close(s->subscription);
}

/* Returns false if the exchange has been rejected and finished, which frees *s. */
static bool begin(struct sse *s)
{
    struct exchange *x = s->exchange;
    exchange_add_field(x, "Cache-Control", "no-store, no-transform");
    exchange_add_field(x, "X-Accel-Buffering", "no");
    if (!exchange_begin(x, 200, "text/event-stream; charset=utf-8", -1))
        return false;
    s->begun = true;
    /* The delays differ, so that the clients of a stopped node do not all return at once. The line
     * is part of the first event: some clients report a block without data as an empty record. */
    put(s, arena_printf(&x->arena, "retry: %d\n",
                        RECONNECT_MS + (int)(hash_bytes(x->request_id, 0) % RECONNECT_SPREAD_MS)));
    return true;
}

/* The ID comes last, so that a client that loses the connection within an event keeps the previous
 * one. */
static void put_event(void *arg, const char *name, struct slice json)
{
    struct sse *s = arg;
    if (name != NULL) {
        put(s, "event: ");
        put(s, name);
        put(s, "\n");
    }
    put(s, "data: ");
    put_data(s, json);
    put(s, "\nid: ");
    exchange_write(s->exchange, subscription_cursor(s->subscription));
    put(s, "\n\n");
}

static void put_record(void *arg, struct slice json)
{
    put_event(arg, NULL, json);
}

static bool is_writable(void *arg)
{
    const struct sse *s = arg;
    return exchange_is_writable(s->exchange);
}

/* EventSource never reconnects after a status other than 200, so a temporary failure is reported
 * within a stream. */
static void on_ended(void *arg, const struct read_problem *problem)
{
    struct sse *s = arg;
    struct exchange *x = s->exchange;
    struct bytes text = {0};
    struct json_writer w;
    release(s);
    if (!s->begun && problem != NULL && problem->status != 503) {
        read_problem_respond(x, problem);
        return;
    }
    if (!s->begun && !begin(s))
        return;
    if (problem != NULL) {
        bytes_add_str(&text, "event: end\ndata: ");
        json_writer_init(&w, &text);
        exchange_begin_problem(&w, problem->status, problem->code, slice_str(problem->detail));
        json_end_object(&w);
        bytes_add_str(&text, "\n\n");
        put_data(s, bytes_slice(&text));
        bytes_free(&text);
    }
    exchange_end(x);
}

static void on_heartbeat(void *arg);

static void start_heartbeat(struct sse *s)
{
    int64_t every_ms = subscription_query(s->subscription)->heartbeat_ms;
    gateway_timer_start(s->exchange->gateway, &s->heartbeat,
                        every_ms ? every_ms : READ_HEARTBEAT_DEFAULT_MS, on_heartbeat, s);
}

/* No blank line follows the comment, for the same reason as in begin. */
static void on_heartbeat(void *arg)
{
    struct sse *s = arg;
    if (is_writable(s))
        put(s, ": heartbeat\n");
    start_heartbeat(s);
}

static void on_started(void *arg)
{
    struct sse *s = arg;
    struct subscription *subscription = s->subscription;
    if (!begin(s))
        subscription_close(subscription);
    else if (s->exchange->is_head)
        on_ended(s, NULL);
    else
        start_heartbeat(s);
}

static void on_writable(struct exchange *x)
{
    const struct sse *s = x->state;
    subscription_resume(s->subscription);
}

static void on_interrupt(struct exchange *x, enum exchange_interrupt why)
{
    struct read_problem problem;
    if (why == EXCHANGE_DISCONNECTED) {
        release(x->state);
        exchange_cut(x);
        return;
    }
    read_problem_interrupted(&problem, why);
    on_ended(x->state, &problem);
}

void read_sse_serve(struct exchange *x, const struct ticket *ticket)
{
    static const struct subscription_sink sink = {.started = on_started,
                                                  .record = put_record,
                                                  .event = put_event,
                                                  .is_writable = is_writable,
                                                  .ended = on_ended};
    struct sse *s = arena_zalloc(&x->arena, 1, sizeof *s);
    struct read_problem problem;
    s->exchange = x;
    s->subscription = subscription_open(x, ticket, &sink, s, &problem);
    if (s->subscription == NULL) {
        on_ended(s, &problem);
        return;
    }
    x->state = s;
    x->on_writable = on_writable;
    x->on_interrupt = on_interrupt;
}
