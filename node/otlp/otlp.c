/* The exporter's queues and thread. Each signal has one request under way at most. */
#include "otlp/otlp.h"

#include "base/arena.h"
#include "base/backoff.h"
#include "base/codec.h"
#include "base/map.h"
#include "base/mem.h"
#include "httpclient/outgoing.h"
#include "otlp/decode.h"
#include "otlp/encode.h"
#include "otlp/settings.h"
#include "threads/thread.h"
#include "wire/compress.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdatomic.h>
#include <uv.h>

enum {
    QUEUE_BYTES = 2 << 20,    /* of encoded spans, and of log lines */
    SEND_BYTES = 256 << 10,   /* so much is sent without waiting for the interval */
    BATCHES_BYTES = 16 << 20, /* of produced batches that wait to be searched */
    SPANS_PER_S = 1000,       /* for one principal; as many again for errors */
    PRINCIPAL_SLOTS = 1024,   /* principals with the same hash share a limit */
    ATTEMPTS = 6,
    RETRY_MS = 1000, /* doubled each time */
    RETRY_MAX_MS = 300000,
    TICK_MS = 100,
    STOP_MS = 1000,
    RESPONSE_BYTES = 4096,
    REQUEST_BYTES = 512 << 10,    /* before compression; nginx accepts 1 MiB by default */
    REQUEST_MIN_BYTES = 16 << 10, /* responses with 413 reduce it to this at most */
    REASON_BYTES = 1024,
    REASONS_PER_MINUTE = 10,
    SECRET_MIN_BYTES = 8,
};

struct channel {
    struct otlp *otlp;
    enum otlp_signal signal;
    struct otlp_target target;
    struct bytes
        queue; /* encoded items; under the lock, except spans, which only the thread adds */
    uint64_t queued;
    _Atomic uint64_t exported, dropped;

    struct outgoing *client;
    struct bytes taken;  /* items from the queue, which are sent in one or more requests */
    struct slice unsent; /* the rest of them */
    size_t request_bytes;
    struct bytes body; /* being sent, or waiting for another attempt */
    uint64_t items;
    size_t items_bytes;
    unsigned attempts;
    bool in_flight, failing;
    int64_t due_ms;

    uint64_t reason_hash; /* of the last one that was logged */
    int64_t reasons_minute;
    unsigned reasons_n; /* logged in that minute */
};

struct waiting_batch {
    struct waiting_batch *next;
    struct arena arena;
    struct batch_span span;
};

struct otlp {
    struct otlp_config config;
    struct channel channel[OTLP_SIGNALS];
    struct bytes resource;
    uv_loop_t loop;
    uv_timer_t timer;
    uv_async_t wake;
    pthread_t thread;
    struct wire_codec_scratch *codec;
    int64_t started_ms, metrics_due_ms, second;
    uint16_t spans_in_second[2][PRINCIPAL_SLOTS];
    _Atomic int64_t stop_ms;
    _Atomic uint64_t batches_dropped;

    pthread_mutex_t lock; /* protects what follows, and the queues */
    bool running;
    struct waiting_batch *first, *last;
    size_t batches_bytes;
    struct metric_set metrics;
};

static bool is_on(const struct otlp *o, enum otlp_signal signal)
{
    return o != NULL && o->channel[signal].target.url.n > 0;
}

/* ---- Other threads ---- */

static size_t size_of(const struct batch_span *s)
{
    return s->batch.n + 4096 + s->verdicts_n * sizeof(struct verdict);
}

static struct waiting_batch *copy_batch(const struct batch_span *span)
{
    struct waiting_batch *w = MEM_NEW(struct waiting_batch);
    struct arena *a = &w->arena;
    arena_init(a, 0);
    w->span = *span;
    w->span.batch = arena_copy(a, span->batch);
    w->span.topic = arena_copy(a, span->topic);
    w->span.principal = arena_copy(a, span->principal);
    w->span.client_id = arena_copy(a, span->client_id);
    w->span.verdict = arena_zalloc(a, span->verdicts_n + 1, sizeof *span->verdict);
    for (size_t i = 0; i < span->verdicts_n; i++) {
        w->span.verdict[i] = span->verdict[i];
        w->span.verdict[i].rule = arena_copy(a, span->verdict[i].rule);
        w->span.verdict[i].path = arena_copy(a, span->verdict[i].path);
    }
    return w;
}

void otlp_add_batch(struct otlp *o, const struct batch_span *span)
{
    if (!is_on(o, OTLP_TRACES))
        return;
    pthread_mutex_lock(&o->lock);
    if (o->running && o->batches_bytes + size_of(span) <= BATCHES_BYTES) {
        struct waiting_batch *w = copy_batch(span);
        *(o->first != NULL ? &o->last->next : &o->first) = w;
        o->last = w;
        o->batches_bytes += size_of(span);
        if (o->batches_bytes >= SEND_BYTES)
            (void)uv_async_send(&o->wake);
    } else {
        o->batches_dropped++;
    }
    pthread_mutex_unlock(&o->lock);
}

void otlp_add_metrics(struct otlp *o, const struct metric_set *set)
{
    if (!is_on(o, OTLP_METRICS))
        return;
    pthread_mutex_lock(&o->lock);
    metric_set_free(&o->metrics);
    metric_set_append(&o->metrics, set);
    pthread_mutex_unlock(&o->lock);
}

void otlp_add_line(void *exporter, int64_t time_ms, enum log_level level, const char *room,
                   const char *event, const struct log_field *fields, size_t n)
{
    struct otlp *o = exporter;
    if (!is_on(o, OTLP_LOGS) || strcmp(room, "otlp") == 0) /* or failures would cause exports */
        return;
    struct channel *c = &o->channel[OTLP_LOGS];
    pthread_mutex_lock(&o->lock);
    if (c->queue.n < QUEUE_BYTES) {
        encode_log(&c->queue, time_ms, level, room, event, fields, n);
        c->queued++;
    } else {
        c->dropped++;
    }
    pthread_mutex_unlock(&o->lock);
}

/* ---- Requests ---- */

static void end_request(struct channel *c, uint64_t dropped)
{
    dropped = dropped < c->items ? dropped : c->items;
    c->dropped += dropped;
    c->exported += c->items - dropped;
    c->attempts = 0;
    c->due_ms = thread_boot_ms() + (c->signal == OTLP_METRICS ? 0 : c->target.interval_ms);
    bytes_free(&c->body);
    if (c->unsent.n > 0) {
        c->due_ms = 0;
        (void)uv_async_send(&c->otlp->wake);
    } else {
        bytes_free(&c->taken);
    }
}

static struct slice next_items(struct channel *c, size_t max_bytes, uint64_t *count)
{
    struct slice items = decode_first_items(c->unsent, max_bytes, c->signal == OTLP_METRICS, count);
    c->unsent = items.n < c->unsent.n ? slice_from(c->unsent, items.n) : SLICE_NULL;
    return items;
}

/* The collector cannot be reached, so the rest of this export would only delay newer items. */
static void give_up(struct channel *c)
{
    uint64_t unsent = 0;
    (void)next_items(c, SIZE_MAX, &unsent);
    c->dropped += unsent;
    end_request(c, c->items);
}

/* A collector may quote the credential that it rejects, which is the last word of a header. */
static void hide_credentials(struct slice fields, struct bytes *body)
{
    for (const uint8_t *end; fields.n > 0 && (end = slice_find(fields, '\r')) != NULL;) {
        const uint8_t *word = end;
        while (word > fields.p && word[-1] != ' ')
            word--;
        size_t n = (size_t)(end - word);
        bool is_secret = n >= SECRET_MIN_BYTES && !slice_starts(fields, SLICE_LIT("Content-"));
        for (size_t at = 0; is_secret && at + n <= body->n; at++)
            if (memcmp(body->p + at, word, n) == 0)
                memset(body->p + at, '*', n);
        fields = slice_from(fields, (size_t)(end - fields.p) + 2);
    }
}

/* Returns `text`, with the start of the reason as one line of valid UTF-8. */
static const char *printable(struct slice reason, char text[REASON_BYTES])
{
    size_t size = reason.n < REASON_BYTES ? reason.n : REASON_BYTES - 1;
    memset(text, ' ', size);
    for (size_t at = 0; at < size;) {
        size_t n = utf8_sequence(reason.p + at, reason.p + size);
        if (reason.p[at] > ' ' && reason.p[at] != 0x7f)
            memcpy(text + at, reason.p + at, n);
        at += n > 0 ? n : 1;
    }
    text[size] = '\0';
    return text;
}

/* A reason is logged when it changes, within a limit, because it may contain a time or an ID. */
static bool admit_reason(struct channel *c, int status, struct slice reason)
{
    uint64_t hash = hash_bytes(reason, (uint64_t)status);
    int64_t minute = thread_boot_ms() / 60000;
    if (minute != c->reasons_minute)
        c->reasons_n = 0;
    c->reasons_minute = minute;
    if (hash == c->reason_hash || c->reasons_n == REASONS_PER_MINUTE)
        return false;
    c->reason_hash = hash;
    c->reasons_n++;
    return true;
}

static void note_failure(struct channel *c, const char *why, int status, struct slice reason)
{
    char text[REASON_BYTES];
    if (admit_reason(c, status, reason) || !c->failing)
        log_event(LOG_WARN, "otlp", "export failed", LOG_T("signal", otlp_signal_name(c->signal)),
                  LOG_T("why", why), LOG_I("status", status),
                  LOG_T("reason", printable(reason, text)));
    c->failing = true;
}

static void on_success(struct channel *c, const struct outgoing_response *r)
{
    char text[REASON_BYTES];
    struct slice reason;
    uint64_t rejected = decode_partial_success(bytes_slice(&r->body), &reason);
    if (c->failing)
        log_event(LOG_INFO, "otlp", "export works again",
                  LOG_T("signal", otlp_signal_name(c->signal)));
    c->failing = false;
    if (rejected == 0 && reason.n == 0)
        c->reason_hash = 0;
    else if (admit_reason(c, r->status, reason))
        log_event(LOG_WARN, "otlp",
                  rejected > 0 ? "export partly rejected" : "export accepted with a warning",
                  LOG_T("signal", otlp_signal_name(c->signal)),
                  LOG_I("rejected", (int64_t)(rejected & INT64_MAX)),
                  LOG_T("reason", printable(reason, text)));
    end_request(c, rejected);
}

/* A proxy's login page, or a server that is no collector. Some frameworks give every response this
 * media type, so the body must also begin like a page. */
static bool is_web_page(const struct outgoing_response *r)
{
    size_t i = 0;
    while (i < r->body.n && r->body.p[i] <= ' ')
        i++;
    return i < r->body.n && r->body.p[i] == '<' &&
           slice_starts(outgoing_field(r->fields, "content-type"), SLICE_LIT("text/html"));
}

static void on_web_page(struct channel *c, const struct outgoing_response *r)
{
    note_failure(c, "the response is a web page", r->status, bytes_slice(&r->body));
    end_request(c, c->items);
}

static void on_response(void *arg, struct outgoing_response *r)
{
    struct channel *c = arg;
    c->in_flight = false;
    hide_credentials(bytes_slice(&c->target.fields), &r->body);
    if (r->error == 0 && r->status / 100 == 2) {
        (is_web_page(r) ? on_web_page : on_success)(c, r);
        return;
    }
    note_failure(c, r->error != 0 ? r->message : "the collector rejected the request", r->status,
                 decode_failure(bytes_slice(&r->body)));
    /* OTLP forbids repeating this request, but later ones can be smaller. */
    while (r->status == 413 && c->request_bytes > REQUEST_MIN_BYTES &&
           c->request_bytes > c->items_bytes / 2)
        c->request_bytes /= 2;
    bool may_pass =
        r->error == ERR_UNAVAILABLE || r->status == 429 || (r->status >= 502 && r->status <= 504);
    if (!may_pass) {
        end_request(c, c->items);
        return;
    }
    if (c->attempts == ATTEMPTS) {
        give_up(c);
        return;
    }
    int64_t pause_ms = backoff_after_ms(c->attempts, RETRY_MS, RETRY_MAX_MS);
    pause_ms = r->retry_after_s > 0 ? r->retry_after_s * INT64_C(1000)
                                    : pause_ms / 2 + randombytes_uniform((uint32_t)pause_ms);
    c->due_ms = thread_boot_ms() + (pause_ms < RETRY_MAX_MS ? pause_ms : RETRY_MAX_MS);
}

static void make_body(struct channel *c, bool is_due)
{
    struct otlp *o = c->otlp;
    struct bytes packed = {0};
    pthread_mutex_lock(&o->lock);
    if (c->unsent.n == 0 && c->queue.n > 0 &&
        (is_due || (c->queue.n >= SEND_BYTES && !c->failing))) {
        c->taken = c->queue;
        c->unsent = bytes_slice(&c->taken);
        c->queue = (struct bytes){0};
        c->queued = 0;
    }
    pthread_mutex_unlock(&o->lock);
    struct slice items = next_items(c, c->request_bytes, &c->items);
    c->items_bytes = items.n;
    if (items.n > 0)
        encode_request(&c->body, bytes_slice(&o->resource), items);
    if (items.n > 0 && c->target.gzip) {
        (void)wire_compress(WIRE_CODEC_GZIP, bytes_slice(&c->body), &packed, NULL);
        bytes_free(&c->body);
        c->body = packed;
    }
}

static void send_next(struct channel *c, int64_t now_ms, bool stopping)
{
    bool is_due = now_ms >= c->due_ms || (stopping && !c->failing);
    struct err err;
    if (c->in_flight || (c->body.n > 0 && !is_due))
        return;
    if (c->body.n == 0)
        make_body(c, is_due);
    if (c->body.n == 0)
        return;
    struct outgoing_request r = {.method = "POST",
                                 .url = bytes_cstr(&c->target.url),
                                 .fields = bytes_slice(&c->target.fields),
                                 .body = bytes_slice(&c->body),
                                 .max_bytes = RESPONSE_BYTES,
                                 .truncates = true,
                                 .timeout_ms = c->target.timeout_ms,
                                 .done = on_response,
                                 .arg = c};
    c->attempts++;
    c->in_flight = outgoing_start(c->client, &r, NULL, &err) == 0;
    if (!c->in_flight) {
        note_failure(c, err.msg, 0, SLICE_NULL);
        give_up(c);
    }
}

/* ---- The thread ---- */

/* Clients decide what is sampled, so none of them may fill the queue. */
static struct bytes *admit_span(void *arg, const struct batch_span *span, bool is_error)
{
    struct otlp *o = arg;
    struct channel *c = &o->channel[OTLP_TRACES];
    size_t slot = span != NULL ? hash_bytes(span->principal, 0) % PRINCIPAL_SLOTS : 0;
    if (span == NULL || o->spans_in_second[is_error][slot] == SPANS_PER_S ||
        c->queue.n >= QUEUE_BYTES) {
        c->dropped++;
        return NULL;
    }
    o->spans_in_second[is_error][slot]++;
    c->queued++;
    return &c->queue;
}

static void take_batches(struct otlp *o)
{
    size_t taken_bytes = 0;
    pthread_mutex_lock(&o->lock);
    struct waiting_batch *w = o->first;
    o->first = NULL;
    pthread_mutex_unlock(&o->lock);
    for (struct waiting_batch *next; w != NULL; w = next) {
        if (w->span.times.answered_ms / 1000 != o->second)
            memset(o->spans_in_second, 0, sizeof o->spans_in_second);
        o->second = w->span.times.answered_ms / 1000;
        encode_spans(&w->span, o->codec, admit_span, o);
        taken_bytes += size_of(&w->span);
        next = w->next;
        arena_free(&w->arena);
        mem_free(w);
    }
    pthread_mutex_lock(&o->lock);
    o->batches_bytes -= taken_bytes;
    pthread_mutex_unlock(&o->lock);
}

/* The values are cumulative, so a newer set replaces one that is still queued. */
static void take_metrics(struct otlp *o, int64_t now_ms)
{
    struct channel *c = &o->channel[OTLP_METRICS];
    pthread_mutex_lock(&o->lock);
    struct metric_set set = o->metrics;
    o->metrics = (struct metric_set){0};
    pthread_mutex_unlock(&o->lock);
    if (set.packed.n > 0) {
        c->dropped += c->queued;
        bytes_clear(&c->queue);
        c->queued =
            encode_metrics(&c->queue, &set, o->started_ms, thread_time_ms(), c->request_bytes);
    }
    metric_set_free(&set);
    if (now_ms >= o->metrics_due_ms && o->stop_ms == 0) {
        o->metrics_due_ms = now_ms + c->target.interval_ms;
        o->config.want_metrics(o->config.arg);
    }
}

static void turn(struct otlp *o)
{
    int64_t now_ms = thread_boot_ms(), stop_ms = o->stop_ms;
    bool in_flight = false;
    take_batches(o);
    if (is_on(o, OTLP_METRICS))
        take_metrics(o, now_ms);
    for (struct channel *c = o->channel; c < o->channel + OTLP_SIGNALS; c++) {
        send_next(c, now_ms, stop_ms != 0);
        in_flight |= c->in_flight;
    }
    if (stop_ms != 0 && (!in_flight || now_ms >= stop_ms))
        uv_stop(&o->loop);
}

static void on_timer(uv_timer_t *timer)
{
    turn(timer->data);
}

static void on_wake(uv_async_t *wake)
{
    turn(wake->data);
}

static void *run(void *arg)
{
    struct otlp *o = arg;
    thread_yield_to_others();
    (void)uv_timer_start(&o->timer, on_timer, TICK_MS, TICK_MS);
    (void)uv_run(&o->loop, UV_RUN_DEFAULT);
    return NULL;
}

struct otlp *otlp_new(void)
{
    struct otlp *o = MEM_NEW(struct otlp);
    bool any = false;
    for (enum otlp_signal s = 0; s < OTLP_SIGNALS; s++)
        any |= otlp_read_target(s, &o->channel[s].target);
    if (!any || uv_loop_init(&o->loop) != 0) {
        mem_free(o);
        return NULL;
    }
    pthread_mutex_init(&o->lock, NULL);
    (void)uv_timer_init(&o->loop, &o->timer);
    (void)uv_async_init(&o->loop, &o->wake, on_wake);
    o->timer.data = o->wake.data = o;
    o->codec = wire_codec_scratch_new();
    o->started_ms = thread_wall_ms();
    for (enum otlp_signal s = 0; s < OTLP_SIGNALS; s++) {
        struct channel *c = &o->channel[s];
        c->otlp = o;
        c->signal = s;
        c->request_bytes = REQUEST_BYTES;
        c->client = outgoing_new(&(struct outgoing_config){
            .loop = &o->loop, .authorities = c->target.authorities, .max_requests = 2});
    }
    return o;
}

bool otlp_wants_spans(const struct otlp *o)
{
    return is_on(o, OTLP_TRACES);
}

int otlp_start(struct otlp *o, const struct otlp_config *config, struct err *err)
{
    if (o == NULL)
        return 0;
    o->config = *config;
    otlp_read_resource(config->node_id, config->cluster_id, &o->resource);
    pthread_mutex_lock(&o->lock);
    int rc = thread_start(&o->thread, "otlp", run, o, err);
    o->running = rc == 0;
    pthread_mutex_unlock(&o->lock);
    return rc;
}

void otlp_stop(struct otlp *o)
{
    if (o == NULL || !o->running)
        return;
    pthread_mutex_lock(&o->lock);
    o->running = false;
    pthread_mutex_unlock(&o->lock);
    o->stop_ms = thread_boot_ms() + STOP_MS;
    (void)uv_async_send(&o->wake);
    pthread_join(o->thread, NULL);
}

void otlp_free(struct otlp *o)
{
    if (o == NULL)
        return;
    take_batches(o);
    for (struct channel *c = o->channel; c < o->channel + OTLP_SIGNALS; c++) {
        outgoing_free(c->client);
        bytes_free(&c->target.url);
        bytes_free(&c->target.fields);
        bytes_free(&c->queue);
        bytes_free(&c->taken);
        bytes_free(&c->body);
    }
    uv_close((uv_handle_t *)&o->timer, NULL);
    uv_close((uv_handle_t *)&o->wake, NULL);
    (void)uv_run(&o->loop, UV_RUN_DEFAULT);
    (void)uv_loop_close(&o->loop);
    wire_codec_scratch_free(o->codec);
    bytes_free(&o->resource);
    metric_set_free(&o->metrics);
    mem_free(o);
}

static void add_signals(const struct otlp *o, bool dropped, struct metric_set *out)
{
    for (const struct channel *c = o->channel; c < o->channel + OTLP_SIGNALS; c++)
        METRIC_ADD(out, dropped ? c->dropped : c->exported, slice_str(otlp_signal_name(c->signal)));
}

void otlp_metrics(const struct otlp *o, struct metric_set *out)
{
    if (o == NULL)
        return;
#include "otlp/metrics.def"
}
