/* The life of a request that sends records: admission, preparation, its lanes, and the response.
 * While it is in its lanes it belongs to the first loop, so that all loops share batches. */
#include "events/send/send.h"

#include "base/codec.h"
#include "base/mem.h"
#include "catalogue/links/links.h"
#include "catalogue/replies/relations.h"
#include "events/client/client.h"
#include "events/loop/state.h"
#include "events/send/lanes.h"

enum {
    STOP_WAIT_MS = 1000,
    COMPILED_SLOTS = 1024,
    RECENT_KEYS = 16384,
    DENIED_TIMEOUT_MS = 2000,
    CREATE_TIMEOUT_MS = 15000,
    METADATA_VERSION = 9,
    PRODUCE_BY_NAME = 12
};

struct recent_key {
    uint8_t idempotency[WIRE_IDEMPOTENCY_BYTES];
    int64_t until_ms;
};

struct sender {
    struct gateway *gateway;
    struct send_lanes lanes;
    struct gateway_timer stop_timer;
    struct operation *ordered_first, *ordered_last; /* not in their lanes yet */
    uint64_t compiled[COMPILED_SLOTS]; /* hashes of contracts whose schemas are compiled */
    /* A broker detects the reuse of a key only in its own partition. This cache adds the case in
     * which the new request goes to other partitions. Owned; allocated on first use. */
    struct recent_key *recent;
};

struct operation {
    struct send_request request; /* must be first */
    struct sender *sender;       /* of the client's loop */
    struct sender *first;        /* of the first loop, once it has got there */
    struct send_input in;        /* holds a reference to its view */
    struct caller caller;
    struct slice awaited; /* a retry or dead-letter topic that is being created */
    size_t charged_bytes;
    int64_t retry_after_s;
    bool ordered, prepared;
    struct operation *next;
    struct gateway_timer timer;
    send_finished *finished;
    void *arg;
};

/* ---- Memory ---- */

static struct tally_sums set_charge(struct operation *op, size_t bytes)
{
    struct gateway *g = op->sender->gateway;
    int64_t delta = (int64_t)bytes - (int64_t)op->charged_bytes;
    op->charged_bytes = bytes;
    return tally_add(g, &g->shared->send_bytes, &op->caller, delta);
}

/* Sets the charge. Returns false if other requests have used up the memory. */
static bool take_memory(struct operation *op, size_t bytes)
{
    size_t most = gateway_budget(op->sender->gateway->shared, SEND_MEMORY_BYTES);
    size_t own_bytes = op->charged_bytes;
    struct tally_sums used = set_charge(op, bytes);
    used.principal -= own_bytes;
    used.total -= own_bytes;
    if (used.principal < most / 2 && used.total < most)
        return true;
    set_charge(op, 0);
    if (used.principal >= most / 2)
        return send_reject(&op->request, 429, "requests.too-many",
                           "the caller's requests in progress hold %d MiB; no record was stored",
                           (int)(most >> 21));
    return send_reject(&op->request, 503, "busy",
                       "the requests in progress hold %d MiB; no record was stored",
                       (int)(most >> 20));
}

/* ---- Completion ---- */

static struct recent_key *recent_slot(const struct operation *op)
{
    struct sender *s = op->first;
    if (!s->recent)
        s->recent = mem_zalloc(RECENT_KEYS, sizeof *s->recent);
    return &s->recent[be32_get(op->request.idempotency) % RECENT_KEYS];
}

static bool reuses_recent_key(const struct operation *op)
{
    const uint8_t *id = op->request.idempotency;
    const struct recent_key *k = op->request.has_idempotency_key ? recent_slot(op) : NULL;
    return k && k->until_ms > gateway_now_ms(op->first->gateway) &&
           memcmp(k->idempotency, id, WIRE_IDEMPOTENCY_ID_BYTES) == 0 &&
           memcmp(k->idempotency, id, WIRE_IDEMPOTENCY_BYTES) != 0;
}

static void remember_key(const struct operation *op)
{
    const struct send_request *r = &op->request;
    struct gateway *g = op->first->gateway;
    if (!r->has_idempotency_key || r->problem.status || r->replayed || r->key_reused)
        return;
    for (size_t i = 0; i < r->records_n; i++) {
        if (r->record[i].state != SEND_STORED)
            continue;
        struct recent_key *k = recent_slot(op);
        memcpy(k->idempotency, r->idempotency, sizeof k->idempotency);
        k->until_ms = gateway_now_ms(g) + gateway_idempotency_window_ms(g);
        return;
    }
}

static void count_outcomes(struct operation *op)
{
    const struct send_request *r = &op->request;
    struct gateway *g = op->sender->gateway;
    int64_t stored_n = 0, failed_n = 0;
    for (size_t i = 0; !r->problem.status && i < r->records_n; i++) {
        stored_n += r->record[i].state == SEND_STORED;
        failed_n += r->record[i].state == SEND_FAILED || r->record[i].state == SEND_IN_DOUBT;
    }
    gateway_count(g, GATEWAY_SEND_FAILED, failed_n);
    if (r->replayed) {
        gateway_count(g, GATEWAY_SEND_REPLAYED, 1);
        return;
    }
    gateway_count(g, GATEWAY_SEND_STORED, stored_n);
}

static void finish(void *arg)
{
    struct operation *op = arg;
    struct send_result result = {.replayed = op->request.replayed,
                                 .retry_after_s = op->retry_after_s};
    count_outcomes(op);
    send_respond(&op->request, &op->in, &result.response);
    set_charge(op, 0);
    send_request_free(&op->request);
    view_unref(op->in.view);
    op->finished(op->arg, &result);
    bytes_free(&result.response.body);
    mem_free(op);
}

static void on_returned(void *arg)
{
    struct operation *op = arg;
    gateway_expect(op->sender->gateway, -1);
    finish(op);
}

static void return_to_client(void *arg)
{
    struct operation *op = arg;
    gateway_post(op->first->gateway, op->sender->gateway, on_returned, op);
}

static void on_completed(struct send_request *request)
{
    remember_key((struct operation *)request);
    return_to_client(request);
}

static void finish_soon(struct operation *op)
{
    gateway_timer_start(op->sender->gateway, &op->timer, 0, finish, op);
}

/* ---- The service ---- */

static void *sender_open(struct gateway *g)
{
    struct sender *s = MEM_NEW(struct sender);
    s->gateway = g;
    s->lanes = (struct send_lanes){.gateway = g, .completed = on_completed};
    map_init(&s->lanes.by_key, gateway_seed(g));
    return s;
}

static void sender_close(void *state)
{
    struct sender *s = state;
    gateway_timer_stop(s->gateway, &s->stop_timer);
    map_free(&s->lanes.by_key);
    bytes_free(&s->lanes.key);
    mem_free(s->recent);
    mem_free(s);
}

static const struct gateway_service service = {.open = sender_open, .close = sender_close};

static void on_stop_timer(void *arg)
{
    struct sender *s = arg;
    send_lanes_fail(&s->lanes, &(struct send_problem){
                                   .status = 503,
                                   .code = SLICE_LIT("stopping"),
                                   .detail = SLICE_LIT("the node is stopping; try another one")});
}

static void start_stop_timer(void *arg)
{
    struct gateway *g = arg;
    struct sender *s = gateway_service(g, &service);
    if (!gateway_timer_is_running(&s->stop_timer))
        gateway_timer_start(g, &s->stop_timer, STOP_WAIT_MS, on_stop_timer, s);
}

void send_stopping(struct gateway *g)
{
    gateway_post(g, gateway_first_loop(g), start_stop_timer, gateway_first_loop(g));
}

/* ---- Preparation ---- */

static uint64_t contract_hash(const struct view_topic *t)
{
    return hash_bytes(slice_of(t->id.bytes, sizeof t->id.bytes), t->version);
}

/* Returns false if preparing the request may take long enough to delay others. */
static bool is_quick(const struct operation *op, size_t body_bytes)
{
    const struct view_topic *t = op->in.topic;
    if (body_bytes > SEND_INLINE_BYTES || send_may_name_schema(&op->in))
        return false;
    if (!t->contract ||
        (t->contract->value.format <= SCHEMA_JSON && t->contract->key.format <= KEY_JSON))
        return true;
    uint64_t hash = contract_hash(t);
    return op->sender->compiled[hash % COMPILED_SLOTS] == hash;
}

static void note_failed(const struct operation *op)
{
    const struct send_request *r = &op->request;
    struct gateway *g = op->sender->gateway;
    for (size_t i = 0; r->open_n < r->records_n && i < r->records_n; i++)
        if (r->record[i].state == SEND_FAILED)
            g->io->note_rejected(g, &op->in, r->record[i].size_bytes ? &r->record[i] : NULL);
}

/* On the first loop. */
static void enter_lanes(void *arg)
{
    struct operation *op = arg;
    struct send_request *r = &op->request;
    struct gateway *g = gateway_first_loop(op->sender->gateway);
    op->first = gateway_service(g, &service);
    if (reuses_recent_key(op))
        r->problem = send_key_reused();
    if (r->problem.status || r->open_n == 0)
        gateway_timer_start(g, &op->timer, 0, return_to_client, op);
    else
        send_lanes_add(&op->first->lanes, &op->caller, op->in.topic, r);
}

static void enqueue(struct operation *op)
{
    struct send_request *r = &op->request;
    struct gateway *g = op->sender->gateway;
    size_t bytes = sizeof *op + op->in.body.n + r->inflated.cap + r->arena.used_bytes +
                   r->records_cap * sizeof *r->record;
    if (!r->problem.status)
        note_failed(op);
    else if (r->problem.status < 429 && view_topic_has_replies(op->in.view, op->in.topic))
        g->io->note_rejected(g, &op->in, NULL); /* it may have had the reply to any record */
    if (r->problem.status || (r->open_n > 0 && !take_memory(op, bytes))) {
        finish_soon(op);
        return;
    }
    gateway_expect(g, 1);
    gateway_post(g, gateway_first_loop(g), enter_lanes, op);
}

static void on_prepared(void *arg)
{
    struct operation *op = arg;
    struct sender *s = op->sender;
    op->prepared = true;
    if (!op->ordered)
        enqueue(op);
    while (s->ordered_first && s->ordered_first->prepared) {
        op = s->ordered_first;
        s->ordered_first = op->next;
        enqueue(op);
    }
}

static void prepare_slowly(void *arg)
{
    struct operation *op = arg;
    struct schema *schema;
    if (op->in.topic->contract) { /* later requests may need what this one does not */
        view_topic_schema(op->in.topic, &schema);
        view_topic_key_schema(op->in.topic, &schema);
    }
    send_prepare(&op->request, &op->in);
}

static void on_prepared_slowly(void *arg)
{
    struct operation *op = arg;
    uint64_t hash = contract_hash(op->in.topic);
    op->sender->compiled[hash % COMPILED_SLOTS] = hash;
    on_prepared(op);
}

/* What the body may amount to after decompression. */
static size_t body_bound_bytes(const struct send_input *in)
{
    for (size_t i = 0; i < in->fields_n; i++)
        if (slice_eq_str(in->field[i].key, "content-encoding"))
            return in->body.n < SEND_BODY_MAX_BYTES / WIRE_RATIO_MAX ? in->body.n * WIRE_RATIO_MAX
                                                                     : SEND_BODY_MAX_BYTES;
    return in->body.n;
}

static void prepare(struct operation *op)
{
    struct sender *s = op->sender;
    if (is_quick(op, body_bound_bytes(&op->in))) {
        send_prepare(&op->request, &op->in);
        on_prepared(op);
        return;
    }
    set_charge(op, sizeof *op + op->in.body.n);
    gateway_work(s->gateway, prepare_slowly, on_prepared_slowly, op);
}

/* ---- Retry and dead-letter topics, which a Metadata request creates on first use ---- */

static bool creation_has_failed(const struct wire_metadata_response *response)
{
    int16_t error = response->topics_n == 1 ? response->topics[0].error_code : WIRE_E_NONE;
    return error != WIRE_E_NONE && !call_error_is_temporary(error);
}

static const struct view_topic *awaited_topic(const struct operation *op)
{
    const struct view_topic *t = view_topic_by_name(gateway_view(op->sender->gateway), op->awaited);
    return t && !t->deleted && t->partitions_n > 0 ? t : NULL;
}

static bool is_still_awaited(void *arg, const void *response)
{
    return !awaited_topic(arg) && !creation_has_failed(response);
}

static void on_created(void *arg, const struct call_result *result)
{
    struct operation *op = arg;
    view_unref(op->in.view);
    op->in.view = view_ref(gateway_view(op->sender->gateway));
    op->in.topic = awaited_topic(op);
    if (op->in.topic) {
        prepare(op);
        return;
    }
    if (result->status == CALL_OK && creation_has_failed(result->response))
        send_reject(&op->request, 404, "topic.unknown",
                    "there is no topic %.*s, and it cannot be created; the node's log says why",
                    SLICE_FMT(op->awaited));
    else
        send_reject(&op->request, 503, "unavailable",
                    "topic %.*s could not be created yet; no record was stored",
                    SLICE_FMT(op->awaited));
    on_prepared(op);
}

static void ask_for_topic(struct operation *op, struct slice name, struct call_request call,
                          call_done *done)
{
    struct gateway *g = op->sender->gateway;
    struct wire_metadata_request_topic topic = wire_metadata_request_topic_default;
    struct wire_metadata_request request = wire_metadata_request_default;
    topic.name = name;
    request.topics = &topic;
    request.topics_n = 1;
    request.allow_auto_topic_creation = true;
    call.caller = &op->caller;
    call.node = gateway_node_id(g);
    call.api_key = WIRE_METADATA;
    call.version = METADATA_VERSION;
    call.body = &request;
    gateway_call(g, &call, done, op);
}

static void create_and_prepare(struct operation *op)
{
    set_charge(op, sizeof *op + op->in.body.n);
    ask_for_topic(
        op, op->awaited,
        (struct call_request){.timeout_ms = CREATE_TIMEOUT_MS, .should_retry = is_still_awaited},
        on_created);
}

/* ---- Admission ---- */

static void on_denial_reported(void *arg, const struct call_result *result)
{
    (void)result;
    finish(arg);
}

/* The broker enters the denial in the ledger when it receives a request for the topic. */
static void deny(struct operation *op, struct slice name)
{
    struct gateway *g = op->sender->gateway;
    struct wire_produce_request_topic topic = wire_produce_request_topic_default;
    struct wire_produce_request request = wire_produce_request_default;
    if (caller_has_entered(&op->caller))
        send_reject(&op->request, 403, "access.denied", "%s may not write to topic %.*s",
                    op->caller.principal, SLICE_FMT(name));
    else
        send_reject(&op->request, 401, "token.required",
                    "anonymous clients may not write to topic %.*s; log in with a token, a "
                    "password or a certificate",
                    SLICE_FMT(name));
    topic.name = name;
    request.acks = 1;
    request.topic_data = &topic;
    request.topic_data_n = 1;
    gateway_call(g,
                 &(struct call_request){.caller = &op->caller,
                                        .node = gateway_node_id(g),
                                        .api_key = WIRE_PRODUCE,
                                        .version = PRODUCE_BY_NAME,
                                        .body = &request,
                                        .timeout_ms = DENIED_TIMEOUT_MS},
                 on_denial_reported, op);
}

/* Is it a group's retry or dead-letter topic that does not exist yet? */
static bool is_created_on_use(const struct view *v, struct slice name)
{
    return view_ladder_is_wanted(v, name) || view_resolve(v, name).is_offered;
}

static bool admit(struct operation *op, struct slice name)
{
    struct sender *s = op->sender;
    const struct view_topic *t = op->in.topic;
    int64_t throttled_ms = gateway_throttled_ms(s->gateway, &op->caller);
    if (!site_accepts_writes(&op->in.view->site)) /* on a WebSocket, or since the request began */
        return send_reject(&op->request, 503, "site.standby", "%s",
                           view_site_rejection(op->in.view, &op->request.arena));
    bool is_wanted = is_created_on_use(op->in.view, name);
    if (!is_wanted && t && t->deleted)
        s->gateway->io->note_rejected(s->gateway, &op->in, NULL);
    if (is_wanted)
        op->awaited = arena_copy(&op->request.arena, name);
    else if (!t || t->deleted || t->partitions_n == 0 || view_topic_is_closed(op->in.view, t))
        return send_reject(&op->request, 404, "topic.unknown", "there is no topic %.*s",
                           SLICE_FMT(name));
    if (throttled_ms > 0) {
        op->retry_after_s = (throttled_ms + 999) / 1000;
        return send_reject(
            &op->request, 429, "rate.exceeded",
            "the caller has exceeded its quota; no record was stored; try again in %lld ms",
            (long long)throttled_ms);
    }
    return take_memory(op, 0);
}

/* writ dev shows every rejection. The broker enters this one in the ledger when it is asked for a
 * topic that it may not create. */
static bool reports_unknown_topic(const struct operation *op, struct slice name)
{
    const struct view *v = op->in.view;
    return v->development && (!op->in.topic || op->in.topic->deleted) &&
           !view_name_ungoverned(v, name) && !view_adopting(v, name);
}

static void proceed(struct operation *op)
{
    struct sender *s = op->sender;
    if (op->ordered) {
        *(s->ordered_first ? &s->ordered_last->next : &s->ordered_first) = op;
        s->ordered_last = op;
    }
    if (op->awaited.n)
        create_and_prepare(op);
    else
        prepare(op);
}

static void start(struct gateway *g, const struct caller *caller, struct slice topic,
                  const struct send_input *in, bool ordered, send_finished *finished, void *arg)
{
    enum { TOPIC_NAME_MAX = 255 };
    struct sender *s = gateway_service(g, &service);
    struct operation *op = mem_alloc(sizeof *op);
    *op = (struct operation){.sender = s,
                             .in = *in,
                             .caller = *caller,
                             .ordered = ordered,
                             .finished = finished,
                             .arg = arg};
    op->in.view = view_ref(gateway_view(g));
    op->in.topic = view_topic_by_name(op->in.view, topic);
    op->in.caller = &op->caller;
    op->in.principal = caller_principal(&op->caller);
    op->in.time_ms = gateway_time_ms(g);
    /* Requests that arrive between two batches choose the same partition, and share a batch. */
    uint64_t batches = g->shared->batches;
    op->in.spread = (uint32_t)hash_bytes(slice_of(&batches, sizeof batches),
                                         gateway_seed(gateway_first_loop(g)));
    topic.n = topic.n < TOPIC_NAME_MAX ? topic.n : TOPIC_NAME_MAX;
    if (!gateway_allows(g, caller, (struct access_need){ACCESS_WRITE, ACCESS_TOPIC}, topic))
        deny(op, topic);
    else if (admit(op, topic))
        proceed(op);
    else if (reports_unknown_topic(op, topic))
        ask_for_topic(op, topic, (struct call_request){.timeout_ms = DENIED_TIMEOUT_MS},
                      on_denial_reported);
    else
        finish_soon(op);
}

void send_start(struct gateway *g, const struct caller *caller, struct slice topic,
                const struct send_input *in, send_finished *finished, void *arg)
{
    start(g, caller, topic, in, false, finished, arg);
}

/* ---- Envelopes ---- */

struct envelope {
    struct wire_record_header idempotency_key;
    send_done *done;
    void *arg;
    uint8_t text[]; /* the body, then the key */
};

static void on_envelope_finished(void *arg, struct send_result *result)
{
    struct envelope *e = arg;
    struct slice json = bytes_slice(&result->response.body);
    json.n--; /* the newline */
    e->done(e->arg, result->response.status, json);
    mem_free(e);
}

void send_envelope(struct gateway *g, const struct caller *caller, struct slice topic,
                   struct slice json, struct slice idempotency_key, send_done *done, void *arg)
{
    struct envelope *e = mem_alloc(sizeof *e + json.n + idempotency_key.n);
    e->idempotency_key = (struct wire_record_header){SLICE_LIT("idempotency-key"),
                                                     slice_of(e->text + json.n, idempotency_key.n)};
    e->done = done;
    e->arg = arg;
    if (json.n > 0)
        memcpy(e->text, json.p, json.n);
    if (idempotency_key.n > 0)
        memcpy(e->text + json.n, idempotency_key.p, idempotency_key.n);
    struct send_input in = {.media_type = SLICE_LIT(SEND_ENVELOPE_TYPE),
                            .body = slice_of(e->text, json.n),
                            .field = &e->idempotency_key,
                            .fields_n = idempotency_key.p != NULL};
    start(g, caller, topic, &in, true, on_envelope_finished, e);
}
