/* GET /v1/topics/{topic}/records: a page of records, or a stream if the client accepts one. */
#include "events/http/field_list.h"
#include "events/loop/shared.h"
#include "events/read/parts.h"

enum { PIECE_BYTES = 64 << 10 }; /* a larger page is sent in pieces, as the client reads it */
enum { GAPS_BYTES = 256 << 10 };

struct page {
    _Atomic size_t *all_bytes; /* of the bodies of all pages */
    size_t counted_bytes, sent_bytes;
    struct exchange *exchange;
    struct subscription *subscription;
    struct bytes body, gaps;
    struct slice first_cursor; /* of a page that goes backward or ends a listing */
    size_t items_n;
};

static void count_body(struct page *p)
{
    *p->all_bytes += p->body.n - p->counted_bytes;
    p->counted_bytes = p->body.n;
}

static void free_body(struct page *p)
{
    bytes_free(&p->body);
    count_body(p);
}

static void on_started(void *arg)
{
    struct page *p = arg;
    bytes_add_str(&p->body, "{\"items\":[");
    if (subscription_query(p->subscription)->order == ORDER_NEWEST)
        p->first_cursor =
            arena_copy(&p->exchange->arena, subscription_forward_cursor(p->subscription));
}

static void add_record(void *arg, struct slice json)
{
    struct page *p = arg;
    if (p->items_n++ > 0)
        bytes_add_u8(&p->body, ',');
    bytes_add_slice(&p->body, json);
    count_body(p);
}

static void add_gap(void *arg, const char *name, struct slice json)
{
    struct page *p = arg;
    (void)name; /* a page has no other events */
    bytes_add_u8(&p->gaps, p->gaps.n == 0 ? '[' : ',');
    bytes_add_slice(&p->gaps, json);
}

/* Pages become short while clients that do not read hold too much memory. Gaps do not count
 * towards `limit`, so they have their own. */
static bool is_writable(void *arg)
{
    const struct page *p = arg;
    return p->gaps.n < GAPS_BYTES &&
           (p->body.n < PIECE_BYTES / 2 ||
            *p->all_bytes < gateway_budget(gateway_shared(p->exchange->gateway), READ_PAGES_BYTES));
}

/* A request without parameters begins a plain listing. Generic clients follow `next` until it is
 * null, so a listing ends at its first empty page. All other reads always get a cursor. */
static void put_next(struct page *p, struct json_writer *w)
{
    const struct read_query *q = subscription_query(p->subscription);
    struct slice cursor = subscription_cursor(p->subscription);
    bool continues = q->cursor.n > 0 && q->cursor.p[0] == CURSOR_LISTING_MARK && q->wait_ms == 0;
    if (continues && p->items_n == 0 && subscription_is_at_end(p->subscription)) {
        json_member_cstr(w, "next", NULL);
        p->first_cursor = arena_copy(&p->exchange->arena, cursor);
    } else if (continues || p->exchange->query_n == 0) {
        json_member_cstr(
            w, "next",
            arena_printf(&p->exchange->arena, "%c%.*s", CURSOR_LISTING_MARK, SLICE_FMT(cursor)));
    } else {
        json_member_text(w, "next", cursor);
    }
}

static void finish_body(struct page *p)
{
    struct json_writer w = {.out = &p->body, .depth = 1, .need_comma = true};
    bytes_add_u8(&p->body, ']');
    put_next(p, &w);
    if (p->first_cursor.n > 0)
        json_member_text(&w, "newer", p->first_cursor);
    subscription_put_progress(p->subscription, &w);
    if (p->gaps.n > 0) {
        bytes_add_u8(&p->gaps, ']');
        json_name(&w, "gaps");
        json_put_raw(&w, bytes_slice(&p->gaps));
    }
    json_end_object(&w);
    bytes_add_u8(&p->body, '\n');
}

static void send_pieces(struct exchange *x)
{
    struct page *p = x->state;
    while (p->sent_bytes < p->body.n && exchange_is_writable(x)) {
        size_t left = p->body.n - p->sent_bytes, n = left < PIECE_BYTES ? left : PIECE_BYTES;
        exchange_write(x, slice_of(p->body.p + p->sent_bytes, n));
        p->sent_bytes += n;
    }
    if (p->sent_bytes < p->body.n && !x->disconnected)
        return;
    free_body(p);
    exchange_end(x);
}

static void stop_sending(struct exchange *x, enum exchange_interrupt why)
{
    (void)why;
    free_body(x->state);
    exchange_cut(x);
}

static void respond(struct page *p)
{
    struct exchange *x = p->exchange;
    struct page sending = *p; /* *p is freed with the exchange */
    exchange_add_field(x, "Cache-Control", "no-store");
    if (p->body.n <= PIECE_BYTES) {
        exchange_respond(x, 200, "application/json", &sending.body);
        free_body(&sending);
    } else if (exchange_begin(x, 200, "application/json", (int64_t)p->body.n)) {
        x->on_writable = send_pieces;
        x->on_interrupt = stop_sending;
        send_pieces(x);
    } else {
        free_body(&sending);
    }
}

static void on_ended(void *arg, const struct read_problem *problem)
{
    struct page *p = arg;
    if (problem == NULL)
        finish_body(p);
    subscription_close(p->subscription);
    bytes_free(&p->gaps);
    if (problem == NULL) {
        respond(p);
        return;
    }
    free_body(p);
    read_problem_respond(p->exchange, problem);
}

static void on_interrupt(struct exchange *x, enum exchange_interrupt why)
{
    struct read_problem problem;
    read_problem_interrupted(&problem, why);
    on_ended(x->state, &problem);
}

static void get_records(struct exchange *x)
{
    static const struct subscription_sink sink = {.paged = true,
                                                  .started = on_started,
                                                  .record = add_record,
                                                  .event = add_gap,
                                                  .is_writable = is_writable,
                                                  .ended = on_ended};
    const struct ticket *ticket = x->state;
    struct read_problem problem;
    if (field_list_prefers(x->field, x->fields_n, "accept", "text/event-stream",
                           "application/json")) {
        read_sse_serve(x, ticket);
        return;
    }
    struct page *p = arena_zalloc(&x->arena, 1, sizeof *p);
    p->exchange = x;
    p->all_bytes = &gateway_shared(x->gateway)->pages_bytes;
    p->subscription = subscription_open(x, ticket, &sink, p, &problem);
    if (p->subscription == NULL) {
        read_problem_respond(x, &problem);
        return;
    }
    x->state = p;
    x->on_interrupt = on_interrupt;
}

const struct gateway_route gateway_read_routes[] = {
    {&event_routes[ROUTE_READ], .handle = get_records, .redeem_ticket = subscription_redeem_ticket,
     .loop = ON_TOPIC_LOOP},
    {0},
};
